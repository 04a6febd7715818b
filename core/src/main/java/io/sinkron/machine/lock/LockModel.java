package io.sinkron.machine.lock;

import io.sinkron.NodeId;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.image.IdempotencyMemory;
import io.sinkron.machine.image.ImageList.ImageElement;
import io.sinkron.machine.lock.LockCommand.Remember;
import io.sinkron.machine.lock.LockRecord.HoldImage;
import io.sinkron.machine.lock.LockRecord.LevelImage;
import io.sinkron.machine.lock.LockRecord.LockImage;
import io.sinkron.machine.lock.LockRecord.RememberedImage;
import io.sinkron.machine.lock.LockRecord.TicketImage;
import io.sinkron.machine.lock.LockRecord.WaitImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The linked records of the lock table, with only their links; other classes have the rules.
 *
 * <pre>
 *   Session ── Owner ──┬── Hold ── Lock              an owner's holds in order of their grants, a lock's likewise
 *                      └── Request ── Wait ── Lock   a request waits for one lock, or for several at once
 * </pre>
 *
 * The lists are intrusive, so that removing a hold or a wait takes constant time even among a hundred thousand. A lock
 * that is held once, without waiters, consists of its name, a {@link Lock}, a {@link Hold} and perhaps an
 * {@link Owner}; everything else is created when it is needed. The records are in one file because they refer to each
 * other. Not thread-safe.
 */
final class LockModel {
    /** From this many holders on, a lock finds an owner's hold with a map instead of a scan. */
    private static final int HOLDERS_SCANNED = 8;

    private LockModel() {}

    /** An open session. */
    static final class Session extends ImageElement<Session> {
        final String id;
        final String label;
        final long ttlMillis;
        final NodeId node;
        /** The owners that hold or wait, by name. */
        final HashMap<String, Owner> owners = new LinkedHashMap<>(4);
        /** Null until a key is used. */
        IdempotencyMemory<String, RememberedImage> memory;
        /** Waiting acquires by their idempotency key; null until one waits. Never iterated. */
        HashMap<String, Request> keyedRequests;

        Session(String id, String label, long ttlMillis, NodeId node) {
            this.id = id;
            this.label = label;
            this.ttlMillis = ttlMillis;
            this.node = node;
        }

        /** Returns the owners that hold or wait, in order of their oldest hold or place. */
        List<Owner> ownersInOrder() {
            List<Owner> all = new ArrayList<>(owners.values());
            // The order of their creation is nearly this one, so the sort takes about linear time.
            all.sort(Comparator.comparingLong(Owner::oldest));
            return all;
        }
    }

    /** An owner that holds or waits; dropped as soon as it does neither. */
    static final class Owner {
        final String name;
        final Session session;
        Hold firstHold;
        Hold lastHold;
        int holds;
        /** Its place if it has exactly one, as most owners that wait. */
        Wait onlyPlace;
        /** Its places by the lock's name, in order of arrival; null unless it has several. */
        private LinkedHashMap<String, Wait> places;
        /** Its position among the owners that {@link WaitForGraph} has reached, if it is among them. */
        int reachedAt;

        Owner(String name, Session session) {
            this.name = name;
            this.session = session;
        }

        LockOwner id() {
            return new LockOwner(session.id, name);
        }

        boolean isIdle() {
            return holds == 0 && placeCount() == 0;
        }

        /** Returns the rank of its oldest hold or place. */
        private long oldest() {
            long hold = firstHold == null ? Long.MAX_VALUE : firstHold.order;
            return placeCount() == 0 ? hold : Math.min(hold, places().iterator().next().order);
        }

        int placeCount() {
            if (places != null) {
                return places.size();
            }
            return onlyPlace == null ? 0 : 1;
        }

        /** Returns its place in this lock's queue, or null. */
        Wait place(Lock lock) {
            if (places != null) {
                return places.get(lock.name);
            }
            return onlyPlace != null && onlyPlace.lock.name.equals(lock.name) ? onlyPlace : null;
        }

        Collection<Wait> places() {
            if (places != null) {
                return places.values();
            }
            return onlyPlace == null ? List.of() : List.of(onlyPlace);
        }

        /** Sets the owner's place in a lock. A replaced place keeps its rank. */
        void setPlace(Wait wait) {
            if (places == null && (onlyPlace == null || place(wait.lock) != null)) {
                onlyPlace = wait;
                return;
            }
            if (places == null) {
                places = new LinkedHashMap<>(4);
                places.put(onlyPlace.lock.name, onlyPlace);
                onlyPlace = null;
            }
            places.put(wait.lock.name, wait);
        }

