package io.sinkron.redis;

import io.sinkron.FreePorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import redis.embedded.core.ExecutableProvider;

/** A real Redis in a process of its own, on a free port, with a directory that is deleted with it. Can be killed and started again. */
final class RedisProcess implements AutoCloseable {
    /** The default options, except that they accept a server without an append-only file, as most tests start it. */
    static final RedisOptions OPTIONS = RedisOptions.DEFAULT.withAcknowledge(Acknowledge.MEMORY, Duration.ofSeconds(1));

    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final int PORTS_TO_TRY = 5;

    private static final String SENTINEL = "--sentinel";

    /** The server that all tests use, if one was chosen. */
    private static final String CHOSEN = System.getProperty("sinkron.redis.server");

    private final String binary;
    private final Map<String, String> environment;
    private final List<String> settings;
    private final Path directory;
    private final List<Socket> untold = new ArrayList<>();
    private int port;
    private String password = "";
    private Process process;

    private RedisProcess(String binary, Map<String, String> environment, List<String> settings) throws IOException {
        this.binary = binary;
        this.environment = environment;
        this.settings = settings;
        this.directory = Files.createTempDirectory("sinkron-redis");
    }

    /** Starts the first of the {@link #binaries}, with settings such as {@code "appendonly", "yes"}. */
    static RedisProcess start(String... settings) {
        return startBinary(binaries().get(0), settings);
    }

    /** Starts a server that takes {@code DEBUG}, which Redis 7 and later ones refuse unless they are told. */
    static RedisProcess startWithDebug() {
        return hasVersion(binaries().get(0), "6") ? start() : start("enable-debug-command", "local");
    }

    static RedisProcess startBinary(String binary, String... settings) {
        return startWith(Map.of(), binary, settings);
    }

    /** Starts a Sentinel that monitors a primary under the name {@code jobs}, with a quorum of 1. */
    static RedisProcess startSentinel(String binary, RedisProcess primary) {
        RedisProcess sentinel = startBinary(binary, SENTINEL);
        sentinel.command("SENTINEL", "MONITOR", "jobs", "127.0.0.1", primary.port(), "1");
        return sentinel;
    }

