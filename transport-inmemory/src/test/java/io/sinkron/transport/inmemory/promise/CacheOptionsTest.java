package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Effort;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.sim.SeedSweep;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs one cache with {@linkplain DrawnOptions drawn options} at three members and ten clients: see {@link ManyUsers}.
 * {@code -Dsinkron.seed=S} replays one seed.
 */
class CacheOptionsTest {
    private static final int SEEDS = Effort.scale(20);

    @Test
    void aSeedOfEachStoreKeepsThePromisesAndTheCosts() {
        Long replayed = Long.getLong("sinkron.seed");
        (replayed == null ? LongStream.of(1, 2) : LongStream.of(replayed)).forEach(ManyUsers::run);
    }

    @Test
    @Tag("slow")
    void everySeedKeepsThePromisesAndTheCosts() {
        SeedSweep.run(LongStream.range(Effort.firstSeed(), Effort.firstSeed() + SEEDS), ManyUsers::run);
    }

    @Test
    @Tag("slow")
    void aStoreThatFillsUpDrains() {
        Long replayed = Long.getLong("sinkron.seed");
        LongStream seeds = replayed == null
                ? LongStream.range(Effort.firstSeed(), Effort.firstSeed() + SEEDS)
                : LongStream.of(replayed);
        SeedSweep.run(seeds, FillingStore::run);
    }

    /** In this seed, many lines leave a client's table between two searches for their keys. */
    @Test
    @Tag("slow")
    void theKeysOfLinesThatHaveLeftStayWithinTheBound() {
        ManyUsers.run(2_812_045);
    }

    @Test
    void everyOptionOfACacheIsDrawn() {
        Set<String> missing = new TreeSet<>();
        Arrays.stream(CacheConfig.Builder.class.getMethods())
                .filter(method -> method.getReturnType() == CacheConfig.Builder.class)
                .filter(method -> !method.isAnnotationPresent(Deprecated.class))
                .map(Method::getName)
                .forEach(missing::add);
        CacheConfig<String, String> defaults = CacheConfig.builder("drawn").build();
        for (long seed = 1; seed <= 20; seed++) {
            CacheConfig<String, String> drawn =
                    new DrawnOptions(seed).config(key -> key, new ManyUsers.Database(() -> {}), Runnable::run);
            missing.removeAll(defaults.differencesFrom(drawn).keySet());
        }
        assertEquals(Set.of(), missing, "draw these options in DrawnOptions, and check their effect in ManyUsers");
    }

    @Test
    void everyOptionOfAPutIsDrawn() throws ReflectiveOperationException {
        DrawnOptions options = new DrawnOptions(1);
        List<PutOptions> drawn = LongStream.range(0, 50).mapToObj(options::put).toList();
        Set<String> missing = new TreeSet<>();
        for (RecordComponent option : PutOptions.class.getRecordComponents()) {
            boolean isDrawn = false;
            for (PutOptions how : drawn) {
                isDrawn |= !option.getAccessor()
                        .invoke(how)
                        .equals(option.getAccessor().invoke(PutOptions.DEFAULT));
            }
            if (!isDrawn) {
                missing.add(option.getName());
            }
        }
        assertEquals(Set.of(), missing, "draw these options in DrawnOptions, and check their effect in ManyUsers");
    }
}