        /** Removes one of its places. */
        void removePlace(Wait wait) {
            onlyPlace = null;
            if (places != null) {
                places.remove(wait.lock.name);
                if (places.size() == 1) {
                    onlyPlace = places.values().iterator().next();
                    places = null;
                }
            }
        }
    }

    /** A lock that is held, waited for, or still within its minimum hold time. */
    static final class Lock extends ImageElement<Lock> {
        final String name;
        Hold firstHold;
        Hold lastHold;
        int holders;
        /** Null while there are few holders. Never iterated. */
        private HashMap<Owner, Hold> holdsByOwner;
        /** Null while no request waits and no minimum hold time applies. */
        Queue queue;

        Lock(String name) {
            this.name = name;
        }

        boolean hasPlaces() {
            return queue != null && (queue.waiting.first != null || queue.upgrades.first != null);
        }

        /** Returns the number of waiting requests. */
        int waits() {
            return queue == null ? 0 : queue.waits;
        }

        /** Returns the queue; creates it if there is none. */
        Queue makeQueue() {
            if (queue == null) {
                queue = new Queue();
            }
            return queue;
        }

        /** Whether the lock has no holder but is still within its minimum hold time. */
        boolean isKept(long stampMillis) {
            return queue != null && holders == 0 && queue.keptUntilMillis > stampMillis;
        }

        /** Returns the rest of the minimum hold time. */
        long keptMillis(long stampMillis) {
            return isKept(stampMillis) ? queue.keptUntilMillis - stampMillis : 0;
        }

        /** Whether the present holders allow another owner in this mode. */
        boolean admits(LockMode mode, int permits) {
            // planted: lock-05
            return holders == 0 || mode.isCompatibleWith(firstHold.mode) && (permits == 0 || holders < permits);
        }

        /** Returns the owner's hold, or null. */
        Hold holdOf(Owner owner) {
            if (holdsByOwner != null) {
                return holdsByOwner.get(owner);
            }
            for (Hold hold = firstHold; hold != null; hold = hold.nextInLock) {
                if (hold.owner == owner) {
                    return hold;
                }
            }
            return null;
        }

        WaitList listOf(Wait place) {
            return place.isCovered ? queue.covered : place.isUpgrade ? queue.upgrades : queue.waiting;
        }

        private void addHold(Hold hold) {
            hold.prevInLock = lastHold;
            if (lastHold == null) {
                firstHold = hold;
            } else {
                lastHold.nextInLock = hold;
            }
            lastHold = hold;
            holders++;
            if (holdsByOwner != null) {
                holdsByOwner.put(hold.owner, hold);
            } else if (holders > HOLDERS_SCANNED) {
                holdsByOwner = new HashMap<>();
                for (Hold each = firstHold; each != null; each = each.nextInLock) {
                    holdsByOwner.put(each.owner, each);
                }
            }
        }

        private void removeHold(Hold hold) {
            if (hold.prevInLock == null) {
                firstHold = hold.nextInLock;
            } else {
                hold.prevInLock.nextInLock = hold.nextInLock;
            }
            if (hold.nextInLock == null) {
                lastHold = hold.prevInLock;
            } else {
                hold.nextInLock.prevInLock = hold.prevInLock;
            }
            holders--;
            if (holdsByOwner != null) {
                holdsByOwner.remove(hold.owner);
                if (holders == 0) {
                    holdsByOwner = null;
                }
            }
        }

        LockImage image() {
            List<HoldImage> images = new ArrayList<>(holders);
            for (Hold hold = firstHold; hold != null; hold = hold.nextInLock) {
                images.add(new HoldImage(
                        hold.owner.id(),
                        hold.mode,
                        hold.token,
                        hold.depth,
                        hold.order,
                        hold.levelImages(),
                        hold.label));
            }
            return queue == null
                    ? new LockImage(name, images, List.of(), List.of(), List.of(), 0)
                    : new LockImage(
                            name,
                            images,
                            queue.upgrades.images(),
                            queue.waiting.images(),
                            queue.covered.images(),
                            queue.keptUntilMillis);
        }
    }

    /** The waiting requests of a lock and its minimum hold time. */
    static final class Queue {
        /** Shared holders that ask for exclusive; they come before all others. */
        final WaitList upgrades = new WaitList();
        /** All other requests, in order of arrival. */
        final WaitList waiting = new WaitList();
        /**
         * Parts of requests for several locks whose owners hold this lock already. They wait for the other locks and
         * need no place here.
         */
        final WaitList covered = new WaitList();
        /** The number of waits in all three lists, including those that follow a place. */
        int waits;
        /** The end of the minimum hold time, in cluster time; 0 for none. */
        long keptUntilMillis;
        /** Used by {@link WaitForGraph}: the last search that has visited all holders. */
        long searched;
    }

