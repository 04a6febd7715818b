package io.sinkron.benchmarks.report;

import io.sinkron.Sinkron;
import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.benchmarks.report.Mark.Figure;
import io.sinkron.lock.LockRequest;
import io.sinkron.service.ClientSessions;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Fills three servers to a size that the manual allows, and takes them through a killed leader, expiring sessions, a
 * rolling restart, a backup and a replaced disk.
 */
@NullMarked
final class Scale {
    private static final int SESSIONS = 300;
    private static final int POD_MEBIBYTES = 512;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** The image's options, and the collector that the JVM chooses in such a pod. */
    private static final List<String> POD =
            List.of("-XX:MaxRAM=" + POD_MEBIBYTES + "m", "-XX:MaxRAMPercentage=70", "-XX:+UseSerialGC");

    private final ScaleLoad load;
    private final Servers servers;
    private final TimedSteps steps;
    private final List<Sinkron> clients = new ArrayList<>();
    private final List<Mark> marks = new ArrayList<>();
    private final long beginNanos = System.nanoTime();
    private long residentMebibytes;

    private Scale(ScaleLoad load, Servers servers, TimedSteps steps) {
        this.load = load;
        this.servers = servers;
        this.steps = steps;
    }

    /** Measures one load in an empty directory. The caller ends the Redis server that the load may need. */
    static List<Mark> measure(ScaleLoad load, Path directory) throws IOException, InterruptedException {
        TimedSteps steps = new TimedSteps(directory);
        List<String> program = steps.program(load.fitsPod() ? POD : List.of("-Xmx4g"));
        List<String> options =
                load.usesRedis() ? List.of("--redis", RedisServers.startOne("everysec", directory)) : List.of();
        if (options.contains("")) {
            return List.of(Mark.missing(load.title, "Redis did not start"));
        }
        try (Servers servers = new Servers(program, port -> port, options)) {
            Scale scale = new Scale(load, servers, steps);
            try (Bystander bystander = new Bystander(servers, scale.client(), load.page)) {
                scale.run(bystander, directory);
                return scale.marks;
            } finally {
                scale.clients.forEach(Sinkron::halt);
            }
        }
    }

