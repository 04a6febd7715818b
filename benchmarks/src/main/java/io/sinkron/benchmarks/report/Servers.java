package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.LoopbackCluster;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/** Three standalone servers, each in a process of its own, and work for them over HTTP. */
public final class Servers implements AutoCloseable {
    static final Path JAR = Path.of("examples", "target", "sinkron.jar");

    private static final int NODES = 3;
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final long RETRY_MILLIS = 100;
    private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final List<Process> processes = new ArrayList<>();

    /** The HTTP ports, then those between the nodes. */
    private final List<Integer> ports = LoopbackCluster.freePorts(2 * NODES);

    private final Path directory = Files.createTempDirectory("sinkron-servers");

    /** Starts the servers and waits until they serve. */
    Servers() throws IOException, InterruptedException {
        String members = LoopbackCluster.members(ports.subList(NODES, 2 * NODES));
        try {
            for (int i = 0; i < NODES; i++) {
                String id = "n" + (i + 1);
                List<String> command = Worker.java(1);
                command.addAll(List.of("-jar", JAR.toString(), "server", "--id", id, "--peers", members));
                command.addAll(List.of("--http", "127.0.0.1:" + ports.get(i)));
                command.addAll(List.of("--data-dir", directory.resolve(id).toString()));
                processes.add(new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(Redirect.DISCARD)
                        .start());
            }
            for (int i = 0; i < NODES; i++) {
                awaitReady(i);
            }
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    private void awaitReady(int node) throws IOException, InterruptedException {
        for (long waited = 0; ; waited += RETRY_MILLIS) {
            try (Connection connection = new Connection(ports.get(node))) {
                connection.call("GET /health/ready", "");
                return;
            } catch (IOException notYet) {
                if (waited > TIMEOUT_MILLIS || !processes.get(node).isAlive()) {
                    throw new IOException("server n" + (node + 1) + " did not become ready", notYet);
                }
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    /** Waits, and returns the share of a core in percent that the busiest server has used meanwhile. */
    double busiestPercent(long millis) throws InterruptedException {
        long[] before = processes.stream().mapToLong(Servers::processorNanos).toArray();
        Thread.sleep(millis);
        long most = 0;
        for (int i = 0; i < NODES; i++) {
            most = Math.max(most, processorNanos(processes.get(i)) - before[i]);
        }
        return 100.0 * most / TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private static long processorNanos(Process process) {
        return process.info().totalCpuDuration().orElseThrow().toNanos();
    }

    @Override
    public void close() throws IOException {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        LoopbackCluster.deleteTree(directory);
    }

    /**
     * One HTTP/1.1 connection, for ASCII bodies of known length. The client shares the processors with the servers: a
     * full client would cost more than a cache hit, and make all requests look alike. Not thread-safe.
     */
    private static final class Connection implements AutoCloseable {
        private static final String LENGTH = "content-length: ";

        private final Socket socket;
        private final BufferedReader in;

        Connection(int port) throws IOException {
            socket = new Socket("127.0.0.1", port);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
        }

        /** Returns the body of a successful answer. */
        String call(String route, String body) throws IOException {
            String request = route + " HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-type: application/json\r\n" + LENGTH
                    + body.length() + "\r\n\r\n" + body;
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            String status = line();
            char[] answer = {};
            for (String header = line(); !header.isEmpty(); header = line()) {
                if (header.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
                    answer = new char[Integer.parseInt(header.substring(LENGTH.length()))];
                }
            }
            for (int at = 0; at < answer.length; ) {
                int read = in.read(answer, at, answer.length - at);
                if (read < 0) {
                    throw new EOFException("the answer to " + route + " is incomplete");
                }
                at += read;
            }
            if (!status.startsWith("HTTP/1.1 2")) {
                throw new IOException(route + ": " + status + " " + new String(answer));
            }
            return new String(answer);
        }

        private String line() throws IOException {
            String line = in.readLine();
            if (line == null) {
                throw new EOFException("the server closed the connection");
            }
            return line;
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    private abstract static class Client implements Contender {
        private final Servers servers = new Servers();
        private final Queue<Connection> idle = new ConcurrentLinkedQueue<>();
        private long preparedNanos = System.nanoTime();

        Client() throws IOException, InterruptedException {
            connect();
        }

        private void connect() throws IOException {
            while (!idle.isEmpty()) {
                idle.remove().close();
            }
            for (int i = 0; i < CALLERS; i++) {
                idle.add(new Connection(servers.ports.get(i % NODES)));
            }
        }

        /** The servers close idle connections, for example while another contender warms up. */
        @Override
        public boolean prepare(long first) {
            if (System.nanoTime() - preparedNanos > MAX_IDLE_NANOS) {
                try {
                    connect();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            preparedNanos = System.nanoTime();
            return false;
        }

        /** The connections take turns, and so do the servers. */
        String call(String route, String body) throws IOException {
            Connection connection = idle.remove();
            try {
                return connection.call(route, body);
            } finally {
                idle.add(connection);
            }
        }

        @Override
        public boolean isBlocking() {
            return true;
        }

        @Override
        public void close() throws IOException {
            servers.close();
        }
    }

    /** Takes an exclusive lock and releases it. */
    public static final class Locks extends Client {
        private final String session = member("session", call("POST /sessions", "{\"ttl_ms\":3600000}"));

        /** Starts the servers and opens a session. */
        public Locks() throws IOException, InterruptedException {}

        /** Returns a member of a JSON object with its name. It must not be the last one. */
        private static String member(String name, String json) {
            int from = json.indexOf('"' + name + '"');
            return json.substring(from, json.indexOf(',', from));
        }

        @Override
        public CompletionStage<?> operate(long number) throws IOException {
            String lock = "POST /locks/lock-" + number % KEYS;
            String owner = "{" + session + ",\"owner\":\"worker-" + number + "\",";
            String granted = call(lock + "/acquire", owner + "\"mode\":\"exclusive\",\"wait_ms\":30000}");
            call(lock + "/release", owner + member("token", granted) + "}");
            return DONE;
        }
    }

    /** Reads one key. */
    public static final class Reads extends Client {
        /** Starts the servers and writes the key. */
        public Reads() throws IOException, InterruptedException {
            call("POST /cache/k", "{\"value\":\"v\"}");
        }

        @Override
        public CompletionStage<?> operate(long number) throws IOException {
            call("GET /cache/k", "");
            return DONE;
        }
    }
}
