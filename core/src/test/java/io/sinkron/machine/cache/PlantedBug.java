package io.sinkron.machine.cache;

import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import java.util.List;
import java.util.Optional;

/**
 * A bug that is planted around the machines of a {@link World}, without a switch in their code: it changes the
 * machines' messages to those of a faulty machine. By default it changes nothing.
 */
interface PlantedBug {
    /** No bug. */
    PlantedBug NONE = new PlantedBug() {};

    /** An input of a node other than a message. */
    default CacheMessage delivered(World.Turn turn, int from, int to, CacheMessage message) {
        return message;
    }

    /** A node has sent a message; false to lose it. May do more in the node's name. */
    default boolean sent(World.Turn turn, int from, int to, CacheMessage message) {
        return true;
    }

    /** The line has been evicted; what was known of it before. */
    default void evicted(World.Turn turn, int node, Replica.Facts line) {}

    /** A snoop filter of so many lines with a bug in it; the real one by default. */
    default Optional<SnoopFilter> filter(int entries) {
        return Optional.empty();
    }

    /** The behaviour of main memory. */
    default MemoryAnswer execute(MemoryCell memory, MemoryOp op) {
        return memory.apply(op);
    }

    /** How a home reads its own replica of main memory; empty if it must ask the leader. */
    default Optional<MemoryAnswer> readReplica(MemoryTable replica, MemoryOp op) {
        return replica.read(List.of(op)).map(answers -> answers.get(0));
    }

    /** Whether a node gets main memory's answer before its own replica has the operation. */
    default boolean answersBeforeApplying() {
        return false;
    }

    /** How main memory forgets what is dead. */
    default void forget(MemoryCell memory) {
        memory.forget();
    }

    /** How main memory takes a horizon. */
    default void forgetUpTo(MemoryCell memory, long version) {
        memory.forgetUpTo(version);
    }

    /** Whether a member's answer counts as the confirmation of a horizon. */
    default boolean isSettled(CacheMessage.Settled answer) {
        return answer.version() > 0;
    }

    /** Whether main memory forgets a deleted key though a member still has an older value of it. */
    default boolean forgetsEarly() {
        return false;
    }

    /** Whether a node that has lost its lease goes on as if it had it. */
    default boolean ignoresOwnLease() {
        return false;
    }

    /** Whether a view is activated without waiting for the leases of those it leaves out. */
    default boolean ignoresLeases() {
        return false;
    }

    /** Whether a view is activated without waiting for its members to install it. */
    default boolean ignoresBarrier() {
        return false;
    }

    /** Whether a thread looks at the lease's end only when it looks at the clock, after it has taken the value. */
    default boolean readsLeaseLate() {
        return false;
    }

    /** Whether a node takes a value for one that stays, whatever its clock says. */
    default boolean ignoresExpiry() {
        return false;
    }
}
