package io.sinkron.benchmarks.report;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A system in a contest.
 *
 * @param name its name in the report
 * @param promise the meaning of an answer: disk, acknowledgements, coherence
 * @param type the {@link Contender} that runs it; those of peers exist only if the jar was built with {@code -Ppeers}
 * @param size the argument of the contender's constructor; 0 if it has none
 * @param jvm where it runs
 * @param paces the loads at which it is measured, the lightest first
 */
record Entry(String name, String promise, String type, int size, Jvm jvm, List<Pace> paces) {
    /** Entries with equal JVMs share a process, and so its compiled code. */
    record Jvm(String name, int heapGibibytes) {
        private static final String RELEASE = "the release";

        /** Whether it runs the classes of the release that {@code --release} names. */
        boolean isRelease() {
            return name.equals(RELEASE);
        }
    }

    /** Returns an entry in Sinkron's JVM. */
    static Entry of(String name, String promise, Class<? extends Contender> type, int... inFlight) {
        return new Entry(name, promise, type.getName(), 0, new Jvm("Sinkron", 2), closed(inFlight));
    }

    /** Returns an entry that shares its JVM, and so its {@link Deployment}s, with the others of its part. */
    static Entry of(String part, String name, Work work, int bytes, int... inFlight) {
        return new Entry(name, "", Work.PREFIX + work, bytes, new Jvm("Sinkron, " + part, 2), closed(inFlight));
    }

    /** Returns an entry in the JVM of the system that is the first word of its name. */
    static Entry peer(String name, String promise, String type, int... inFlight) {
        Jvm jvm = new Jvm(name.split("[ ,']")[0], 2);
        return new Entry(name, promise, "io.sinkron.benchmarks.peers." + type, 0, jvm, closed(inFlight));
    }

    private static List<Pace> closed(int... inFlight) {
        return Arrays.stream(inFlight).mapToObj(Pace::closed).toList();
    }

    Entry sized(int argument) {
        return new Entry(name, promise, type, argument, jvm, paces);
    }

    /** Returns this entry in a JVM of its own. */
    Entry alone(int heapGibibytes) {
        return new Entry(name, promise, type, size, new Jvm(name, heapGibibytes), paces);
    }

    /** Returns this entry in the JVM that has the same work as the release's, and no other. */
    Entry besideRelease() {
        return new Entry("Sinkron, " + name, promise, type, size, new Jvm("Sinkron beside the release", 2), paces);
    }

    /** Returns this entry with the classes of the release. */
    Entry ofRelease() {
        return new Entry(Jvm.RELEASE + ", " + name, promise, type, size, new Jvm(Jvm.RELEASE, 2), paces);
    }

    Entry also(Pace pace) {
        List<Pace> more = Stream.concat(paces.stream(), Stream.of(pace)).toList();
        return new Entry(name, promise, type, size, jvm, more);
    }

    int widest() {
        return paces.stream().mapToInt(Pace::inFlight).max().orElseThrow();
    }

    private boolean needsServerJar() {
        return type.startsWith(Requests.class.getName()) || type.startsWith(Clients.class.getName());
    }

    /** Whether it calls server processes. */
    boolean needsServers() {
        return needsJavaServers()
                || type.contains("Etcd")
                || type.startsWith(Work.PREFIX)
                || type.startsWith(Brokers.class.getName());
    }

    boolean needsJavaServers() {
        return needsServerJar() || type.contains("ZooKeeper");
    }

    /** Returns why it can't run here; empty if it can. */
    Optional<String> obstacle(RedisServers redis, List<Path> release) {
        boolean isOfSpring = type.startsWith(Work.PREFIX + "SPRING_");
        if (type.startsWith(Work.PREFIX) ? isOfSpring && !exists(Work.SPRING_CALLS) : !exists(type)) {
            return Optional.of("build with -Ppeers");
        }
        if (isOfSpring && System.getenv(Work.DATABASE) == null) {
            return Optional.of("no JDBC URL in " + Work.DATABASE);
        }
        if (jvm.isRelease() && release.isEmpty()) {
            return Optional.of("no --release=JAR");
        }
        if (jvm.isRelease() && (isOfSpring || type.contains("Spring")) && release.size() < 2) {
            return Optional.of("no second --release=JAR for the starter");
        }
        if (jvm.isRelease()
                && type.startsWith(Work.PREFIX + "COMMAND_")
                && !Files.isExecutable(release.get(0).resolveSibling("sinkron"))) {
            return Optional.of("no launcher beside " + release.get(0));
        }
        if (type.contains("Etcd") && !isOnPath("etcd")) {
            return Optional.of("no etcd on the path");
        }
        if (type.contains("Rabbit") && !(isOnPath("rabbitmq-server") && isOnPath("epmd"))) {
            return Optional.of("no rabbitmq-server and epmd on the path");
        }
        if (type.contains("Redis") && redis.uri().isEmpty()) {
            return Optional.of("no redis-server on the path");
        }
        return needsServerJar() && !Files.exists(Servers.JAR) ? Optional.of("no " + Servers.JAR) : Optional.empty();
    }

    /** Whether the jar has this class. */
    static boolean exists(String type) {
        try {
            Class.forName(type, false, Entry.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    private static boolean isOnPath(String program) {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
    }
}
