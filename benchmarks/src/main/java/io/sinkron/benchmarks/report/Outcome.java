package io.sinkron.benchmarks.report;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The measurements of one contest.
 *
 * @param limits the machine's own speed right before the windows
 * @param results one for each entry and load
 * @param warmUpSeconds by the name of each JVM
 * @param failures why the entries without results have none
 */
record Outcome(Limits limits, List<Result> results, Map<String, Long> warmUpSeconds, Map<Entry, String> failures) {
    /** Returns an entry's fastest result with at most this many operations in flight. */
    Optional<Result> best(Entry entry, int inFlight) {
        return results.stream()
                .filter(result -> result.entry().equals(entry) && result.pace().inFlight() <= inFlight)
                .max(Comparator.comparingDouble(result -> result.perSecond().median()));
    }
}
