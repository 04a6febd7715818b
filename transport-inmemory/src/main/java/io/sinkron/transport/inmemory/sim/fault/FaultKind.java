package io.sinkron.transport.inmemory.sim.fault;

import java.util.Locale;

/**
 * The kinds of faults that begin at a time and usually end. {@link Faults} has those that occur with a probability
 * during the whole run.
 */
public enum FaultKind {
    /** A process is killed, or its machine loses power, and restarts later. */
    CRASH(true),
    /**
     * A process stops in order, as in a rolling restart, and restarts later. It may have too little time for that. With
     * an odd choice it receives nothing after it has returned its lease.
     */
    STOP(true),
    /** All nodes lose power at once. */
    OUTAGE(false),
    /** A partition: one node isolated, two halves, one direction only, a ring, or two halves with a bridge. */
    PARTITION(true),
    /** A link holds all messages for a while and then delivers them at once. */
    CLOG(true),
    /** All links of a node are blocked one after the other, and freed in another order. */
    SWIZZLE(true),
    /** A link is slow, in one direction or in both. */
    SLOW_LINK(true),
    /** The turns of a process begin late. */
    SLOW_NODE(true),
    /** One process pauses, as in a garbage collection; messages to it wait in its sockets. */
    PAUSE(true),
    /** A disk stalls for a while, then performs all waiting operations. */
    DISK_STALL(true),
    /**
     * Durable data of a node in the minority is damaged while the node is down. The node must recover it completely or
     * refuse to start.
     */
    DAMAGE(true),
    /** The disk of a node in the minority is replaced by an empty one. */
    WIPE(true),
    /** The external store refuses all operations. */
    STORE_AWAY(false),
    /** The loop of one process pauses in the middle of a turn, and its mailbox fills. */
    STALL(true),
    /** The external store gets a new primary. Connections to the old one stay open, and the name changes later. */
    STORE_MOVED(false),
    /** One machine is suspended, like a closed laptop: its process and its monotonic clock stop. */
    SUSPEND(true),
    /** A process restarts with options that differ from its cluster's, and later with its own. */
    OPTIONS(true),
    /** A process restarts on the disk of another node or cluster, and later on its own. */
    FOREIGN_DISK(true),
    /** One node, or all at once, restart at another address. */
    ADDRESS(true),
    /** All nodes lose power at once and restart while the wall clocks of a minority are wrong by days. */
    CLOCK(false),
    /** Other programs fill a disk for a while. */
    DISK_FULL(true),
    /** The connection of a client breaks, and only one of its ends is told. */
    RESET(false),
    /** The proxy of a member reloads: it closes all of the member's connections, and carries new ones within 100 ms. */
    PROXY(false),
    /** One kind of message or answer is seconds late at one process, while all other kinds arrive. */
    LATE(true),
    /** One process pauses right after it has sent one kind of message, or given one kind of answer. */
    STEP_PAUSE(true),
    /** A disk does nothing for so long that its member gives up its lease. */
    DISK_HANG(true),
    /** All messages to and from a member are late, for tens of seconds. */
    SLOW_MEMBER(true),
    /** A member loses packets for tens of seconds, and TCP sends them again. */
    LOSSY_MEMBER(true),
    /** Two members can't reach each other for tens of seconds, in one direction or in both. */
    BROKEN_LINK(true),
    /** Each sync of one disk, or of all, takes up to seconds, for tens of seconds. */
    SLOW_DISK(true);

    private final boolean takesANode;

    FaultKind(boolean takesANode) {
        this.takesANode = takesANode;
    }

    /** Whether the fault affects one node, during it and for some time afterwards. */
    public boolean takesANode() {
        return takesANode;
    }

    /** Returns the name in a list of faults. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Returns the kind with this name.
     *
     * @throws IllegalArgumentException if there is no such kind
     */
    public static FaultKind of(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT).replace('-', '_'));
    }
}
