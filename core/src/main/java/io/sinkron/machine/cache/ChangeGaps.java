package io.sinkron.machine.cache;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.machine.cache.CacheMessage.ChangesSent;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Detects that the cache listeners on this node have missed changes. A listening node
 * repeatedly <em>announces</em> its listeners to all members ({@link CacheMessage.Interest}). Each member is a
 * <em>writer</em> that notifies the node of the changes that it makes. A change can be missed in two ways:
 *
 * <ul>
 *   <li><b>Its notification is lost.</b> Each writer numbers its notifications to a node, and answers each announcement
 *       with the last number. A number that is still missing after a second is reported as a gap.
 *   <li><b>The writer didn't know of the listener yet.</b> A gap is reported if the writer took longer than a normal
 *       round trip to confirm the announcement, and has written in the meantime.
 * </ul>
 *
 * <p>Not thread-safe.
 */
@NullMarked
final class ChangeGaps {
    /**
     * A writer starts numbering its notifications at a multiple of this value. If it forgets the listening node and
     * learns of it again, it starts at another multiple.
     */
    static final long STREAM = 1L << 32;

    /** How long to wait for a missing notification, which may only be late, before a gap is reported. */
    private static final long PATIENCE_NANOS = 1_000_000_000L;

    /** The most out-of-order numbers that are kept for one writer. Beyond this, a gap is reported at once. */
    private static final int MAX_AHEAD = 1_024;

    private final Context context;
    private final Runnable missed;
    private final Map<NodeId, Writer> writers = new HashMap<>();

    private static final class Writer {
        final long incarnation;

        /** Every number up to this one has arrived or was reported as missed; 0 before the first. */
        long through;

        final TreeSet<Long> ahead = new TreeSet<>();
        long highest;
        boolean isWatched;

        /** The number (generation) of the announcement that the writer has yet to confirm; 0 for none. */
        long awaited;

        long awaitedNanos;

        Writer(long incarnation) {
            this.incarnation = incarnation;
        }
    }

    /** @param missed the callback that reports a gap */
    ChangeGaps(Context context, Runnable missed) {
        this.context = context;
        this.missed = missed;
    }

    private Writer writer(NodeId id) {
        return writers.computeIfAbsent(
                id, first -> new Writer(context.view.member(id).orElseThrow().incarnation()));
    }

    /**
     * Starts waiting for the members to confirm an announcement.
     *
     * @param generation the number that identifies the announcement
     * @param onlyNew whether to skip the members that are already known as writers
     */
    void await(long generation, boolean onlyNew) {
        for (Member member : context.view.members()) {
            if (!onlyNew || !writers.containsKey(member.id())) {
                Writer writer = writer(member.id());
                writer.awaitedNanos = writer.awaited == 0 ? context.now : writer.awaitedNanos;
                writer.awaited = generation;
            }
        }
    }

    /**
     * Forgets the writers that have left the cluster or restarted. No gap is reported here, because a change of the
     * members counts as a gap in itself.
     */
    void viewInstalled() {
        writers.entrySet().removeIf(known -> !context.view.has(known.getKey(), known.getValue().incarnation));
    }

    /**
     * Handles a writer's answer to an announcement, and reports a gap if the answer is late and the writer has made a
     * change since this node began to wait.
     */
    void confirmed(NodeId from, ChangesSent answer) {
        Writer writer = writer(from);
        if (writer.awaited != 0 && answer.generation() >= writer.awaited) {
            writer.awaited = 0;
            long waitedNanos = context.now - writer.awaitedNanos;
            if (waitedNanos >= CacheOptions.RETRY_NANOS && answer.idleNanos() <= waitedNanos) {
                missed.run();
            }
        }
        sent(writer, answer.sequence());
        watch(writer);
    }

    /** Records the number of a notification that has arrived. */
    void arrived(NodeId from, long sequence) {
        Writer writer = writer(from);
        sent(writer, sequence);
        if (sequence == writer.through + 1) {
            advance(writer, sequence);
        } else if (sequence > writer.through && writer.ahead.add(sequence) && writer.ahead.size() > MAX_AHEAD) {
            giveUp(writer, writer.highest);
        }
        watch(writer);
    }

    private static void sent(Writer writer, long sequence) {
        writer.through = writer.through == 0 ? sequence / STREAM * STREAM : writer.through;
        writer.highest = Math.max(writer.highest, sequence);
    }

    private static void advance(Writer writer, long sequence) {
        writer.through = sequence;
        while (!writer.ahead.isEmpty() && writer.ahead.first() <= writer.through + 1) {
            writer.through = Math.max(writer.through, writer.ahead.first());
            writer.ahead.pollFirst();
        }
    }

    private void giveUp(Writer writer, long sequence) {
        if (writer.through < sequence) {
            advance(writer, sequence);
            missed.run();
        }
    }

    private void watch(Writer writer) {
        long expected = writer.highest;
        if (!writer.isWatched && writer.through < expected) {
            writer.isWatched = true;
            context.timers.schedule(context.now + PATIENCE_NANOS, () -> {
                writer.isWatched = false;
                giveUp(writer, expected);
                watch(writer);
            });
        }
    }
}
