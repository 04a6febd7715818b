package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.LoopbackCluster;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three standalone servers, each in a process of its own. Not thread-safe. */
final class Servers implements AutoCloseable {
    /** Names another server jar, in the JVM of a release. */
    static final String JAR_PROPERTY = "sinkron.serverJar";

    static final Path JAR = Path.of(System.getProperty(JAR_PROPERTY, "examples/target/sinkron.jar"));
    static final Path LAUNCHER = JAR.resolveSibling("sinkron");
    static final int NODES = 3;

    /** A file for the output of the servers, which is otherwise discarded. */
    private static final String LOG = System.getProperty("sinkron.serverLog");

    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(300);
    private static final long RETRY_MILLIS = 20;

    private final List<String> program;
    private final IntUnaryOperator proxy;
    private final List<String> options;
    private final Process[] processes = new Process[NODES];

    /** The HTTP ports, then those between the nodes. */
    private final List<Integer> ports = LoopbackCluster.freePorts(2 * NODES);

    private final Path directory = Files.createTempDirectory("sinkron-servers");

    /** Starts the servers with the JVM options of the other contenders, and waits until they serve. */
    Servers() throws IOException, InterruptedException {
        this(compared());
    }

    /**
     * Starts the servers and waits until they serve.
     *
     * @param program the words of the command before {@code server}
     */
    Servers(List<String> program) throws IOException, InterruptedException {
        this(program, port -> port);
    }

    /** Starts servers that members and Java clients reach through the port that a function returns for the real one. */
    Servers(List<String> program, IntUnaryOperator proxy) throws IOException, InterruptedException {
        this(program, proxy, List.of());
    }

    /** Starts servers with further options of the command {@code server}. */
    Servers(List<String> program, IntUnaryOperator proxy, List<String> options)
            throws IOException, InterruptedException {
        this.program = program;
        this.options = options;
        this.proxy = proxy;
        try {
            startAll();
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    /** Returns the program {@code java -jar}, without options. */
    static List<String> plain(Path jar) throws IOException {
        return List.of(Worker.JAVA, "-jar", jar.toRealPath().toString());
    }

    /** Returns the program for a comparison with another Java server, which gets the same JVM options. */
    static List<String> compared() {
        return Stream.concat(Worker.serverJava().stream(), Stream.of("-jar", JAR.toString()))
                .toList();
    }

    /** Returns the launcher as a program, with the JVM of {@link #plain}. */
    static List<String> launcher() {
        return List.of("env", "JAVA_HOME=" + System.getProperty("java.home"), LAUNCHER.toString());
    }

    static String id(int node) {
        return "n" + (node + 1);
    }

    /** Starts the servers that don't run, and waits until all serve. */
    void startAll() throws IOException, InterruptedException {
        String members = LoopbackCluster.members(
                ports.stream().skip(NODES).map(proxy::applyAsInt).toList());
        for (int i = 0; i < NODES; i++) {
            if (processes[i] == null || !processes[i].isAlive()) {
                List<String> command = new ArrayList<>(program);
                command.addAll(List.of("server", "--id", id(i), "--peers", members));
                command.addAll(List.of("--bind", "127.0.0.1:" + ports.get(NODES + i)));
                command.addAll(List.of("--http", "127.0.0.1:" + ports.get(i)));
                command.addAll(List.of("--data-dir", directory.resolve(id(i)).toString()));
                command.addAll(options);
                processes[i] = new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(LOG == null ? Redirect.DISCARD : Redirect.appendTo(new File(LOG)))
                        .start();
            }
        }
        // With TLS, the servers refuse these calls, so their Java clients must wait for them.
        for (int i = 0; i < NODES && !options.contains("--tls-cert"); i++) {
            awaitReady(i);
        }
    }

    private void awaitReady(int node) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        while (true) {
            try {
                call(node, "GET", "/health/ready", "");
                return;
            } catch (IOException notYet) {
                if (System.nanoTime() - begin > PATIENCE_NANOS || !processes[node].isAlive()) {
                    throw new IOException("server " + id(node) + " did not become ready", notYet);
                }
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    /** Returns the addresses for Java clients. */
    List<String> addresses() {
        return ports.stream()
                .skip(NODES)
                .map(port -> "127.0.0.1:" + proxy.applyAsInt(port))
                .toList();
    }

    int httpPort(int node) {
        return ports.get(node);
    }

    /** Calls a server, counted from 0, and returns the body of a successful answer. Loads use {@link HttpDriver}. */
    String call(int node, String method, String path, String json) throws IOException {
        var call = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + httpPort(node) + path).toURL().openConnection();
        call.setRequestMethod(method);
        call.setReadTimeout((int) Duration.ofNanos(PATIENCE_NANOS).toMillis());
        if (!json.isEmpty()) {
            call.setDoOutput(true);
            call.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
        }
        int status = call.getResponseCode();
        try (InputStream in = status < 400 ? call.getInputStream() : call.getErrorStream()) {
            String body = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.UTF_8);
            if (status / 100 != 2) {
                throw new IOException(method + " " + path + ": " + status + " " + body);
            }
            return body;
        }
    }

    /** Returns the first member of this name in a JSON object, as JSON. Its value must be a number or a plain string. */
    static String member(String name, String json) throws IOException {
        int at = json.indexOf('"' + name + "\":");
        if (at < 0) {
            throw new IOException("no " + name + " in " + json);
        }
        int from = json.indexOf(':', at) + 1;
        int comma = json.indexOf(',', from);
        return json.substring(from, comma < 0 ? json.lastIndexOf('}') : comma);
    }

    /** Deletes the data directory of a server that has stopped. */
    void eraseDisk(int node) throws IOException {
        LoopbackCluster.deleteTree(directory.resolve(id(node)));
    }

    Process process(int node) {
        return processes[node];
    }

    /** Returns the leader that the first server knows. */
    int leader() throws IOException {
        String leader = member("leader", call(0, "GET", "/cluster", ""));
        return IntStream.range(0, NODES)
                .filter(node -> leader.contains(id(node)))
                .findFirst()
                .orElseThrow(() -> new IOException("the leader is " + leader));
    }

    @Override
    public void close() throws IOException {
        List<Process> started = Stream.of(processes).filter(Objects::nonNull).toList();
        started.forEach(Process::destroyForcibly);
        started.forEach(process -> process.onExit().join());
        if (Files.exists(directory)) {
            LoopbackCluster.deleteTree(directory);
        }
    }
}
