package io.sinkron.machine.lock;

import io.sinkron.NodeId;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockLimits;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockStatus;
import io.sinkron.machine.lock.LockCommand.Remember;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The state of {@link NaiveLockTable}: lists that are searched for each lookup. */
class NaiveLockState {
    static final class Session {
        long ttlMillis;
        String label;
        NodeId node;
        final List<Kept> kept = new ArrayList<>();
    }

    record Kept(boolean release, Remember name, LockAnswer answer) {}

    static final class Hold {
        LockOwner owner;
        String lock;
        LockMode mode;
        long token;
        long order;
        int depth = 1;
        final List<Grant> grants = new ArrayList<>();
    }

    static final class Grant {
        /** Identifies the grants of one request for several locks. */
        Request request;

        String key;
        long tokenBefore;
        final List<CommandId> ids = new ArrayList<>();
    }

    /** An acquire of one lock, or of several. */
    static final class Request {
        LockOwner owner;
        String label;
        Remember remember;
        DeadlockPolicy onDeadlock;
        LockCommand.Terms terms;
        boolean isForAll;
        long arrival;
        final Map<String, LockMode> locks = new LinkedHashMap<>();
        final Map<CommandId, Long> since = new LinkedHashMap<>();

        static Request of(LockCommand command) {
            Request request = new Request();
            if (command instanceof LockCommand.Acquire c) {
                request.owner = c.owner();
                request.label = c.label();
                request.remember = c.remember().orElse(null);
                request.onDeadlock = c.onDeadlock();
                request.terms = c.terms();
                request.locks.put(c.lock(), c.mode());
            } else {
                LockCommand.AcquireAll c = (LockCommand.AcquireAll) command;
                request.owner = c.owner();
                request.label = c.label();
                request.remember = c.remember().orElse(null);
                request.onDeadlock = c.onDeadlock();
                request.terms = LockCommand.Terms.USUAL;
                request.isForAll = true;
                c.locks().forEach(wanted -> request.locks.put(wanted.lock(), wanted.mode()));
            }
            return request;
        }
    }

    static final class Place {
        LockOwner owner;
        String lock;
        long order;
        boolean upgrade;
        final List<Request> requests = new ArrayList<>();

        LockMode mode() {
            return requests.get(0).locks.get(lock);
        }
    }

    final LockLimits limits;
    final TreeMap<String, Session> sessions = new TreeMap<>();
    /** In order of their grants. */
    final List<Hold> holds = new ArrayList<>();
    /** Upgrades first. */
    final TreeMap<String, List<Place>> lines = new TreeMap<>();

    /** The end of each lock's minimum hold time. */
    final Map<String, Long> keptUntil = new TreeMap<>();

    /**
     * Locks that may have become available. The order in which their queues advance determines the order of holders.
     */
    final ArrayDeque<String> freed = new ArrayDeque<>();

    long stamp;

    NaiveLockState(LockLimits limits) {
        this.limits = limits;
    }

    /** Returns the places of an owner, in order of its arrival. */
    List<Place> places(LockOwner owner) {
        return lines.values().stream()
                .flatMap(List::stream)
                .filter(place -> place.owner.equals(owner))
                .sorted(Comparator.comparingLong(place -> place.order))
                .toList();
    }

    /** Returns the owners that hold or wait, in order of their oldest hold or place. */
    List<LockOwner> owners() {
        Map<Long, LockOwner> byOrder = new TreeMap<>();
        holds.forEach(hold -> byOrder.put(hold.order, hold.owner));
        lines.values().forEach(line -> line.forEach(place -> byOrder.put(place.order, place.owner)));
        return byOrder.values().stream().distinct().toList();
    }

    LockAnswer.LockView view(String lock) {
        List<LockStatus.Waiter> waiters = new ArrayList<>();
        for (Place place : lines.getOrDefault(lock, List.of())) {
            long since = place.requests.get(0).since.values().iterator().next();
            waiters.add(new LockStatus.Waiter(
                    place.owner, place.mode(), waiters.size() + 1, stamp - since, place.requests.get(0).label));
        }
        return new LockAnswer.LockView(lock, named(holders(lock), Integer.MAX_VALUE), waiters, keptMillis(lock));
    }

