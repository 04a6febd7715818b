package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.SampleJobs;
import io.sinkron.examples.testkit.Specification;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code lock ticks}, at another member than the one that runs the jobs. */
@Tag("slow")
class JobReportTest {
    private static LocalNodes nodes;
    private static SampleJobs jobs;

    @BeforeAll
    static void start() throws Exception {
        nodes = LocalNodes.start(2, new Specification());
        jobs = new SampleJobs(nodes.library(1));
    }

    @AfterAll
    static void stop() {
        jobs.close();
        nodes.close();
    }

    /** Returns the lines of both streams. */
    private static List<String> ticks(String... arguments) {
        List<String> command =
                new ArrayList<>(List.of("lock", "ticks", "--url", nodes.node(0).url()));
        command.addAll(List.of(arguments));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(out, true, StandardCharsets.UTF_8);
        assertEquals(0, Cli.run(command.toArray(String[]::new), Map.of(), printer, printer));
        return out.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void theDetailsHaveTicksHoldersAndFindings() {
        assertLinesMatch(
                List.of(
                        "JOB +LAST-TICK +TICK-TIME +RECORDED +RUNNING-AT +FINDINGS",
                        "shop/counted +7 +- +\\S+Z +- +-",
                        "shop/export +1767225600000 +2026-01-01T00:00:00Z +\\S+Z +shop-2 +-",
                        "shop/invoices +1767225600000 +2026-01-01T00:00:00Z +\\S+Z +- +-",
                        "shop/reminders +- +- +- +- +job-lost-lock",
                        "",
                        "ERROR job-lost-lock at n2: .*shop/reminders.*",
                        "A last tick is no proof of success.*"),
                ticks("--details"));
    }

    @Test
    void aPrefixAlsoSelectsTheFindings() {
        assertLinesMatch(List.of("JOB .*", "shop/counted .*", "", "A last tick .*"), ticks("shop/c", "--details"));
    }

    @Test
    void scriptsGetThreeFieldsAlsoForARunningJob() {
        assertLinesMatch(
                List.of("7\t\\S+Z\tshop/counted", "\\d+\t\\S+Z\tshop/export", "\\d+\t\\S+Z\tshop/invoices"), ticks());
    }

    @Test
    void theHolderIsFoundAfterAFullPageOfOtherLocks() {
        for (int i = 0; i < 1_000; i++) {
            nodes.library().locks().lock("account/" + i, Duration.ofSeconds(30));
        }
        assertLinesMatch(List.of(">> 2 >>", "shop/export .* shop-2 .*", ">> the rest >>"), ticks("--details"));
    }
}
