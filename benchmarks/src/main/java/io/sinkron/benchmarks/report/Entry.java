package io.sinkron.benchmarks.report;

import java.nio.file.Files;
import java.util.Optional;

/**
 * A system in a contest.
 *
 * @param name its name in the report
 * @param type the {@link Contender} that runs it; those of peers exist only if the jar was built with {@code -Ppeers}
 * @param promise the meaning of an answer: disk, acknowledgements, coherence
 * @param size the argument of the contender's constructor; 0 if it has none
 * @param heapGibibytes the heap of its JVM
 */
record Entry(String name, String type, String promise, int size, int heapGibibytes) {
    static Entry of(String name, Class<? extends Contender> type, String promise) {
        return new Entry(name, type.getName(), promise, 0, 1);
    }

    static Entry peer(String name, String type, String promise) {
        return new Entry(name, "io.sinkron.benchmarks.peers." + type, promise, 0, 1);
    }

    boolean needsRedis() {
        return type.contains("Redis");
    }

    boolean needsServers() {
        return type.startsWith(Servers.class.getName());
    }

    /** Returns why it can't run here; empty if it can. */
    Optional<String> obstacle(boolean hasRedis) {
        try {
            Class.forName(type, false, Entry.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            return Optional.of("build with -Ppeers");
        }
        if (needsRedis() && !hasRedis) {
            return Optional.of("no redis-server on the path");
        }
        return needsServers() && !Files.exists(Servers.JAR) ? Optional.of("no " + Servers.JAR) : Optional.empty();
    }
}
