package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.LoopbackCluster;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The JVM of one system, so that systems share no compiled code, garbage or threads. It runs that system's contenders,
 * and answers each line on its input with one line. Thread-safe.
 *
 * <ul>
 *   <li>{@code use TYPE SIZE} chooses a contender, and starts it if need be. The program's arguments do the same.
 *   <li>{@code IN_FLIGHT RATE MILLIS} runs a window of the chosen contender.
 *   <li>{@code clear} closes all contenders.
 * </ul>
 */
public final class Worker implements AutoCloseable {
    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final String READY = "ready";
    private static final String FAILED = "failed ";
    private static final String USE = "use";
    private static final String CLEAR = "clear";
    private static final String PATIENCE = "sinkron.patienceMillis";

    private final Process process;
    private final Path directory;
    private final BufferedReader answers;
    private final PrintStream commands;
    private final long patienceMillis;

    /**
     * Starts the JVM.
     *
     * @param release the jars of a release, the server's first. Their classes replace Sinkron's in the release's JVM
     * @param parent gets a directory for its files
     * @param log gets what the process says
     */
    Worker(Entry.Jvm jvm, Effort effort, RedisServers redis, List<Path> release, Path parent, Path log)
            throws IOException {
        directory = Files.createTempDirectory(parent, "worker");
        patienceMillis = effort.patienceMillis();
        List<String> command = isolatedJava(jvm.heapGibibytes(), directory);
        command.addAll(List.of("-Dsinkron.redis=" + redis.uri(), "-Dsinkron.redis.synced=" + redis.syncedUri()));
        command.add("-D" + PATIENCE + "=" + patienceMillis);
        List<String> classPath = new ArrayList<>();
        if (jvm.isRelease()) {
            command.add("-D" + Servers.JAR_PROPERTY + "=" + release.get(0));
            release.forEach(jar -> classPath.add(jar.toString()));
        }
        classPath.add(System.getProperty("java.class.path"));
        command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath), Worker.class.getName()));
        process = new ProcessBuilder(command)
                .redirectError(Redirect.appendTo(log.toFile()))
                .start();
        answers = process.inputReader(StandardCharsets.UTF_8);
        commands = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    }

    /** Returns the beginning of a command that starts a JVM with a fixed heap. */
    static List<String> java(int heapGibibytes) {
        return new ArrayList<>(List.of(
                JAVA,
                "-Xms" + heapGibibytes + "g",
                "-Xmx" + heapGibibytes + "g",
                "-XX:+UseParallelGC",
                // Under full load a single optimizing compiler gets a small share of the processors.
                "-XX:CICompilerCount=9"));
    }

    /** Returns the beginning of a command that starts a server of any system, with the optimizing compiler. */
    public static List<String> serverJava() {
        return java(1);
    }

    /** As {@link #java}, for any of the systems. Their files go to a directory, and they look for no other machine. */
    static List<String> isolatedJava(int heapGibibytes, Path directory) {
        List<String> command = java(heapGibibytes);
        // SOFAJRaft writes logs to the user's home.
        command.addAll(List.of("-Djava.io.tmpdir=" + directory, "-Duser.home=" + directory));
        // Hazelcast, Infinispan and JGroups look for other machines unless they are told not to.
        command.addAll(List.of("-Djava.net.preferIPv4Stack=true", "-Dhazelcast.phone.home.enabled=false"));
        // On two processors the JDK would start a thread for each of Hazelcast's callbacks.
        int parallelism = Math.max(2, Runtime.getRuntime().availableProcessors() - 1);
        command.add("-Djava.util.concurrent.ForkJoinPool.common.parallelism=" + parallelism);
        // Hazelcast is slower without these.
        command.addAll(List.of("--add-modules", "java.se", "--add-exports", "java.base/jdk.internal.ref=ALL-UNNAMED"));
        for (String opened : List.of(
                "java.base/java.lang",
                "java.base/sun.nio.ch",
                "java.management/sun.management",
                "jdk.management/com.sun.management.internal")) {
            command.addAll(List.of("--add-opens", opened + "=ALL-UNNAMED"));
        }
        return command;
    }

    /** Returns the next line of a process that has this beginning. */
    static String await(BufferedReader answers, String beginning) throws IOException {
        String line;
        while ((line = answers.readLine()) != null) {
            if (line.startsWith(beginning)) {
                return line;
            }
            if (line.startsWith(FAILED)) {
                throw new IOException(line.substring(FAILED.length()));
            }
        }
        throw new IOException("its process ended");
    }

    /** Chooses the contender of the next windows, and waits until it serves. */
    void use(Entry entry) throws IOException {
        ask(USE + " " + entry.type() + " " + entry.size(), READY);
    }

    /** Runs one window. */
    Window run(Pace pace, long millis) throws IOException {
        return Window.parse(ask(pace.inFlight() + " " + pace.rate() + " " + millis, Window.WORD));
    }

    /** Closes the contenders, and returns whether that worked. */
    boolean clear() {
        try {
            ask(CLEAR, READY);
            return true;
        } catch (IOException e) {
            System.out.println("A contender did not close: " + e.getMessage());
            return false;
        }
    }

    /** The JVM gives up on a contender by itself. It is killed only if it can't even say so. */
    private synchronized String ask(String command, String answer) throws IOException {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        answered.orTimeout(2 * patienceMillis, TimeUnit.MILLISECONDS).exceptionally(silence -> {
            kill();
            return null;
        });
        try {
            commands.println(command);
            return await(answers, answer);
        } finally {
            answered.complete(null);
        }
    }

    private void kill() {
        killDescendants(process.toHandle());
        process.destroyForcibly();
    }

    /** Kills all processes that this one has started, and waits for its children. */
    static void killDescendants(ProcessHandle parent) {
        parent.descendants().toList().forEach(ProcessHandle::destroyForcibly);
        if (parent.equals(ProcessHandle.current())) {
            parent.children().toList().forEach(child -> child.onExit().join());
        }
    }

    @Override
    public void close() throws IOException {
        kill();
        process.onExit().join();
        commands.close();
        LoopbackCluster.deleteTree(directory);
    }

    /** The worker's own side. It ends with its input. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Host host = new Host();
        if (arguments.length > 0) {
            System.out.println(host.answer(USE, arguments[0], arguments[1]));
        }
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            System.out.println(host.answer(line.split(" ")));
        }
        host.answer(CLEAR);
        Runtime.getRuntime().halt(0);
    }

    /** The contenders in the worker's JVM. */
    private static final class Host {
        private final Map<String, Load> loads = new ConcurrentHashMap<>();
        private volatile String chosen = "";

        /** Runs a command on a thread of its own, so that a contender that hangs doesn't take the others with it. */
        String answer(String... words) throws InterruptedException {
            if (words[0].equals(USE)) {
                chosen = words[1] + " " + words[2];
            }
            String name = chosen;
            FutureTask<String> task = new FutureTask<>(() -> obey(name, words));
            new Thread(task, "command").start();
            long patienceMillis = Long.getLong(PATIENCE, Effort.LONG.patienceMillis());
            try {
                return task.get(patienceMillis, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                return FAILED + "no end within " + patienceMillis + " ms";
            } catch (ExecutionException e) {
                e.printStackTrace();
                Throwable cause =
                        e.getCause() instanceof InvocationTargetException call ? call.getCause() : e.getCause();
                return FAILED + cause.toString().replaceAll("\\s+", " ");
            }
        }

        private String obey(String name, String[] words) throws Exception {
            switch (words[0]) {
                case USE -> {
                    if (!loads.containsKey(name)) {
                        loads.put(name, new Load(create(words[1], Integer.parseInt(words[2]))));
                    }
                }
                case CLEAR -> {
                    for (String each : loads.keySet()) {
                        loads.remove(each).contender().close();
                    }
                }
                default -> {
                    return loads.get(name)
                            .run(Integer.parseInt(words[0]), Double.parseDouble(words[1]), Long.parseLong(words[2]))
                            .toLine();
                }
            }
            return READY;
        }

        private static Contender create(String name, int size) throws Exception {
            if (name.startsWith(Work.PREFIX)) {
                return Work.valueOf(name.substring(Work.PREFIX.length())).start(size);
            }
            Class<? extends Contender> type = Class.forName(name).asSubclass(Contender.class);
            return size == 0
                    ? type.getConstructor().newInstance()
                    : type.getConstructor(int.class).newInstance(size);
        }
    }
}
