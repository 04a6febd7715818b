package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.runtime.Findings.FindingId;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Logs the changes in a node's list of {@link Finding}s, the problems that it has detected: one line when a finding
 * appears, and one when it disappears. Findings that are normal during a start or a short election are left out.
 * Thread-safe.
 */
@NullMarked
final class FindingLog {
    /**
     * How long a finding in {@link #PASSING} must last before it is logged, and how long a finding in {@link #FLAPPING}
     * must be absent before its end is logged.
     */
    static final long GRACE_NANOS = Duration.ofSeconds(5).toNanos();

    /**
     * The findings that are normal while a node starts. They are not logged until the node has been ready once, because
     * the node logs the progress of its start separately.
     */
    private static final Set<String> OF_START =
            codes(FindingCode.NOT_JOINED, FindingCode.NO_LEADER, FindingCode.NO_LEASE, FindingCode.NO_MEMBER);

    /** The findings that can appear for a moment when another member starts or stops. */
    private static final Set<String> PASSING = codes(
            FindingCode.NO_LEADER, FindingCode.NO_MEMBER, FindingCode.MEMBER_DOWN, FindingCode.NO_FAILURE_TOLERATED);

    /** The findings that can come and go many times a second while the replicated state's size is near a limit. */
    private static final Set<String> FLAPPING = codes(FindingCode.STATE_FILLING, FindingCode.STATE_FULL);

    private static final Set<String> CUT_OFF = codes(FindingCode.NO_LEASE, FindingCode.NO_MEMBER);

    private final Consumer<String> warn;
    private final Consumer<String> info;
    private final Map<FindingId, Seen> seen = new LinkedHashMap<>();
    private long lastNanos;
    private boolean hasCompared;

    private static final class Seen {
        private final long sinceNanos;
        private long lastNanos;
        private boolean isLogged;

        Seen(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    FindingLog(Consumer<String> warn, Consumer<String> info) {
        this.warn = warn;
        this.info = info;
    }

    private static Set<String> codes(FindingCode... codes) {
        return Stream.of(codes).map(FindingCode::code).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Compares the node's current findings with the previous ones, and logs the differences.
     *
     * @param hasServed whether the node has been ready at any time since it started
     * @param now the time just before the findings were read; the call is ignored if an earlier call passed a later
     *     time
     */
    synchronized void compare(List<Finding> findings, boolean hasServed, long now) {
        if (hasCompared && now - lastNanos < 0) {
            return;
        }
        hasCompared = true;
        lastNanos = now;
        Set<FindingId> present = new HashSet<>();
        for (Finding finding : findings) {
            present.add(FindingId.of(finding));
            if (hasServed || !OF_START.contains(finding.code())) {
                holds(finding, now);
            }
        }
        // A node that is cut off can't tell whether the cluster's other problems are over, so it doesn't log their end
        // until it has contact again.
        boolean isCutOff = hasServed && findings.stream().anyMatch(finding -> CUT_OFF.contains(finding.code()));
        seen.entrySet()
                .removeIf(entry -> !present.contains(entry.getKey())
                        && (!isCutOff || !entry.getValue().isLogged)
                        && ends(entry.getKey(), entry.getValue(), now));
    }

    private void holds(Finding finding, long now) {
        Seen known = seen.computeIfAbsent(FindingId.of(finding), key -> new Seen(now));
        known.lastNanos = now;
        if (!known.isLogged && (!PASSING.contains(finding.code()) || now - known.sinceNanos >= GRACE_NANOS)) {
            known.isLogged = true;
            warn.accept(oneLine("finds " + finding));
        }
    }

    private boolean ends(FindingId key, Seen known, long now) {
        if (FLAPPING.contains(key.code()) && now - known.lastNanos < GRACE_NANOS) {
            return false;
        }
        if (known.isLogged) {
            long millis = Duration.ofNanos(now - known.sinceNanos).toMillis();
            info.accept(oneLine(
                    "no longer finds [" + key.code() + "]" + (key.subject().isEmpty() ? "" : " of " + key.subject())
                            + " after " + (millis < 10_000 ? millis + " ms" : millis / 1_000 + " s")));
        }
        return true;
    }

    /** Replaces line breaks and control characters, so that a name that a user chose can't forge a line in the log. */
    static String oneLine(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " ");
    }
}
