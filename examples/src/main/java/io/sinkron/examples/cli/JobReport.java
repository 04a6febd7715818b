package io.sinkron.examples.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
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

/**
 * The table of {@code lock ticks --details}. It joins last ticks, locks and findings by their names, so it also shows
 * jobs that have no record.
 */
@NullMarked
final class JobReport {
    /** A tick is any number. As milliseconds since 1970, those of 13 digits lie in the years 2001 to 2286. */
    private static final long FIRST_TIME = 1_000_000_000_000L;

    private final ApiClient api;
    private final JsonNode report;
    private final boolean hasAllLocks;
    private final Map<String, JsonNode> ticks = new TreeMap<>();
    private final Map<String, JsonNode> locks = new HashMap<>();
    private final List<JsonNode> findings = new ArrayList<>();

    /** Reads the jobs whose names have a prefix. */
    JobReport(ApiClient api, String prefix) {
        this.api = api;
        api.pages(ApiClient.path("/ticks?limit=1000&prefix=", prefix, ""), "ticks", Integer.MAX_VALUE)
                .path("ticks")
                .forEach(tick -> ticks.put(tick.path("name").asText(), tick));
        hasAllLocks = readLocks(prefix, 1_000);
        report = api.call("GET", "/findings?scope=cluster", null);
        for (JsonNode finding : report.path("findings")) {
            String subject = finding.path("subject").asText();
            if (isAboutJob(finding) && subject.startsWith(prefix)) {
                findings.add(finding);
                ticks.putIfAbsent(subject, MissingNode.getInstance());
            } else if (code(finding).equals("data-missing")) {
                findings.add(finding);
            }
        }
    }

    /** Reads the first locks with a prefix, and returns whether these are all. */
    private boolean readLocks(String prefix, int limit) {
        JsonNode page = api.call("GET", ApiClient.path("/locks?limit=" + limit + "&prefix=", prefix, ""), null);
        page.path("locks").forEach(lock -> locks.put(lock.path("lock").asText(), lock));
        return !page.has("next");
    }

    void print(PrintStream out) {
        Table table = new Table().row("JOB", "LAST-TICK", "TICK-TIME", "RECORDED", "RUNNING-AT", "FINDINGS");
        ticks.forEach((job, last) -> table.row(
                job,
                last.path("tick").asText(),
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
                .filter(finding ->
                        isAboutJob(finding) && finding.path("subject").asText().equals(job))
                .map(JobReport::code)
                .collect(Collectors.joining(","));
    }

    private static boolean isAboutJob(JsonNode finding) {
        return code(finding).startsWith("job-") || code(finding).equals("run-once-refused");
    }

    private static String code(JsonNode finding) {
        return finding.path("code").asText();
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