    long keptMillis(String lock) {
        return holders(lock).isEmpty() ? Math.max(0, keptUntil.getOrDefault(lock, 0L) - stamp) : 0;
    }

    NaiveGraph graph() {
        NaiveGraph graph = new NaiveGraph();
        lines.forEach((lock, line) -> graph.add(
                lock,
                holders(lock).stream()
                        .map(hold -> new NaiveGraph.H(hold.owner, hold.mode))
                        .toList(),
                line.stream()
                        .map(place -> new NaiveGraph.W(place.owner, place.mode(), place.upgrade))
                        .toList()));
        return graph;
    }

    List<String> lockNames() {
        TreeMap<String, Boolean> names = new TreeMap<>();
        lines.keySet().forEach(name -> names.put(name, true));
        holds.forEach(hold -> names.put(hold.lock, true));
        keptUntil.keySet().stream().filter(name -> keptMillis(name) > 0).forEach(name -> names.put(name, true));
        return new ArrayList<>(names.keySet());
    }

    Hold hold(LockOwner owner, String lock) {
        return holders(lock).stream()
                .filter(hold -> hold.owner.equals(owner))
                .findFirst()
                .orElse(null);
    }

    List<CommandId> waitingIds() {
        List<CommandId> ids = new ArrayList<>();
        everyRequest().forEach(request -> ids.addAll(request.since.keySet()));
        return ids;
    }

    int waitingCommands() {
        return waitingIds().size();
    }

    LockAnswer.LockTimeout timeout(String lock, long waitedMillis) {
        return new LockAnswer.LockTimeout(
                lock, named(holders(lock), limits.holdersNamed()), waitedMillis, keptMillis(lock));
    }

    static List<LockStatus.Holder> named(List<Hold> holders, int most) {
        return holders.stream()
                .limit(most)
                .map(hold -> new LockStatus.Holder(hold.owner, hold.mode, hold.token, hold.depth))
                .toList();
    }

    List<Hold> holders(String lock) {
        return holds.stream().filter(hold -> hold.lock.equals(lock)).toList();
    }

    Place place(LockOwner owner, String lock) {
        return lines.getOrDefault(lock, List.of()).stream()
                .filter(place -> place.owner.equals(owner))
                .findFirst()
                .orElse(null);
    }

    List<Request> everyRequest() {
        Set<Request> all = new LinkedHashSet<>();
        lines.values().forEach(line -> line.forEach(place -> all.addAll(place.requests)));
        return all.stream()
                .sorted(Comparator.comparingLong(request -> request.arrival))
                .toList();
    }

    int requestsFor(String lock) {
        return (int) everyRequest().stream()
                .filter(request -> request.locks.containsKey(lock))
                .count();
    }

    Request waiting(CommandId id) {
        return everyRequest().stream()
                .filter(request -> request.since.containsKey(id))
                .findFirst()
                .orElse(null);
    }

    static Kept kept(Session session, boolean release, String key) {
        return session.kept.stream()
                .filter(kept -> kept.release() == release && kept.name().key().equals(key))
                .findFirst()
                .orElse(null);
    }

    void oneLevelLess(Hold hold) {
        hold.depth--;
        freed.add(hold.lock);
        if (hold.depth == 0) {
            endHold(hold);
        } else {
            while (hold.grants.size() > hold.depth + 8) {
                hold.grants.remove(0);
            }
        }
    }

    void endHold(Hold hold) {
        freed.add(hold.lock);
        holds.remove(hold);
        Place place = place(hold.owner, hold.lock);
        if (place != null && place.upgrade) {
            List<Place> line = lines.get(hold.lock);
            line.remove(place);
            place.upgrade = false;
            line.add((int) line.stream().filter(each -> each.upgrade).count(), place);
        }
    }
}
