package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.common.HeapSize;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The possible holders of the lines that a home has granted, so that it snoops only those nodes and not all (AMD's
 * probe filter; a directory that may forget). It is bounded in lines and in bytes. The line with the oldest transaction
 * is forgotten first, and a missing line is {@link Holders#UNKNOWN}. No copy is ever invalidated to make room, and nodes don't report when a
 * clean copy leaves.
 *
 * <p>A line's entry is removed when its transaction starts, and added again when the requester has accepted the grant.
 * So if the transaction ends in between, by a new view, a declined grant or a refusal of main memory, the line is
 * unknown.
 *
 * <p>View changes: an entry stays if this node was a member and this line's home in both views, and the first was
 * active here. Then this home made every grant of the line in the meantime. Machine only.
 */
class SnoopFilter {
    /** The heap of an empty set of sharers, with the objects that wrap it. */
    private static final int SHARERS_BYTES = 3 * HeapSize.OBJECT;

    private final int maxEntries;
    private final long maxBytes;
    private final Map<Bytes, Holders> entries = new LinkedHashMap<>();
    private long bytes;

    /** The installed view; null before the first. An entry may still name nodes that have left it. */
    private View view;

    SnoopFilter(int maxEntries, long maxBytes) {
        this.maxEntries = maxEntries;
        this.maxBytes = maxBytes;
    }

    private static long bytes(Bytes key, Holders holders) {
        long ofHolders = holders instanceof Holders.Sharers sharers
                ? SHARERS_BYTES + (long) HeapSize.OBJECT * sharers.nodes().size()
                : 0;
        return HeapSize.ENTRY + HeapSize.of(key) + HeapSize.OBJECT + ofHolders;
    }

    /** Removes and returns the entry of a line whose transaction starts. */
    Holders take(Bytes key) {
        return inView(remove(key));
    }

    private Holders inView(Holders holders) {
        return view == null ? holders : holders.in(view);
    }

    private Holders remove(Bytes key) {
        Holders known = entries.remove(key);
        if (known == null) {
            return Holders.UNKNOWN;
        }
        bytes -= bytes(key, known);
        return known;
    }

    /** Returns the entry of a line between transactions. */
    Holders known(Bytes key) {
        Holders known = entries.get(key);
        return known == null ? Holders.UNKNOWN : inView(known);
    }

    /** Returns a copy of at most {@code limit} known keys, those with the oldest request first. */
    List<Bytes> keys(int limit) {
        List<Bytes> keys = new ArrayList<>(Math.min(limit, entries.size()));
        for (Bytes key : entries.keySet()) {
            if (keys.size() == limit) {
                break;
            }
            keys.add(key);
        }
        return keys;
    }

    /** Sets the possible holders of a line after its transaction. */
    void put(Bytes key, Holders holders) {
        if (maxEntries == 0 || holders instanceof Holders.Unknown) {
            return;
        }
        remove(key);
        entries.put(key, holders);
        bytes += bytes(key, holders);
        forgetBeyondLimits();
    }

    /** Notes that a node has written a line back. The entry keeps its age. */
    void writtenBack(Bytes key, NodeId from) {
        if (entries.get(key) instanceof Holders.Owner owner && owner.node().equals(from)) {
            entries.put(key, new Holders.Owner(from, true));
        }
    }

    private void forgetBeyondLimits() {
        while (entries.size() > maxEntries || bytes > maxBytes) {
            remove(entries.keySet().iterator().next());
        }
    }

    /** Returns the number of known lines. */
    int size() {
        return entries.size();
    }

    /**
     * Takes an installed view.
     *
     * @param isNext whether it directly follows one that was active here, and this node is a member of both
     */
    void viewInstalled(View view, boolean isNext) {
        this.view = view;
        if (!isNext) {
            entries.clear();
            bytes = 0;
        }
    }

    /** Takes an active view: drops the lines that have another home now. */
    void viewActive(Context context) {
        entries.entrySet().removeIf(entry -> {
            boolean hasMoved = !context.placement.home(entry.getKey()).equals(context.self);
            bytes -= hasMoved ? bytes(entry.getKey(), entry.getValue()) : 0;
            return hasMoved;
        });
    }

    /**
     * The possible holders of a line, as far as its home knows. Every real holder is among them, with at least its real
     * permission. Some may hold nothing any more, because clean copies leave without a message. Immutable.
     */
    sealed interface Holders {
        /**
         * The home knows nothing: any member may hold the line in any state (rule P12: unknown never means "no
         * holder").
         */
        Holders UNKNOWN = new Unknown();

        /** Returns the nodes to snoop before the line is granted, in order of their ids, without the requester. */
        default SortedSet<NodeId> toSnoop(View view, NodeId requester, boolean isWrite) {
            SortedSet<NodeId> asked = new TreeSet<>();
            switch (this) {
                case Owner owner -> asked.add(owner.node());
                case Sharers sharers -> {
                    if (isWrite) {
                        asked.addAll(sharers.nodes());
                    }
                }
                case Unknown _ -> view.members().forEach(member -> asked.add(member.id()));
            }
            asked.remove(requester);
            return asked;
        }

        /**
         * Whether the node certainly holds no more than a shared copy, so that it need not be snooped before others get
         * shared copies.
         */
        default boolean isNoOwner(NodeId node) {
            return this instanceof Sharers
                    || this instanceof Owner owner && !owner.node().equals(node);
        }

        /** Whether the node is known to be a sharer, unless its copy was evicted. */
        default boolean isSharer(NodeId node) {
            return this instanceof Sharers sharers && sharers.nodes().contains(node);
        }

        /**
         * Returns the possible holders in a new view. Nodes that aren't members have lost their copies with their
         * lease.
         */
        default Holders in(View view) {
            return switch (this) {
                case Owner owner -> view.member(owner.node()).isPresent() ? this : new Sharers(Set.of());
                case Sharers sharers
                when !sharers.areAllIn(view) -> {
                    SortedSet<NodeId> left = new TreeSet<>();
                    for (Member member : view.members()) {
                        if (sharers.nodes().contains(member.id())) {
                            left.add(member.id());
                        }
                    }
                    yield new Sharers(left);
                }
                case Unknown _, Sharers _ -> this;
            };
        }

        /** Any node may hold the line in any state. */
        record Unknown() implements Holders {}

        /**
         * One node may hold it, as E or M; no other node has a copy.
         *
         * @param hasWrittenBack whether it is probably clean again; only a hint, since the owner may have written since
         */
        record Owner(NodeId node, boolean hasWrittenBack) implements Holders {
            Owner(NodeId node) {
                this(node, false);
            }
        }

        /** These nodes may hold it as S, and main memory has its value; no node has it as E or M. */
        record Sharers(Set<NodeId> nodes) implements Holders {
            /** Takes an immutable copy, in order of the ids. */
            public Sharers {
                nodes = Collections.unmodifiableSortedSet(new TreeSet<>(nodes));
            }

            boolean areAllIn(View view) {
                return nodes.stream().allMatch(node -> view.member(node).isPresent());
            }
        }
    }
}