    /** Starts a server with environment variables of its own. */
    static RedisProcess startWith(Map<String, String> environment, String binary, String... settings) {
        try {
            RedisProcess redis = new RedisProcess(binary, environment, List.of(settings));
            for (int i = 0; i < PORTS_TO_TRY; i++) {
                redis.port = FreePorts.next();
                if (redis.launch()) {
                    return redis;
                }
            }
            throw new IOException("Redis did not start: " + Files.readString(redis.log()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns all servers that a test can run with: that of {@code -Dsinkron.redis.server=path}, or those on the path.
     * Only a machine that has none uses the Redis 6.2 that comes with the tests.
     */
    static List<String> binaries() {
        List<String> installed = onPath();
        return installed.isEmpty() ? List.of(Embedded.BINARY) : installed;
    }

    /** Returns a Redis 6, which has no functions and so runs the queues as scripts, if it is among the binaries. */
    static Optional<String> withoutFunctions() {
        return binaries().stream().filter(binary -> hasVersion(binary, "6")).findFirst();
    }

    /** A server with functions and clusters: {@code redis-server} or {@code valkey-server} on the path, or the chosen one. */
    static Optional<String> installed() {
        return onPath().stream().findFirst();
    }

    /** Returns {@link #installed}. Skips the test if there is none. */
    static String required() {
        return installed().orElseGet(() -> Assumptions.abort("this needs redis-server 7 or valkey-server on the path"));
    }

    /** Returns a server whose {@code WAITAOF} can be relied on. Skips the test if there is none. */
    static String withWaitAof() {
        return onPath().stream()
                .filter(binary -> hasVersion(binary, "[89]|[1-9][0-9]"))
                .findFirst()
                .orElseGet(() -> Assumptions.abort("WAITAOF needs redis-server 8 on the path"));
    }

    private static boolean hasVersion(String binary, String major) {
        try (RedisProcess redis = startBinary(binary)) {
            return redis.command("INFO", "server").matches("(?s).*redis_version:(" + major + ")[.].*");
        }
    }

    private static List<String> onPath() {
        if (CHOSEN != null) {
            return List.of(CHOSEN);
        }
        Map<Path, String> found = new LinkedHashMap<>(); // a folder may have two names
        for (String name : List.of("redis-server", "valkey-server")) {
            for (String folder :
                    Optional.ofNullable(System.getenv("PATH")).orElse("").split(File.pathSeparator)) {
                Path file = Path.of(folder, name);
                if (Files.isExecutable(file)) {
                    try {
                        found.putIfAbsent(file.toRealPath(), file.toString());
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            }
        }
        return List.copyOf(found.values());
    }

    /** The folder with its files, which {@link #close} deletes. */
    Path directory() {
        return directory;
    }

    String port() {
        return Integer.toString(port);
    }

    String pid() {
        return Long.toString(process.pid());
    }

    String uri() {
        return "redis://127.0.0.1:" + port;
    }

    /** Ends it without a warning, as a power failure would (but for what the operating system holds). */
    void kill() {
        process.destroyForcibly();
        try {
            process.waitFor(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Stops it as it is: connections stay, nothing is answered. */
    void pause() {
        signal("STOP");
    }

    /** Lets it go on. */
    void resume() {
        signal("CONT");
    }

    private void signal(String name) {
        try {
            new ProcessBuilder("kill", "-" + name, Long.toString(process.pid()))
                    .start()
                    .waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Starts it again on its port, with what it has kept. */
    void restart() {
        try {
            if (!launch()) {
                throw new IOException("Redis did not start again: " + Files.readString(log()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Kills it, and starts it with these lines as its file of users. Its default user need not answer any more. */
    void restartWithUsers(String... lines) throws IOException {
        kill();
        Files.write(users(), List.of(lines));
        restart();
    }

    private Path users() {
        return directory.resolve("users.acl");
    }

    /** Gives the default user a password, which {@link #command} then uses. */
    void requirePassword(String newPassword) {
        command("ACL", "SETUSER", "default", ">" + newPassword);
        password = newPassword;
    }

    /** One command, as its words; the raw reply. */
    String command(String... words) {
        try (Socket socket = send(words)) {
            byte[] reply = new byte[65_536];
            int size = socket.getInputStream().read(reply);
            return new String(reply, 0, Math.max(0, size), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** One command whose reply nobody waits for. */
    void tell(String... words) {
        try {
            untold.add(send(words));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Socket send(String... words) throws IOException {
        StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            request.append('$')
                    .append(word.length())
                    .append("\r\n")
                    .append(word)
                    .append("\r\n");
        }
        Socket socket = new Socket();
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 2_000);
        socket.setSoTimeout(5_000);
        if (!password.isEmpty()) {
            socket.getOutputStream().write(("AUTH " + password + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
            socket.getInputStream().readNBytes("+OK\r\n".length());
        }
        socket.getOutputStream().write(request.toString().getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    /** Asks until the raw reply has a text in it. */
    void awaitReply(String text, String... words) {
        long end = System.nanoTime() + START_NANOS;
        while (!command(words).contains(text)) {
            if (System.nanoTime() > end) {
                throw new IllegalStateException(String.join(" ", words) + " was not answered with " + text);
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /** Waits until it, a replica, has all that its primary has. */
    void awaitPrimary() {
        awaitReply("master_link_status:up", "INFO", "replication");
    }

    @Override
    public void close() {
        kill();
        try {
            for (Socket socket : untold) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path log() {
        return directory.resolve("log");
    }

    private List<String> commandLine() throws IOException {
        if (settings.contains(SENTINEL)) {
            Path file = Files.writeString(directory.resolve("sentinel.conf"), "port " + port + "\nbind 127.0.0.1\n");
            return List.of(binary, file.toString(), SENTINEL);
        }
        List<String> command = new ArrayList<>(List.of(binary, "--port", Integer.toString(port), "--save", ""));
        command.addAll(List.of("--bind", "127.0.0.1", "--dir", directory.toString()));
        // After a sync without a file, a replica that says it is linked may get no writes for another second.
        command.addAll(List.of("--repl-diskless-sync", "no", "--rdb-del-sync-files", "yes"));
        if (binary.equals(CHOSEN)) {
            command.addAll(
                    List.of("--enable-debug-command", "yes")); // the Redis that comes with the tests needs no leave
        }
        if (Files.exists(users())) {
            command.addAll(List.of("--aclfile", users().toString()));
        }
        for (int i = 0; i < settings.size(); i += 2) {
            command.add("--" + settings.get(i));
            command.add(settings.get(i + 1));
        }
        return command;
    }

    /** False if it ended at once, as it does when the port was taken in between. */
    private boolean launch() throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(commandLine()).redirectErrorStream(true).redirectOutput(log().toFile());
        builder.environment().putAll(environment);
        process = builder.start();
        long end = System.nanoTime() + START_NANOS;
        while (process.isAlive() && System.nanoTime() < end) {
            if (answers()) {
                return true;
            }
            try {
                process.waitFor(5, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        process.destroyForcibly();
        return false;
    }

    private boolean answers() {
        try {
            return command("PING").startsWith(Files.exists(users()) ? "-NOAUTH" : "+PONG");
        } catch (UncheckedIOException e) {
            return false;
        }
    }

    /** Unpacked once. */
    private static final class Embedded {
        static final String BINARY = unpack();

        private static String unpack() {
            try {
                File file = ExecutableProvider.newJarResourceProvider().get();
                file.deleteOnExit();
                return file.getPath();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
