package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.release.ReleasedManual;
import io.sinkron.transport.netty.NettyTransport;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;

/** A process with the starter and the client of the latest release shares a cache with an instance of the present code. */
@Tag("slow")
@Timeout(300)
@Tag("compatibility")
class MixedReleasesTest {
    private int commands;

    @EnableCaching
    static class Rows {
        @Cacheable(cacheNames = "rows", key = "#p0")
        public String read(String key, String row) {
            return row.equals("null") ? null : row;
        }

        @Cacheable(cacheNames = "lists", key = "#p0", cacheManager = "cacheManager")
        public List<String> list(String key, String row) {
            return new ArrayList<>(List.of(row));
        }

        @CachePut(cacheNames = "lists", key = "#p0", cacheManager = "cacheManager")
        public List<String> saveList(String key, String row) {
            return new ArrayList<>(List.of(row));
        }

        @CacheEvict(cacheNames = "lists", cacheManager = "cacheManager")
        public void evictList(String key) {}
    }

    /** Runs a command such as {@code read KEY ROW}, where the row is what the database has. */
    private static String run(ConfigurableApplicationContext app, String command) {
        String[] words = command.split(" ", -1);
        Cache rows = app.getBean(CacheManager.class).getCache("rows");
        Object result = "done";
        switch (words[0]) {
            case "read" -> result = app.getBean(Rows.class).read(words[1], words[2]);
            case "list" -> result = app.getBean(Rows.class).list(words[1], words[2]);
            case "save-list" -> app.getBean(Rows.class).saveList(words[1], words[2]);
            case "evict-list" -> app.getBean(Rows.class).evictList(words[1]);
            case "get" -> result = rows.get(words[1]).get();
            case "put" -> rows.put(words[1], words[2].equals("null") ? null : words[2]);
            case "evict" -> rows.evict(words[1]);
            case "clear" -> rows.clear();
            default -> throw new IllegalArgumentException(command);
        }
        return String.valueOf(result);
    }

    /** Is the old instance. */
    public static void main(String[] properties) throws IOException {
        try (var app = Apps.start(Rows.class, properties[0]);
                var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            int count = 0;
            for (String command = input.readLine(); command != null; command = input.readLine()) {
                System.out.println("answer " + ++count + ": " + run(app, command));
            }
        }
    }

    private String ask(Child old, String command) {
        try {
            old.tell(command);
        } catch (IOException ended) {
            throw new UncheckedIOException(old.toString(), ended);
        }
        return old.await("answer " + ++commands + ":");
    }

    private static String jar(String property) {
        String jar = System.getProperty(property);
        Assumptions.assumeTrue(jar != null, "needs -D" + property + ", as .ci/run sets it");
        assertTrue(new File(jar).isFile(), jar);
        return jar + File.pathSeparator;
    }

    @Test
    void bothEvictEachOthersEntriesWithAndWithoutAVersion() throws IOException {
        String latest = new ReleasedManual().version();
        String classPath =
                jar("sinkron.starter." + latest) + jar("sinkron.jar." + latest) + System.getProperty("java.class.path");
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron server = Sinkron.builder()
                        .node("n1")
                        .members("n1=" + address)
                        .transport(NettyTransport.create())
                        .volatileLog()
                        .start();
                Child old = Child.java("-cp", classPath, getClass().getName(), "sinkron.servers=" + address)) {
            server.awaitReady(Apps.PATIENCE);
            for (String version : List.of("", "2")) {
                try (var app = Apps.start(server, Rows.class, "sinkron.caches.rows.version=" + version)) {
                    check(command -> ask(old, command), command -> run(app, command), version.isEmpty());
                    check(command -> run(app, command), command -> ask(old, command), version.isEmpty());
                }
            }
        }
    }

    private static void check(UnaryOperator<String> one, UnaryOperator<String> other, boolean areResultsShared) {
        assertEquals("done", one.apply("save-list roles admin"));
        assertEquals("[admin]", other.apply("list roles loaded"));
        assertEquals("done", other.apply("evict-list roles"));
        assertEquals("[guest]", one.apply("list roles guest"));
        assertEquals("[guest]", other.apply("list roles loaded"));
        for (String row : List.of("old", "null")) {
            for (String eviction : List.of("evict tea", "clear")) {
                assertEquals("done", one.apply("clear"));
                assertEquals(row, one.apply("read tea " + row));
                assertEquals(row, one.apply("read tea new"));
                assertEquals("done", other.apply(eviction));
                assertEquals("new", one.apply("read tea new"));
            }
            assertEquals(row, one.apply("read cocoa " + row));
            assertEquals(areResultsShared ? row : "own", other.apply("read cocoa own"));
            assertEquals("done", one.apply("put code " + row));
            assertEquals(row, other.apply("get code"));
        }
    }
}
