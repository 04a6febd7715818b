package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.MemoryTable;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The external main memory gets a new server that lacks acknowledged writes. */
@Tag("slow")
class MemoryServersTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Bytes KEY = Bytes.utf8("k");
    private static final List<NodeId> NODES = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

    private final NodeGroup group = new NodeGroup(3, options -> options.withStores(false, true));

    @BeforeEach
    void everyNodeIsInTheView() {
        NodeId leader = group.leader();
        for (int i = 0;
                i < 1_000 && group.node(leader).status().active().members().size() < 3;
                i++) {
            group.advance(SECOND / 100);
        }
        assertEquals(3, group.node(leader).status().active().members().size());
        group.advance(SECOND);
    }

    private Answer ask(NodeId at, CacheRequest request) {
        long call = group.cache(at, request, 2 * SECOND);
        group.advance(2 * SECOND);
        return group.answer(call).orElseThrow();
    }

    private long put(NodeId at, String value) {
        CacheRequest put =
                new CacheRequest.Put(KEY, Bytes.utf8(value), -1, 0, Durability.WRITE_THROUGH, Optional.empty());
        return assertInstanceOf(CacheAnswer.Written.class, ask(at, put)).version();
    }

    private String read(NodeId at) {
        return assertInstanceOf(CacheAnswer.Value.class, ask(at, new CacheRequest.Get(KEY)))
                .value()
                .asUtf8();
    }

    private long epoch() {
        return group.node(group.leader()).status().active().epoch();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3"})
    void noVersionIsGivenTwice(String writer) {
        put(NODES.get(0), "a");
        MemoryTable.Snapshot replicated = group.memory.snapshot();
        long lost = put(NODES.get(0), "b");
        group.memory.failOver(replicated);
        assertTrue(put(NodeId.of(writer), "c") > lost);
        NODES.forEach(node -> assertEquals("c", read(node)));
    }

    @Test
    void allNodesReadTheSameValueAfterTheStoreLostAWrite() {
        put(NODES.get(0), "a");
        MemoryTable.Snapshot replicated = group.memory.snapshot();
        put(NODES.get(0), "b");
        assertEquals("b", read(NODES.get(1)));
        group.memory.failOver(replicated);
        ask(NODES.get(2), new CacheRequest.Get(Bytes.utf8("another")));
        NODES.forEach(node -> assertEquals("a", read(node)));
    }

    @Test
    void theClusterContinuesInOneNewView() {
        put(NODES.get(0), "a");
        long before = epoch();
        group.memory.failOver(group.memory.snapshot());
        for (int i = 0; i < 10; i++) {
            for (NodeId node : NODES) {
                ask(node, new CacheRequest.Get(Bytes.utf8(node + " " + i)));
            }
        }
        assertTrue(epoch() > before && epoch() <= before + NODES.size(), () -> before + " became " + epoch());
    }
}