    private Sinkron client() {
        try {
            Sinkron client = Sinkron.client()
                    .servers(servers.addresses())
                    .transport(NettyTransport.create())
                    .start();
            clients.add(client);
            client.awaitReady(PATIENCE);
            return client;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void run(Bystander bystander, Path directory) throws IOException, InterruptedException {
        Sinkron client = client();
        load.fill(client, this::client);
        load.hitPercent()
                .ifPresent(hits -> add("hits", String.format(Locale.ROOT, "%.2f %%", hits), "≥ 99 %", hits >= 99));
        passed("filled", bystander);

        loseZone(client, bystander);
        start(bystander);
        passed("the leader is back", bystander);

        double restartSeconds = 0;
        for (int node = 0; node < Servers.NODES; node++) {
            bystander.expectDown(node);
            servers.process(node).destroy();
            servers.process(node).waitFor();
            restartSeconds = Math.max(restartSeconds, start(bystander));
            passed(Servers.id(node) + " has restarted", bystander);
        }
        add("the slowest restart", restartSeconds, "s");

        backUp(directory.resolve("backup"));
        passed("backed up", bystander);

        int follower = (servers.leader() + 1) % Servers.NODES;
        kill(follower, bystander);
        servers.eraseDisk(follower);
        add("a disk's replacement", start(bystander), "s");
        passed("the disk is replaced", bystander);

        require("the contents are intact", load.isIntact(client));
        client.close();
        passed("the application has stopped", bystander);
        judge(bystander);
    }

    private void judge(Bystander bystander) throws IOException {
        require("the bystander keeps its lock", bystander.hasLock());
        require("no healthy member is declared down", bystander.wrongViews() == 0);
        require("the dashboard is served", bystander.refreshes() > 0);
        marks.add(Mark.within(
                Figure.of(250, "ms"), row("the longest step"), Figure.of((double) steps.longestMillis(), "ms")));
        if (residentMebibytes == 0) {
            marks.add(Mark.missing(row("resident memory"), "needs Linux"));
        } else if (load.fitsPod()) {
            marks.add(Mark.within(
                    Figure.of(POD_MEBIBYTES, "MiB"),
                    row("resident memory"),
                    Figure.of((double) residentMebibytes, "MiB")));
        } else {
            add("resident memory", (double) residentMebibytes, "MiB");
        }
    }

    /** Kills the leader, and waits for the end of sessions that hold a lock each and get no keepalive. */
    private void loseZone(Sinkron client, Bystander bystander) throws IOException, InterruptedException {
        ClientSessions sessions = client.internals().clientSessions();
        ScaleLoad.many(
                SESSIONS,
                100,
                i -> sessions.openAsync(Duration.ofSeconds(10), "pod", ScaleLoad.PATIENT)
                        .thenCompose(session -> sessions.acquireAsync(
                                session.id(), LockRequest.exclusive("pod-" + i), ScaleLoad.PATIENT)));
        kill(servers.leader(), bystander);
        await(
                "the sessions to expire",
                () -> client.locks()
                        .administration()
                        .locksAsync("pod-", "", 1, ScaleLoad.PATIENT)
                        .join()
                        .locks()
                        .isEmpty());
        passed("the sessions have expired", bystander);
    }

    private void kill(int node, Bystander bystander) throws IOException, InterruptedException {
        bystander.expectDown(node);
        servers.process(node).destroyForcibly().waitFor();
        await("the killed server to be declared down", () -> bystander.down().contains(node));
    }

    /** Starts the stopped server, and returns the seconds until it serves and the cluster can lose another one. */
    private double start(Bystander bystander) throws IOException, InterruptedException {
        long began = System.nanoTime();
        servers.startAll();
        await(
                "all members to be live",
                () -> bystander.down().isEmpty() && clients.get(0).cluster().tolerableFailures() > 0);
        bystander.expectAll();
        return (System.nanoTime() - began) / 1e9;
    }

    private void backUp(Path target) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(Servers.plain(Servers.JAR));
        command.addAll(List.of(
                "cluster",
                "backup",
                target.toString(),
                "--url",
                "http://127.0.0.1:" + servers.httpPort(servers.leader())));
        Process backup = new ProcessBuilder(command)
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.INHERIT)
                .start();
        if (backup.waitFor() != 0) {
            throw new IOException("the backup has failed");
        }
        LoopbackCluster.deleteTree(target);
    }

    private static void await(String what, BooleanSupplier condition) throws IOException, InterruptedException {
        long began = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new IOException("waited " + PATIENCE.toSeconds() + " s for " + what);
            }
            Thread.sleep(100);
        }
    }

    /** Ends a phase: lets its consequences show, notes the servers' peak memory, and prints the state so far. */
    private void passed(String phase, Bystander bystander) throws IOException, InterruptedException {
        Thread.sleep(1_000);
        for (int node = 0; node < Servers.NODES; node++) {
            Path status = Path.of("/proc", Long.toString(servers.process(node).pid()), "status");
            for (String line : Files.exists(status) ? Files.readAllLines(status) : List.<String>of()) {
                if (line.startsWith("VmHWM:")) {
                    residentMebibytes = Math.max(residentMebibytes, Long.parseLong(line.replaceAll("\\D", "")) / 1_024);
                }
            }
        }
        System.out.printf(
                Locale.ROOT,
                "%4.0f s: %s; longest step %d ms, %d MiB resident, %d views without a healthy member%n",
                (System.nanoTime() - beginNanos) / 1e9,
                phase,
                steps.longestMillis(),
                residentMebibytes,
                bystander.wrongViews());
    }

    private String row(String what) {
        return load.title + ": " + what;
    }

    private void require(String what, boolean holds) {
        add(what, holds ? "yes" : "no", "yes", holds);
    }

    private void add(String what, String figure, String mark, boolean isMet) {
        marks.add(new Mark(row(what), figure, "", "", mark, Mark.verdict(isMet)));
    }

    private void add(String what, double value, String unit) {
        marks.add(new Mark(row(what), Figure.of(value, unit).text(), "", "", "", ""));
    }
}
