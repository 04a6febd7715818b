package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.http.HttpServer;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A job under {@code lock run}: real processes, and servers that come and go. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class LockRunTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static LocalNodes nodes;

    @TempDir
    private Path directory;

    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @BeforeAll
    static void start() throws Exception {
        nodes = LocalNodes.start(1, new Specification());
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** Runs a shell script under a lock, in the test's directory as {@code $1}. */
    private int run(String urls, String ttlMillis, String script) {
        List<String> arguments = new ArrayList<>(List.of("lock", "run", "--url", urls, "--ttl-ms", ttlMillis, "job"));
        arguments.addAll(List.of("--", "sh", "-c", "cd \"$1\"; " + script, "sh", directory.toString()));
        return Cli.run(
                arguments.toArray(String[]::new),
                Map.of(),
                new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8));
    }

    private CompletableFuture<Integer> start(String urls, String ttlMillis, String script) {
        return CompletableFuture.supplyAsync(
                () -> run(urls, ttlMillis, script), task -> new Thread(task, "lock-run").start());
    }

    private boolean exists(String file) {
        return Files.exists(directory.resolve(file));
    }

    private void await(String file) throws InterruptedException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!exists(file)) {
            assertTrue(System.nanoTime() - end < 0, () -> file + " never came: " + err);
            Thread.sleep(10);
        }
    }

    private void write(String file) throws IOException {
        Files.createFile(directory.resolve(file));
    }

    private static boolean isHeld(String lock) {
        return !nodes.node(0)
                .call("GET", "/locks/" + lock)
                .is(200)
                .body()
                .path("holders")
                .isEmpty();
    }

    @Test
    void theLockIsHeldUntilTheLastProcessOfTheJobHasEnded() throws Exception {
        String orphanInASessionOfItsOwn =
                "setsid sh -c 'touch begun; while ! [ -e go ]; do sleep 0.05; done; touch done' & exit 3";
        CompletableFuture<Integer> status = start(url(nodes.httpPort(0)), "30000", orphanInASessionOfItsOwn);
        await("begun");
        Thread.sleep(300);
        assertTrue(isHeld("job"));
        assertFalse(status.isDone());
        write("go");
        assertEquals(3, status.join());
        assertTrue(exists("done"));
        assertFalse(isHeld("job"));
    }

    @Test
    void aDaemonThatDropsTheMarkOutlivesTheJob() throws Exception {
        String daemon = "env -u " + Job.MARK + " sh -c 'while ! [ -e go ]; do sleep 0.05; done; touch done' &";
        assertEquals(0, run(url(nodes.httpPort(0)), "30000", daemon));
        assertFalse(exists("done"));
        write("go");
        await("done");
    }

    @Test
    void theJobSurvivesARestartOfItsServer() throws Exception {
        HttpServer server = nodes.serveAlsoAt(0);
        int port = server.port();
        CompletableFuture<Integer> status =
                start(url(port), "5000", "touch begun; while ! [ -e go ]; do sleep 0.05; done");
        await("begun");
        server.close();
        // Several keepalives fail, and the lease is not over yet.
        Thread.sleep(1_500);
        assertFalse(status.isDone(), err::toString);
        try (HttpServer again = nodes.serveAlsoAt(port)) {
            assertEquals(port, again.port());
            Thread.sleep(500);
            write("go");
            assertEquals(0, status.join(), err::toString);
        }
        assertEquals("", err.toString(StandardCharsets.UTF_8));
    }

    @Test
    void anyOfSeveralServersKeepsTheLock() throws Exception {
        HttpServer first = nodes.serveAlsoAt(0);
        CompletableFuture<Integer> status = start(
                url(first.port()) + "," + url(nodes.httpPort(0)),
                "1000",
                "touch begun; while ! [ -e go ]; do sleep 0.05; done");
        await("begun");
        first.close();
        Thread.sleep(1_200);
        write("go");
        assertEquals(0, status.join(), err::toString);
        assertFalse(isHeld("job"));
    }

    @Test
    void theJobIsAskedToEndAndThenKilledBeforeTheLockIsAnothers() throws Exception {
        HttpServer server = nodes.serveAlsoAt(0);
        CompletableFuture<Integer> status = start(
                url(server.port()),
                "2000",
                "trap 'touch asked' TERM; touch begun; while :; do sleep 0.02; echo >> alive; done");
        await("begun");
        server.close();
        String session = nodes.node(0).call("POST", "/sessions").is(201).text("session");
        nodes.node(0)
                .call("POST", "/locks/job/acquire", "{'session':'" + session + "','mode':'exclusive','wait_ms':20000}")
                .is(200);
        long written = Files.size(directory.resolve("alive"));
        assertEquals(1, status.join());
        assertTrue(exists("asked"));
        assertEquals(written, Files.size(directory.resolve("alive")), "the job ran while another one held the lock");
        assertEquals(1, err.toString(StandardCharsets.UTF_8).lines().count(), err::toString);
        nodes.node(0).call("DELETE", "/sessions/" + session).is(204);
    }

    @Test
    void aLockThatIsReleasedByForceEndsTheJob() throws Exception {
        CompletableFuture<Integer> status = start(url(nodes.httpPort(0)), "2000", "touch begun; sleep 60");
        await("begun");
        nodes.node(0).call("DELETE", "/locks/job").is(200);
        assertEquals(1, status.join());
        assertTrue(err.toString(StandardCharsets.UTF_8).contains("force"), err::toString);
    }

    @Test
    void argumentsReachTheCommandByteForByte() throws Exception {
        String[] arguments = {
            "lock",
            "run",
            "--url",
            url(nodes.httpPort(0)),
            "job",
            "--",
            "sh",
            "-c",
            "printf '%s|' \"$@\" > \"$0\"",
            directory.resolve("out").toString(),
            "grüße\n",
            "",
            "100%\\n",
            ProcessText.decode(new byte[] {(byte) 0xFC}),
        };
        assertEquals(0, Cli.run(arguments, Map.of(), System.out, System.err));
        byte[] expected = "grüße\n||100%\\n|_|".getBytes(StandardCharsets.UTF_8);
        expected[expected.length - 2] = (byte) 0xFC;
        assertArrayEquals(expected, Files.readAllBytes(directory.resolve("out")));
    }

    @Test
    void signalsReachTheWholeJobAndItsStatusIsTheCommands() throws Exception {
        String child = "trap 'echo child; exit' TERM; echo ready; while :; do sleep 0.05; done";
        String command = "for s in HUP INT USR1; do trap \"echo $s\" $s; done; trap 'wait; echo end; exit 5' TERM; "
                + "(trap '' HUP INT USR1; sh -c \"$0\") & while :; do sleep 0.05; done";
        try (Program program = Program.start(
                "lock", "run", "--url", url(nodes.httpPort(0)), "signals", "--", "sh", "-c", command, child)) {
            program.awaitLine("ready"::equals, PATIENCE);
            for (Map.Entry<String, Integer> signal :
                    Map.of("HUP", 1, "INT", 2, "USR1", 10).entrySet()) {
                if (!isIgnoredHere(signal.getValue())) {
                    program.signal(signal.getKey());
                    program.awaitLine(signal.getKey()::equals, PATIENCE);
                }
            }
            assertTrue(isHeld("signals"));
            // Not terminate(), which would close the output as well.
            program.signal("TERM");
            assertEquals(5, program.await(PATIENCE));
            assertTrue(program.out().containsAll(List.of("child", "end")), program.out()::toString);
            assertFalse(isHeld("signals"));
        }
    }

    @Test
    void theWholeJobEndsIfOnlyTheWrapperIsKilled() throws Exception {
        // The command, a child without the mark, and an orphan in a session of its own each report their process id.
        String sleeper = "echo $$; exec sleep 60";
        String job = "(setsid sh -c \"$0\" &); env -u " + Job.MARK + " sh -c \"$0\" & exec env -u " + Job.MARK
                + " sh -c \"$0\"";
        try (Program program = Program.start(
                "lock", "run", "--url", url(nodes.httpPort(0)), "killed", "--", "sh", "-c", job, sleeper)) {
            program.awaitLine(line -> program.out().size() == 3, PATIENCE);
            List<String> processes = program.out();
            assertTrue(processes.stream().allMatch(LockRunTest::isRunning));
            program.signal("KILL");
            long end = System.nanoTime() + PATIENCE.toNanos();
            while (processes.stream().anyMatch(LockRunTest::isRunning)) {
                assertTrue(System.nanoTime() - end < 0, "the job runs on");
                Thread.sleep(20);
            }
        }
    }

    /** A process that has ended, but that its parent hasn't collected, has no executable. */
    private static boolean isRunning(String pid) {
        return Files.exists(Path.of("/proc", pid, "exe"));
    }

    @Test
    void theFlightRecordersSignalsDoNotReachTheJob() throws Exception {
        try (Program program = signalWithUsr2(Map.of("JAVA_TOOL_OPTIONS", recorderOption()))) {
            // Each signal is handled on a new thread, so the next one could overtake it.
            Thread.sleep(500);
            program.signal("TERM");
            assertEquals(5, program.await(PATIENCE));
            assertFalse(program.out().contains("USR2"));
        }
    }

    @Test
    void usr2ReachesTheJobUnlessTheFlightRecorderUsesIt() throws Exception {
        Map<String, String> withAnotherSignal = Map.of("JAVA_TOOL_OPTIONS", recorderOption(), "_JAVA_SR_SIGNUM", "40");
        for (Map<String, String> environment : List.of(Map.<String, String>of(), withAnotherSignal)) {
            try (Program program = signalWithUsr2(environment)) {
                program.awaitLine("USR2"::equals, PATIENCE);
                program.signal("TERM");
                assertEquals(5, program.await(PATIENCE));
            }
        }
    }

    private String recorderOption() {
        return "-XX:StartFlightRecording=settings=profile,filename=" + directory.resolve("run.jfr");
    }

    private static Program signalWithUsr2(Map<String, String> environment) throws Exception {
        String job = "trap 'echo USR2' USR2; trap 'exit 5' TERM; echo ready; while :; do sleep 0.05; done";
        Program program = Program.start(
                environment, "lock", "run", "--url", url(nodes.httpPort(0)), "usr2", "--", "sh", "-c", job);
        program.awaitLine("ready"::equals, PATIENCE);
        program.signal("USR2");
        return program;
    }

    /** Under nohup, or in the background of a script, a process ignores some signals, and so does whatever it starts. */
    private static boolean isIgnoredHere(int signal) throws IOException {
        Path status = Path.of("/proc/self/status");
        if (!Files.exists(status)) {
            return false;
        }
        String mask = Files.readAllLines(status).stream()
                .filter(line -> line.startsWith("SigIgn:"))
                .findFirst()
                .orElseThrow()
                .substring("SigIgn:".length())
                .strip();
        return (Long.parseUnsignedLong(mask, 16) >>> (signal - 1) & 1) != 0;
    }

    @Test
    void aSignalEndsTheWaitForTheLock() throws Exception {
        String session = nodes.node(0).call("POST", "/sessions").is(201).text("session");
        nodes.node(0)
                .call("POST", "/locks/wait/acquire", "{'session':'" + session + "','mode':'exclusive'}")
                .is(200);
        try (Program program =
                Program.start("lock", "run", "--url", url(nodes.httpPort(0)), "wait", "--", "echo", "never")) {
            long end = System.nanoTime() + PATIENCE.toNanos();
            while (nodes.node(0)
                    .call("GET", "/locks/wait")
                    .body()
                    .path("waiters")
                    .isEmpty()) {
                assertTrue(System.nanoTime() - end < 0, () -> program.err().toString());
                Thread.sleep(20);
            }
            program.signal("TERM");
            assertEquals(143, program.await(PATIENCE));
            assertEquals(List.of(), program.out());
        }
        assertTrue(
                nodes.node(0).call("GET", "/locks/wait").body().path("waiters").isEmpty());
        nodes.node(0).call("DELETE", "/sessions/" + session).is(204);
    }
}