    /** An owner's hold on a lock. */
    static final class Hold {
        final Owner owner;
        final Lock lock;
        LockMode mode;
        long token;
        int depth;
        /** Its rank among all holds by the time of the grant. */
        final long order;
        /** The label of the request that began it; empty if that had none, or was granted below feature level 3. */
        final String label;
        /** The command of the only grant, if {@link #levels} is null. */
        CommandId grant;
        /** The grants of this hold; null for a single one without a key. */
        Levels levels;

        Hold prevInLock;
        Hold nextInLock;
        Hold prevOfOwner;
        Hold nextOfOwner;

        Hold(Owner owner, Lock lock, LockMode mode, long token, long order, String label) {
            this.owner = owner;
            this.lock = lock;
            this.mode = mode;
            this.token = token;
            this.label = label;
            this.order = order;
        }

        /** Appends the hold to the owner's list and to the lock's. */
        void link() {
            lock.addHold(this);
            prevOfOwner = owner.lastHold;
            if (owner.lastHold == null) {
                owner.firstHold = this;
            } else {
                owner.lastHold.nextOfOwner = this;
            }
            owner.lastHold = this;
            owner.holds++;
        }

        void unlink() {
            lock.removeHold(this);
            if (prevOfOwner == null) {
                owner.firstHold = nextOfOwner;
            } else {
                prevOfOwner.nextOfOwner = nextOfOwner;
            }
            if (nextOfOwner == null) {
                owner.lastHold = prevOfOwner;
            } else {
                nextOfOwner.prevOfOwner = prevOfOwner;
            }
            owner.holds--;
        }

        /** Returns the commands whose grants make up this hold. */
        List<CommandId> grants() {
            if (levels == null) {
                return List.of(grant);
            }
            List<CommandId> all = new ArrayList<>(levels.count);
            for (Level level = levels.first; level != null; level = level.next) {
                all.addAll(level.ids);
            }
            return all;
        }

        private List<LevelImage> levelImages() {
            if (levels == null) {
                return List.of(new LevelImage(Optional.empty(), 0, List.of(grant)));
            }
            List<LevelImage> images = new ArrayList<>(levels.count);
            for (Level level = levels.first; level != null; level = level.next) {
                images.add(new LevelImage(
                        Optional.ofNullable(level.key),
                        level.isReader ? LevelImage.READER : level.tokenBefore,
                        List.copyOf(level.ids)));
            }
            return images;
        }
    }

    /** The grants of a hold, oldest first; a few more than its depth are kept. */
    static final class Levels {
        Level first;
        Level last;
        int count;

        void add(Level level) {
            if (last == null) {
                first = level;
            } else {
                last.next = level;
            }
            last = level;
            count++;
        }

        void remove(Level gone) {
            Level before = null;
            Level each = first;
            while (each != gone) {
                before = each;
                each = each.next;
            }
            if (before == null) {
                first = gone.next;
            } else {
                before.next = gone.next;
            }
            if (last == gone) {
                last = before;
            }
            count--;
        }
    }

    /** One grant and the commands that it answered; several if one idempotency key was used repeatedly. */
    static final class Level {
        /** Null once the grant is given back. */
        Hold hold;
        /** The idempotency key, or null. No two levels of a hold have the same one. */
        String key;
        /** For an upgrade, the token of the shared hold before it; 0 for other grants. */
        long tokenBefore;
        /** Whether it asks only for a shared hold. Known from feature level 4 on, once the hold has been exclusive. */
        boolean isReader;

        Collection<CommandId> ids = List.of();
        Level next;
        /**
         * All levels that were granted to one request for several locks, including this one; null for a request for one
         * lock.
         */
        List<Level> together;

        Level(Hold hold, String key, long tokenBefore) {
            this.hold = hold;
            this.key = key;
            this.tokenBefore = tokenBefore;
        }

        boolean isUpgrade() {
            return tokenBefore != 0;
        }
    }

    /** A waiting acquire, for one lock or for several that are granted in one step. */
    static final class Request {
        final Owner owner;
        final String label;
        final DeadlockPolicy onDeadlock;
        /** Or null. */
        final Remember remember;

        final LockCommand.Terms terms;
        /** Whether it is answered as a request for several locks, even if it names only one. */
        final boolean isForAll;
        /** One part for each lock, in the requested order. */
        final List<Wait> parts = new ArrayList<>(1);
        /** The commands to answer; several if one idempotency key was used repeatedly. */
        Collection<Ticket> tickets = List.of();

