package io.sinkron.redis;

import static io.sinkron.redis.ModelledStores.KEYS;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Effort;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryValue;
import io.sinkron.wire.WireWriter;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every script meets every state of Redis, and does all or nothing there: see {@link ModelledStores}. */
@Tag("slow")
@NullMarked
class RedisStatesTest {
    private static final String MEMORY = "{sinkron}:memory";

    @Test
    void everyScriptHasAStep() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ModelledStores stores = new ModelledStores(redis.uri(), 0)) {
            assertEquals(
                    Arrays.stream(Script.class.getDeclaredFields())
                            .filter(field -> field.getType() == Script.class)
                            .map(Field::getName)
                            .collect(Collectors.toSet()),
                    stores.steps().keySet());
        }
    }

    @Test
    void inAMovingSlotWithKeysOnBothSides() throws Exception {
        List<String> slots = new ArrayList<>(Collections.nCopies(Effort.scale(3), MEMORY));
        slots.addAll(List.of("sinkron:queues", "sinkron:cluster"));
        Random random = new Random(1);
        try (ClusterProcesses cluster = new ClusterProcesses();
                ModelledStores stores = new ModelledStores(cluster.uri(), 1)) {
            for (String slot : slots) {
                for (int i = 0; i < 5; i++) {
                    stores.runAll();
                }
                ClusterProcesses.Move move = cluster.new Move(slot);
                int refused = stores.refused();
                stores.runAll();
                for (List<String> left = move.keys(); !left.isEmpty(); left = move.keys()) {
                    move.moveKey(left.get(random.nextInt(left.size())));
                    stores.runAll();
                }
                assertTrue(stores.refused() > refused, "no call has met the move of " + slot);
                move.end();
                stores.assertEqualToModel(cluster.node(cluster.nodeOf(MEMORY)));
            }
        }
    }

    /** A cursor of one server means nothing to another, because each one orders its keys in its own way. */
    @Test
    void aListOfKeysIsWholeAlthoughItsSlotMovesBetweenTwoPages() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses();
                RedisStores stores = RedisStores.connect(cluster.uri(), RedisProcess.OPTIONS)) {
            MemoryStore memory = stores.memoryStore();
            Set<Bytes> keys =
                    IntStream.range(0, 60).mapToObj(i -> Bytes.utf8("k" + i)).collect(Collectors.toSet());
            for (Bytes key : keys) {
                await(memory.execute(
                        List.of(new MemoryOp.PutIfNewer(key, 1, new MemoryValue(1, false, key, 0, List.of())))));
            }
            MemoryStore.Page page = await(memory.keys("", 30));
            Set<Bytes> named = new HashSet<>(page.keys());
            cluster.move("{sinkron}:mem:k0");
            while (!page.cursor().isEmpty()) {
                String cursor = page.cursor();
                page = eventually(() -> memory.keys(cursor, 30));
                named.addAll(page.keys());
            }
            assertEquals(keys, named);
        }
    }

    @Test
    void inAFullMemory() throws Exception {
        try (RedisProcess redis = RedisProcess.start("maxmemory-policy", "noeviction");
                ModelledStores stores = new ModelledStores(redis.uri(), 2)) {
            for (int round = 0; round < Effort.scale(15); round++) {
                stores.runAll();
                redis.command("CONFIG", "SET", "maxmemory", "1");
                int refused = stores.refused();
                int done = stores.done();
                stores.runAll();
                assertTrue(stores.refused() > refused && stores.done() > done, "some calls go on in a full Redis");
                redis.command("CONFIG", "SET", "maxmemory", "0");
                stores.assertEqualToModel(redis);
            }
        }
    }

    /** Redis forgets a key without telling the index, and the key is written again before an upkeep notices that. */
    @Test
    void withAnIndexThatHasForgottenKeys() throws Exception {
        Random random = new Random(3);
        try (RedisProcess redis = RedisProcess.start();
                ModelledStores stores = new ModelledStores(redis.uri(), 3)) {
            for (int round = 0; round < Effort.scale(10); round++) {
                for (Bytes key : KEYS) {
                    stores.put(
                            key,
                            random.nextInt(4) == 0 ? stores.tombstone() : stores.value(random.nextBoolean(), true));
                    redis.command("DEL", stores.nameOf(key));
                    stores.put(
                            key,
                            random.nextInt(4) == 0 ? stores.tombstone() : stores.value(random.nextBoolean(), false));
                }
                stores.upkeepWithStaleIndex();
                endAll(redis);
                stores.assertEqualToModel(redis);
                stores.runAll();
            }
        }
    }

    /** Lets the time come at which the index expects Redis to have forgotten the keys. */
    static void endAll(RedisProcess redis) {
        String script =
                "for _, m in ipairs(redis.call('ZRANGE', KEYS[1], 0, -1)) do redis.call('ZADD', KEYS[1], 1, m) end";
        redis.command("EVAL", script, "1", "sinkron:memory:ends");
    }

    /** In a moving slot, release 0.3.0 could store a value and leave its key's expiry and its index as they were. */
    @Test
    void withAnIndexThatHasMissedWrites() throws Exception {
        try (RedisProcess redis = RedisProcess.start();
                ModelledStores stores = new ModelledStores(redis.uri(), 4)) {
            List<MemoryValue> before = List.of(stores.tombstone(), stores.value(true, true), stores.value(true, false));
            for (int i = 0; i < before.size(); i++) {
                stores.put(KEYS.get(i), before.get(i));
                MemoryValue value = stores.value(false, false);
                String version = Long.toString(value.version());
                redis.command("HSET", stores.nameOf(KEYS.get(i)), "version", version, "value", encoded(value));
                stores.putIntoModel(KEYS.get(i), value);
            }
            stores.upkeepWithStaleIndex();
            stores.assertEqualToModel(redis);
        }
    }

    private static String encoded(MemoryValue value) {
        WireWriter out = new WireWriter(32);
        out.varint(value.version()).bool(false).bytes(value.value()).varint(0).count(0);
        return new String(out.toByteArray(), StandardCharsets.ISO_8859_1);
    }
}
