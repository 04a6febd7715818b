package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.Codec;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;

/** The puts that have no rival, and must be stored. {@link RandomDatabaseTest} covers those that have one. */
@Timeout(120)
class CachePutTest {
    private static TwoInstances apps;
    private static Rows here;
    private static Rows there;

    @EnableCaching
    static class Rows {
        @Cacheable(cacheNames = "rows", key = "#p0")
        public String get(int key, Supplier<String> source) {
            return source.get();
        }

        @CachePut(cacheNames = "rows", key = "#p0")
        public String put(int key, Supplier<String> source) {
            return source.get();
        }

        @CachePut(cacheNames = "rows", key = "#p0.incrementAndGet()")
        public String putNext(AtomicInteger ids) {
            return "next";
        }

        @CacheEvict(cacheNames = "rows", allEntries = true, beforeInvocation = true)
        @CachePut(cacheNames = "rows", key = "#p0")
        public String replaceAll(int key) {
            return "only";
        }
    }

    @BeforeAll
    static void start() {
        apps = TwoInstances.start(Rows.class);
        here = apps.second().getBean(Rows.class);
        there = apps.first().getBean(Rows.class);
    }

    @AfterAll
    static void stop() {
        apps.close();
    }

    private static int hash(Integer key) {
        return ("rows\n" + key).hashCode();
    }

    /** Returns the first record of a key, or of a clear for null, as release 2.0.0 computes it. */
    private static int record(Integer key) {
        return (hash(key) * 0x9E3779B9) >>> 20;
    }

    private static int keyWithRecord(int record) {
        return IntStream.iterate(100, key -> key + 1)
                .filter(key -> record(key) == record)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void changesOfOtherKeysWithTheSameRecordDropNoPut() {
        here.put(1, () -> {
            for (int other : List.of(keyWithRecord(record(1)), keyWithRecord(record(null)))) {
                apps.here("rows").evict(other);
                there.put(other, () -> "other");
                apps.here("rows").evict(other);
            }
            return "mine";
        });
        assertEquals("mine", there.get(1, hit()));
    }

    @Test
    void anotherKeysChangeHidesNoRival() {
        here.put(2, () -> {
            apps.here("rows").evict(2);
            there.put(keyWithRecord(record(2)), () -> "other");
            return "deleted";
        });
        assertNull(apps.here("rows").get(2));
    }

    @Test
    void aCallersOwnChangesAreNoRivalsAndHideNone() {
        here.put(3, () -> here.put(3, () -> "inner") + " and outer");
        assertEquals("inner and outer", there.get(3, hit()));
        here.replaceAll(3);
        assertEquals("only", there.get(3, hit()));

        here.put(3, () -> {
            apps.here("rows").evict(3);
            return here.put(3, () -> "inner");
        });
        assertNull(apps.here("rows").get(3));
    }

    @Test
    void anEvictionJustBeforeTheCallIsNoRival() {
        for (int round = 0; round < 200; round++) {
            apps.here("rows").evict(7);
            assertEquals(here.put(7, () -> "new"), there.get(7, hit()));
        }
    }

    @Test
    void aKeysExpressionCallsItsMethodsOnce() {
        AtomicInteger ids = new AtomicInteger(40);
        here.putNext(ids);
        assertEquals(41, ids.get());
    }

    @Test
    void aLoadIsNoRival() {
        here.put(4, () -> there.get(4, () -> "old").replace("old", "new"));
        assertEquals("new", there.get(4, hit()));
    }

    @Test
    void bothReleasesReadTheOthersRecords() {
        var records = apps.cluster().node("n1").cache("sinkron.spring.evictions", Codec.utf8(), Codec.utf8());
        for (String old : List.of("put", String.valueOf(hash(5)))) {
            here.put(5, () -> {
                records.put(String.valueOf(record(5)), old);
                return "outdated";
            });
            assertNull(apps.here("rows").get(5), old);
        }
        apps.there("rows").evict(6);
        assertEquals(
                String.valueOf(hash(6)), records.get(String.valueOf(record(6))).orElseThrow());
    }
}
