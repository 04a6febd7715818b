package io.sinkron.examples.cli;

import java.io.PrintStream;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * Builds the table of {@code lock ticks --details}. For each job, it shows the last <i>tick</i> (the due time of the
 * last run), the holder of the job's lock, and the <i>findings</i> (problems that the members have detected). Every job
 * with a tick or a finding gets a row, even if {@code job list} doesn't show it.
 */
@NullMarked
final class JobReport {
    /**
     * The smallest tick that is also shown as a time. Applications may use any number as a tick, so only those with 13
     * digits are assumed to be epoch milliseconds, which covers the years 2001 to 2286.
     */
    private static final long FIRST_TIME = 1_000_000_000_000L;

    private final ApiClient api;
    private final JsonNode report;
    private final boolean hasAllLocks;
    private final Map<String, JsonNode> ticks = new TreeMap<>();
    private final Map<String, JsonNode> locks = new HashMap<>();
    private final List<JsonNode> findings = new ArrayList<>();

    /** Fetches the data of the jobs whose names begin with the prefix. */
    JobReport(ApiClient api, String prefix) {
        this.api = api;
        api.pages(ApiClient.path("/ticks?limit=1000&prefix=", prefix, ""), "ticks", Integer.MAX_VALUE)
                .path("ticks")
                .forEach(tick -> ticks.put(tick.path("name").asString(), tick));
        hasAllLocks = readLocks(prefix, 1_000);
        report = api.call("GET", "/findings?scope=cluster", null);
        for (JsonNode finding : report.path("findings")) {
            String subject = finding.path("subject").asString();
            if (isAboutJob(finding) && subject.startsWith(prefix)) {
                findings.add(finding);
                ticks.putIfAbsent(subject, MissingNode.getInstance());
            } else if (code(finding).equals("data-missing")) {
                findings.add(finding);
            }
        }
    }

    /** Fetches up to {@code limit} locks whose names begin with the prefix, and returns true if there are no more. */
    private boolean readLocks(String prefix, int limit) {
        JsonNode page = api.call("GET", ApiClient.path("/locks?limit=" + limit + "&prefix=", prefix, ""), null);
        page.path("locks").forEach(lock -> locks.put(lock.path("lock").asString(), lock));
        return !page.has("next");
    }

    void print(PrintStream out) {
        Table table = new Table().row("JOB", "LAST-TICK", "TICK-TIME", "RECORDED", "RUNNING-AT", "FINDINGS");
        ticks.forEach((job, last) -> table.row(
                job,
                last.path("tick").asString(),
                time(last.path("tick").asLong()),
                recorded(last),
                holder(job),
                codes(job)));
        table.print(out);
        out.println();
        findings.forEach(finding -> out.println(Table.printable(CheckCommand.line(finding))));
        if (!report.path("not_asked").isEmpty()) {
            out.println(CheckCommand.notAsked(report));
        }
        out.println("A last tick is no proof of success. A client keeps its own findings, such as job-failed.");
    }

    private String holder(String job) {
        if (!hasAllLocks && !locks.containsKey(job)) {
            readLocks(job, 1);
        }
        JsonNode lock = locks.get(job);
        return lock == null ? "" : LockAdminCommands.who(lock.path("holders").path(0));
    }

    private String codes(String job) {
        return findings.stream()
                .filter(finding -> isAboutJob(finding)
                        && finding.path("subject").asString().equals(job))
                .map(JobReport::code)
                .collect(Collectors.joining(","));
    }

    private static boolean isAboutJob(JsonNode finding) {
        return code(finding).startsWith("job-") || code(finding).equals("run-once-refused");
    }

    private static String code(JsonNode finding) {
        return finding.path("code").asString();
    }

    private static String time(long tick) {
        return tick >= FIRST_TIME && tick < 10 * FIRST_TIME
                ? Instant.ofEpochMilli(tick).toString()
                : "";
    }

    private static String recorded(JsonNode last) {
        Instant at = Instant.ofEpochMilli(last.path("began_at_ms").asLong());
        return last.isMissingNode() ? "" : at.truncatedTo(ChronoUnit.SECONDS).toString();
    }
}
