package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.CacheMessage.Changed;
import io.sinkron.machine.cache.CacheMessage.Interest;
import io.sinkron.machine.cache.Line.Work;
import io.sinkron.spi.MemoryValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.statistics.Statistics;

/**
 * Two writers and one listener whose tables have one key each. The listener must receive the changes of each key in order and
 * without duplicates, for any behaviour of the network and any time at which a write becomes safe.
 */
class ChangesProperties {
    private static final NodeId LISTENER = NodeId.of("n1");
    private static final List<NodeId> WRITERS = List.of(NodeId.of("n2"), NodeId.of("n3"));
    private static final View VIEW = new View(
            1, List.of(new Member(LISTENER, 1, 1), new Member(WRITERS.get(0), 1, 1), new Member(WRITERS.get(1), 1, 1)));

    private static final class Node {
        final NodeId id;
        final Context context;
        final Changes changes;

        Node(NodeId id) {
            this(id, 1);
        }

        Node(NodeId id, int maxKeys) {
            this.id = id;
            this.context = new Context(CacheOptions.DEFAULT, id, () -> 0L);
            context.view = VIEW;
            context.placement = Replica.FixedPlacement.of(VIEW, LISTENER);
            this.changes = new Changes(context, maxKeys);
        }
    }

    private record Letter(NodeId from, NodeId to, CacheMessage message) {}

    /** A write that its writer doesn't know to be safe yet. */
    private record Unsafe(Node writer, Line line, Work work, MemoryValue value) {}

    @Property(tries = 1_000)
    void noListenerGetsAnOlderVersionAfterANewerOne(@ForAll Random random) {
        Network network = new Network(random);
        for (int i = 0; i < 300; i++) {
            network.step();
        }
        Statistics.label("told of more than 20 writes").collect(network.told > 20);
        Statistics.label("emptied the table").collect(network.isEmptied());
    }

    /** Thousands of notifications are on their way whenever the listener begins a new table. */
    @Example
    void aHealthyListenerGetsEveryChangeOfAnEndlessStreamOfKeys() {
        Node listener = new Node(LISTENER, ToldVersions.KEYS);
        Node writer = new Node(WRITERS.get(0));
        Deque<CacheEffect> way = new ArrayDeque<>();
        MemoryValue value = new MemoryValue(1, false, Bytes.EMPTY, 0, List.of());
        int keys = 4 * ToldVersions.KEYS;
        int told = 0;
        listener.changes.listen(1, Set.of(""));
        for (int key = 0; key < keys || !way.isEmpty(); key++) {
            for (CacheEffect effect : listener.context.outbox.drain()) {
                if (effect instanceof CacheEffect.Send send && send.to().equals(writer.id)) {
                    writer.changes.announced(LISTENER, (Interest) send.message());
                }
            }
            if (key < keys) {
                Line line = new Line(Bytes.utf8("k" + key));
                line.value = MemoryValue.ABSENT;
                writer.changes.written(line, line.work());
                line.value = value;
                writer.changes.safe(line, line.work(), value);
                way.addAll(writer.context.outbox.drain());
            }
            if (way.size() > 10_000 || key >= keys) {
                if (((CacheEffect.Send) way.remove()).message() instanceof Changed changed) {
                    listener.changes.received(writer.id, changed);
                }
                for (CacheEffect effect : listener.context.outbox.drain()) {
                    if (effect instanceof CacheEffect.Changed change) {
                        told += change.version() == value.version() ? 1 : 0;
                    } else {
                        listener.context.outbox.add(effect);
                    }
                }
            }
        }
        assertEquals(keys, told);
    }

    /** Each message is in transit until it is delivered, possibly repeatedly, or lost. */
    private static final class Network {
        private final Random random;
        private final Map<NodeId, Node> nodes = new HashMap<>();
        private final List<Letter> way = new ArrayList<>();
        private final List<Unsafe> unsafe = new ArrayList<>();
        private final Map<Bytes, Long> newest = new HashMap<>();
        private final Map<Bytes, Long> heard = new HashMap<>();
        private int told;

        Network(Random random) {
            this.random = random;
            nodes.put(LISTENER, new Node(LISTENER));
            WRITERS.forEach(id -> nodes.put(id, new Node(id)));
            nodes.get(LISTENER).changes.listen(1, Set.of(""));
            drain(nodes.get(LISTENER));
        }

        void step() {
            int what = random.nextInt(10);
            if (what < 2) {
                write();
            } else if (what < 4 && !unsafe.isEmpty()) {
                Unsafe next = unsafe.remove(random.nextInt(unsafe.size()));
                next.writer().changes.safe(next.line(), next.work(), next.value());
                drain(next.writer());
            } else if (!way.isEmpty()) {
                deliver(way.get(random.nextInt(Math.min(way.size(), 4))), random.nextInt(10));
            }
        }

        boolean isEmptied() {
            return (long) StateEncoder.peek(nodes.get(LISTENER).changes, "validFrom") > 0;
        }

        /** Any node may write any key at any time. A key's versions give the order of its writes. */
        private void write() {
            Node writer = nodes.get(WRITERS.get(random.nextInt(2)));
            Bytes key = Bytes.utf8("k" + random.nextInt(4));
            long version = newest.merge(key, 1L, Long::sum);
            Line line = new Line(key);
            line.value = new MemoryValue(version - 1, false, Bytes.EMPTY, 0, List.of());
            MemoryValue value = new MemoryValue(version, false, Bytes.EMPTY, 0, List.of());
            writer.changes.written(line, line.work());
            line.value = value;
            unsafe.add(new Unsafe(writer, line, line.work(), value));
        }

        private void deliver(Letter letter, int fate) {
            if (fate > 1) {
                way.remove(letter);
            }
            if (fate == 9) {
                return;
            }
            Node to = nodes.get(letter.to());
            if (letter.message() instanceof Interest interest) {
                to.changes.announced(letter.from(), interest);
            } else if (letter.message() instanceof CacheMessage.ChangesSent answer) {
                to.changes.confirmed(letter.from(), answer);
            } else {
                to.changes.received(letter.from(), (Changed) letter.message());
            }
            drain(to);
        }

        private void drain(Node node) {
            for (CacheEffect effect : node.context.outbox.drain()) {
                if (effect instanceof CacheEffect.Send send) {
                    way.add(new Letter(node.id, send.to(), send.message()));
                } else if (effect instanceof CacheEffect.Changed change
                        && change.version() != CacheEffect.Changed.DROPPED) {
                    told++;
                    Long last = heard.put(change.key(), change.version());
                    assertTrue(last == null || last < change.version(), change + " after " + last);
                }
            }
        }
    }
}
