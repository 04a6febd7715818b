package io.sinkron.benchmarks.report;

import java.util.List;
import java.util.stream.Stream;

/**
 * A section of the report: a kind of work and the systems that do it.
 *
 * @param name names its chart, and selects it with {@code --only}
 * @param title describes one operation
 * @param seconds its share of the short report's time; 0 if only the long report has it
 * @param entries Sinkron first
 */
record Contest(String name, String title, int seconds, List<Entry> entries, List<Goal> goals) {
    Contest with(Entry... more) {
        return new Contest(
                name,
                title,
                seconds,
                Stream.concat(entries.stream(), Stream.of(more)).toList(),
                goals);
    }
}