        Request(
                Owner owner,
                String label,
                DeadlockPolicy onDeadlock,
                Remember remember,
                LockCommand.Terms terms,
                boolean isForAll) {
            this.owner = owner;
            this.label = label;
            this.onDeadlock = onDeadlock;
            this.remember = remember;
            this.terms = terms;
            this.isForAll = isForAll;
        }
    }

    /**
     * A request at one lock. It has a place in the lock's queue, or follows the place that its owner already has there.
     */
    static final class Wait {
        final Request request;
        final Owner owner;
        final Lock lock;
        final LockMode mode;
        /** Its rank among all places by the time of arrival. */
        long order;
        /** Whether this is an upgrade: its owner holds the lock shared. */
        boolean isUpgrade;
        /** Whether its owner holds the lock already, so that the request waits only for other locks. */
        boolean isCovered;
        /** The owner's further requests for this lock; null until there is one. */
        WaitList followers;

        Wait prev;
        Wait next;
        /** Used by {@link WaitForGraph}: the last search that visited this wait. */
        long searched;
        /** Used by {@code LockReader}: its position in the queue, from 1. */
        int position;

        Wait(Request request, Lock lock, LockMode mode) {
            this.request = request;
            this.owner = request.owner;
            this.lock = lock;
            this.mode = mode;
        }

        void addFollower(Wait wait) {
            if (followers == null) {
                followers = new WaitList();
            }
            followers.addLast(wait);
        }

        Wait firstFollower() {
            return followers == null ? null : followers.first;
        }

        private WaitImage image() {
            List<TicketImage> tickets = new ArrayList<>(request.tickets.size());
            for (Ticket ticket : request.tickets) {
                tickets.add(new TicketImage(ticket.id(), ticket.sinceMillis()));
            }
            return new WaitImage(
                    owner.id(),
                    mode,
                    request.label,
                    request.onDeadlock,
                    Optional.ofNullable(request.remember),
                    request.terms,
                    request.isForAll ? request.parts.indexOf(this) + 1 : 0,
                    order,
                    tickets,
                    followers == null ? List.of() : followers.images());
        }
    }

    /**
     * A command that waits for its answer, and since when in cluster time. A command waits only once, so tickets are
     * equal if their ids are.
     */
    record Ticket(CommandId id, long sinceMillis, Request request) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Ticket that && id.equals(that.id);
        }

        @Override
        public int hashCode() {
            return id.hashCode();
        }
    }

    /** A list of waits with constant-time removal. A wait is in one list at a time. */
    static final class WaitList {
        Wait first;
        Wait last;

        void addLast(Wait wait) {
            wait.prev = last;
            wait.next = null;
            if (last == null) {
                first = wait;
            } else {
                last.next = wait;
            }
            last = wait;
        }

        void addFirst(Wait wait) {
            wait.prev = null;
            wait.next = first;
            if (first == null) {
                last = wait;
            } else {
                first.prev = wait;
            }
            first = wait;
        }

        void remove(Wait wait) {
            if (wait.prev == null) {
                first = wait.next;
            } else {
                wait.prev.next = wait.next;
            }
            if (wait.next == null) {
                last = wait.prev;
            } else {
                wait.next.prev = wait.prev;
            }
            wait.prev = null;
            wait.next = null;
        }

        /** Replaces a wait by another one at the same position. */
        void replace(Wait gone, Wait heir) {
            heir.prev = gone.prev;
            heir.next = gone.next;
            if (gone.prev == null) {
                first = heir;
            } else {
                gone.prev.next = heir;
            }
            if (gone.next == null) {
                last = heir;
            } else {
                gone.next.prev = heir;
            }
            gone.prev = null;
            gone.next = null;
        }

        private List<WaitImage> images() {
            List<WaitImage> images = new ArrayList<>();
            for (Wait wait = first; wait != null; wait = wait.next) {
                images.add(wait.image());
            }
            return images;
        }
    }

    /**
     * Adds an element to a set that usually has one element. One element costs a single small object; more are in a
     * hash set, so that many repetitions of a request don't make a step linear. The caller must use the result in place
     * of the argument.
     */
    static <T> Collection<T> plus(Collection<T> some, T more) {
        if (some.isEmpty()) {
            return List.of(more);
        }
        Collection<T> many = some instanceof Set ? some : new LinkedHashSet<>(some);
        many.add(more);
        return many;
    }

    /** Removes an element from such a set. */
    static <T> Collection<T> minus(Collection<T> some, T gone) {
        if (some instanceof Set) {
            some.remove(gone);
            return some;
        }
        return some.contains(gone) ? List.of() : some;
    }
}
