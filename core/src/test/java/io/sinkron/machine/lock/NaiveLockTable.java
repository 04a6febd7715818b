package io.sinkron.machine.lock;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockLimits;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.lock.LockCommand.Remember;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * A simple model of the lock table, which computes the whole graph for each request. The tests compare the real table
 * with it.
 */
final class NaiveLockTable extends NaiveLockState {
    /** The times of the kept refused cycles. */
    final List<Long> refusedAt = new ArrayList<>();
    /** The answers of the last command. */
    final Map<CommandId, Answer> answers = new LinkedHashMap<>();
    /** The graph that the last command's refused acquire would have created. */
    final Map<CommandId, NaiveGraph> refusals = new LinkedHashMap<>();

    private long lastOrder;
    private long index;
    private long fullAt;

    NaiveLockTable(LockLimits limits) {
        super(limits);
    }

    void apply(CommandId id, LockCommand command, long atIndex, long term, long atMillis) {
        begin(atIndex, atMillis);
        if (command instanceof LockCommand.OpenSession c) {
            answers.put(id, open(c));
        } else if (command instanceof LockCommand.CloseSession c) {
            answers.put(id, new LockAnswer.Done());
            end(c.session());
        } else if (command instanceof LockCommand.ExpireSession c) {
            answers.put(id, new LockAnswer.Done());
            if (c.term() == term) {
                end(c.session());
            }
        } else if (command instanceof LockCommand.Acquire c) {
            acquire(id, Request.of(c), c.waitMillis());
        } else if (command instanceof LockCommand.AcquireAll c) {
            acquire(id, Request.of(c), c.waitMillis());
        } else if (command instanceof LockCommand.CloseGrant c) {
            answers.put(id, new LockAnswer.Done());
            giveBack(c.acquire(), false);
        } else if (command instanceof LockCommand.PassTime) {
            answers.put(id, new LockAnswer.Done());
        } else if (command instanceof LockCommand.Release c) {
            giveBackPart(id, c.owner(), c.lock(), c.token(), c.remember().orElse(null), false);
        } else if (command instanceof LockCommand.Downgrade c) {
            giveBackPart(id, c.owner(), c.lock(), c.token(), c.remember().orElse(null), true);
        } else if (command instanceof LockCommand.CancelWait c) {
            cancel(id, c);
        } else if (command instanceof LockCommand.ForceRelease c) {
            force(id, c.lock());
        } else if (command instanceof LockCommand.RevokeHold c) {
            revoke(id, c);
        }
        advance();
    }

    /** See {@link LockTable#fullAt}. */
    void fullAt(long budgetBytes) {
        fullAt = budgetBytes;
    }

    void endWaitsOf(NodeId origin, long belowIncarnation, long atIndex, long atMillis) {
        begin(atIndex, atMillis);
        List<CommandId> gone = new ArrayList<>();
        everyRequest().forEach(request -> gone.addAll(request.since.keySet()));
        gone.removeIf(id -> !id.origin().equals(origin) || id.incarnation() >= belowIncarnation);
        gone.sort((a, b) -> a.incarnation() != b.incarnation()
                ? Long.compare(a.incarnation(), b.incarnation())
                : Long.compare(a.sequence(), b.sequence()));
        for (CommandId id : gone) {
            Request request = waiting(id);
            if (request != null) {
                leave(id, request, new LockAnswer.WaitCancelled(first(request)));
            }
        }
        advance();
    }

    private static String first(Request request) {
        return request.locks.keySet().iterator().next();
    }

    private void begin(long atIndex, long atMillis) {
        index = atIndex;
        stamp = atMillis;
        answers.clear();
        refusals.clear();
        keptUntil.entrySet().stream()
                .filter(kept ->
                        kept.getValue() <= stamp && holders(kept.getKey()).isEmpty())
                .sorted(Map.Entry.comparingByValue())
                .forEach(kept -> freed.add(kept.getKey()));
        keptUntil.values().removeIf(until -> until <= stamp);
    }

    private Answer open(LockCommand.OpenSession c) {
        if (!sessions.containsKey(c.session())) {
            if (sessions.size() >= limits.maxSessions()) {
                return new LockAnswer.TooMany("maxSessions", limits.maxSessions());
            }
            if (fullAt > 0) {
                return new Refusal.StateFull(fullAt);
            }
            if (c.ttlMillis() < 1) {
                return new Refusal.BadRequest(
                        "ttl_ms", "a session needs an id and a ttl of at least 1 ms, not " + c.ttlMillis());
            }
            Session session = new Session();
            session.ttlMillis = c.ttlMillis();
            session.label = c.label();
            session.node = c.node();
            sessions.put(c.session(), session);
        }
        return new LockAnswer.SessionOpened(c.session(), sessions.get(c.session()).ttlMillis);
    }

    private void end(String session) {
        if (sessions.remove(session) == null) {
            return;
        }
        for (LockOwner owner : owners()) {
            if (owner.session().equals(session)) {
                Set<Request> requests = new LinkedHashSet<>();
                for (Place place : places(owner)) {
                    requests.addAll(place.requests);
                    lines.get(place.lock).remove(place);
                }
                for (Request request : requests) {
                    freed.addAll(request.locks.keySet());
                    answerAll(request, new LockAnswer.SessionExpired(session));
                }
                List<Hold> ended =
                        holds.stream().filter(hold -> hold.owner.equals(owner)).toList();
                ended.forEach(hold -> freed.add(hold.lock));
                holds.removeAll(ended);
            }
        }
        lines.values().removeIf(List::isEmpty);
    }

    private void acquire(CommandId id, Request request, long waitMillis) {
        advance();
        request.arrival = index;
        Session session = sessions.get(request.owner.session());
        if (session == null) {
            answers.put(id, new LockAnswer.SessionExpired(request.owner.session()));
        } else if (request.remember == null || !isRepetition(id, request, waitMillis, session)) {
            acquireAnew(id, request, waitMillis);
        }
    }

    private boolean isRepetition(CommandId id, Request again, long waitMillis, Session session) {
        Remember name = again.remember;
        Kept kept = kept(session, false, name.key());
        if (kept != null) {
            boolean same = kept.name().fingerprint() == name.fingerprint();
            answers.put(id, same ? kept.answer() : new LockAnswer.IdempotencyMismatch(name.key()));
            if (same) {
                locksOf(kept.answer()).forEach(granted -> join(id, granted, name.key()));
            }
            return true;
        }
        for (Request request : everyRequest()) {
            Remember other = request.remember;
            if (other != null
                    && other.key().equals(name.key())
                    && request.owner.session().equals(again.owner.session())) {
                if (other.fingerprint() != name.fingerprint()) {
                    answers.put(id, new LockAnswer.IdempotencyMismatch(name.key()));
                } else if (waitMillis == 0) {
                    answers.put(id, timeout(busy(request), 0));
                } else if (waitingCommands() >= limits.maxWaits()) {
                    answers.put(id, new LockAnswer.TooMany("maxWaits", limits.maxWaits()));
                } else {
                    request.since.put(id, stamp);
                }
                return true;
            }
        }
        return false;
    }

    private static List<LockAnswer.Granted> locksOf(LockAnswer answer) {
        return answer instanceof LockAnswer.GrantedAll all ? all.locks() : List.of((LockAnswer.Granted) answer);
    }

    private void join(CommandId id, LockAnswer.Granted granted, String key) {
        Hold hold = hold(granted.owner(), granted.lock());
        if (hold != null) {
            hold.grants.stream()
                    .filter(grant -> key.equals(grant.key))
                    .findFirst()
                    .ifPresent(grant -> grant.ids.add(id));
        }
    }

    private void acquireAnew(CommandId id, Request request, long waitMillis) {
        LockOwner owner = request.owner;
        if (request.terms.upgradeOf() != 0) {
            String lock = first(request);
            Hold hold = hold(owner, lock);
            if (hold == null || hold.token != request.terms.upgradeOf()) {
                answers.put(id, new LockAnswer.NotHolder(lock, owner, request.terms.upgradeOf()));
                return;
            } else if (hold.mode == LockMode.EXCLUSIVE) {
                answers.put(id, new LockAnswer.Granted(owner, lock, hold.mode, hold.token, hold.depth));
                return;
            }
        }
        request.since.put(id, stamp);
        int newLocks = 0;
        String busy = null;
        for (String lock : request.locks.keySet()) {
            boolean known = lockNames().contains(lock);
            Answer refusal = beyondLimits(request, lock, known, newLocks);
            if (refusal != null) {
                answers.put(id, refusal);
                return;
            }
            newLocks += known ? 0 : 1;
            busy = busy == null && !isFreeFor(request, lock) ? lock : busy;
        }
        if (request.isForAll && (busy == null || waitMillis != 0)) {
            freed.addAll(request.locks.keySet());
        }
        if (busy == null) {
            grant(request);
        } else if (waitMillis == 0) {
            answers.put(id, timeout(busy, 0));
        } else {
            queue(id, request);
        }
    }

    private Answer beyondLimits(Request request, String lock, boolean known, int newLocks) {
        Hold hold = hold(request.owner, lock);
        if (!known && lockNames().size() + newLocks >= limits.maxLocks()) {
            return new LockAnswer.TooMany("maxLocks", limits.maxLocks());
        } else if (hold == null && holds.size() + newLocks >= limits.maxHolds()) {
            return new LockAnswer.TooMany("maxHolds", limits.maxHolds());
        } else if (hold != null && isCovered(request, lock) && hold.depth >= limits.maxDepth()) {
            return new LockAnswer.TooMany("maxDepth", limits.maxDepth());
        }
        return fullAt > 0 ? new Refusal.StateFull(fullAt) : null;
    }

    /** Whether the owner holds the lock in the mode that it asks for, or a stronger one. */
    private boolean isCovered(Request request, String lock) {
        Hold hold = hold(request.owner, lock);
        return hold != null && (hold.mode == LockMode.EXCLUSIVE || request.locks.get(lock) == LockMode.SHARED);
    }

    /** Whether a new request could have this lock at once. */
    private boolean isFreeFor(Request request, String lock) {
        return hold(request.owner, lock) != null
                ? isCovered(request, lock)
                        || holders(lock).size() == 1 && (places(request.owner).isEmpty() || !lines.containsKey(lock))
                : place(request.owner, lock) == null && isOpen(request, lock, lines.getOrDefault(lock, List.of()));
    }

    /**
     * Whether a request behind these places could be granted: no holder, no minimum hold time, and none of the places
     * prevents it.
     */
    private boolean isOpen(Request request, String lock, List<Place> ahead) {
        int permits = request.terms.permits();
        LockMode mode = request.locks.get(lock);
        return keptMillis(lock) == 0
                && holders(lock).stream().allMatch(hold -> hold.mode.isCompatibleWith(mode))
                && (permits == 0 || holders(lock).size() < permits)
                && ahead.stream()
                        .allMatch(place -> place.mode().isCompatibleWith(mode)
                                && place.requests.get(0).terms.permits() == 0);
    }

    /** Whether a waiting request could have this lock now. */
    private boolean isReady(Request request, String lock) {
        List<Place> line = lines.getOrDefault(lock, List.of());
        Place place = place(request.owner, lock);
        if (place == null || !place.requests.contains(request)) {
            return isCovered(request, lock);
        }
        if (place.requests.get(0) != request) {
            return false;
        }
        return place.upgrade
                ? holders(lock).size() == 1 && line.get(0) == place
                : isOpen(request, lock, line.subList(0, line.indexOf(place)));
    }

    private String busy(Request request) {
        return request.locks.keySet().stream()
                .filter(lock -> !isReady(request, lock))
                .findFirst()
                .orElse(first(request));
    }

    private void queue(CommandId id, Request request) {
        for (String lock : request.locks.keySet()) {
            if (request.isForAll && place(request.owner, lock) != null) {
                answers.put(
                        id,
                        new Refusal.BadRequest(
                                "owner",
                                "the owner '" + request.owner.name() + "' waits for the lock '" + lock
                                        + "' already; let that request end first, or name another owner"));
                return;
            }
        }
        if (request.locks.keySet().stream().anyMatch(lock -> requestsFor(lock) >= limits.maxWaitersPerLock())) {
            answers.put(id, new LockAnswer.TooMany("maxWaitersPerLock", limits.maxWaitersPerLock()));
        } else if (waitingCommands() >= limits.maxWaits()) {
            answers.put(id, new LockAnswer.TooMany("maxWaits", limits.maxWaits()));
        } else if (place(request.owner, first(request)) != null) {
            place(request.owner, first(request)).requests.add(request);
        } else {
            takePlaces(request);
        }
    }

    private void takePlaces(Request request) {
        List<Place> places = new ArrayList<>();
        for (String lock : request.locks.keySet()) {
            if (isCovered(request, lock)) {
                lastOrder++;
                continue;
            }
            Place place = new Place();
            place.owner = request.owner;
            place.lock = lock;
            place.order = ++lastOrder;
            place.upgrade = hold(request.owner, lock) != null;
            place.requests.add(request);
            places.add(place);
            List<Place> line = lines.computeIfAbsent(lock, name -> new ArrayList<>());
            int upgrades = (int) line.stream().filter(each -> each.upgrade).count();
            line.add(place.upgrade ? upgrades : line.size(), place);
        }
        NaiveGraph graph = graph();
        if (request.onDeadlock == DeadlockPolicy.REJECT
                && places.stream()
                        .anyMatch(place -> place.upgrade
                                ? graph.leads(place.owner, place.owner)
                                : graph.closesCycle(place.owner, place.lock))) {
            refuse(request, graph);
            places.forEach(place -> lines.get(place.lock).remove(place));
            lines.values().removeIf(List::isEmpty);
        } else {
            places.stream().filter(place -> place.upgrade).forEach(place -> freed.add(place.lock));
        }
    }

    private void refuse(Request request, NaiveGraph graph) {
        request.since.keySet().forEach(id -> refusals.put(id, graph));
        answerAll(request, new LockAnswer.Deadlock(first(request), List.of()));
        freed.addAll(request.locks.keySet());
        refusedAt.add(stamp);
        if (refusedAt.size() > limits.refusedCyclesKept()) {
            refusedAt.remove(0);
        }
    }

    private void answerAll(Request request, Answer answer) {
        request.since.keySet().forEach(id -> answers.put(id, answer));
    }

    private void grant(Request request) {
        for (String lock : request.locks.keySet()) {
            if (isCovered(request, lock) && hold(request.owner, lock).depth >= limits.maxDepth()) {
                answerAll(request, new LockAnswer.TooMany("maxDepth", limits.maxDepth()));
                return;
            }
        }
        List<LockAnswer.Granted> granted = new ArrayList<>();
        request.locks.forEach((lock, mode) -> granted.add(grant(request, lock, mode)));
        LockAnswer answer = request.isForAll ? new LockAnswer.GrantedAll(granted) : granted.get(0);
        if (request.remember != null) {
            keep(request.owner.session(), new Kept(false, request.remember, answer));
        }
        answerAll(request, answer);
    }

    private LockAnswer.Granted grant(Request request, String lock, LockMode mode) {
        Hold hold = hold(request.owner, lock);
        Grant grant = new Grant();
        grant.request = request;
        grant.key = request.remember == null ? null : request.remember.key();
        if (hold == null) {
            hold = new Hold();
            hold.owner = request.owner;
            hold.lock = lock;
            hold.mode = mode;
            hold.token = index;
            hold.order = ++lastOrder;
            holds.add(hold);
        } else if (isCovered(request, lock)) {
            hold.depth++;
        } else {
            grant.tokenBefore = hold.token;
            hold.mode = LockMode.EXCLUSIVE;
            hold.token = index;
        }
        if (request.terms.leastMillis() > 0) {
            keptUntil.merge(lock, stamp + request.terms.leastMillis(), Math::max);
        }
        hold.grants.stream()
                .filter(earlier -> Objects.equals(earlier.key, grant.key))
                .forEach(earlier -> earlier.key = null);
        hold.grants.add(grant);
        grant.ids.addAll(request.since.keySet());
        return new LockAnswer.Granted(hold.owner, hold.lock, hold.mode, hold.token, hold.depth);
    }

    private void keep(String session, Kept kept) {
        List<Kept> all = sessions.get(session).kept;
        if (all.size() >= limits.rememberedPerSession()) {
            all.remove(0);
        }
        all.add(kept);
    }

    private void advance() {
        while (!freed.isEmpty()) {
            String lock = freed.remove();
            cancelUncovered(lock);
            advance(lock);
        }
    }

    private void advance(String lock) {
        List<Place> led = new ArrayList<>();
        while (true) {
            Request next = lines.getOrDefault(lock, List.of()).stream()
                    .map(place -> place.requests.get(0))
                    .filter(this::isNext)
                    .findFirst()
                    .orElse(null);
            if (next != null) {
                for (String each : next.locks.keySet()) {
                    Place place = place(next.owner, each);
                    if (place != null && place.requests.get(0) == next) {
                        lines.get(each).remove(place);
                        place.requests.remove(0);
                        if (!place.requests.isEmpty()) {
                            led.add(place);
                        }
                    }
                    if (!each.equals(lock)) {
                        freed.add(each);
                    }
                }
                lines.values().removeIf(List::isEmpty);
                grant(next);
            } else if (!led.isEmpty()) {
                admitFollowers(led.remove(0));
            } else {
                break;
            }
        }
        lines.values().removeIf(List::isEmpty);
    }

    private boolean isNext(Request request) {
        return request.locks.keySet().stream().allMatch(lock -> isReady(request, lock));
    }

    /** A request for several locks ends if its owner loses one that it relied on. */
    private void cancelUncovered(String lock) {
        for (Request request : everyRequest()) {
            Place place = place(request.owner, lock);
            boolean hasPlace = place != null && place.requests.contains(request);
            if (request.locks.containsKey(lock) && !hasPlace && !isCovered(request, lock)) {
                List.copyOf(request.since.keySet())
                        .forEach(id -> leave(id, request, new LockAnswer.WaitCancelled(lock)));
            }
        }
    }

    private void admitFollowers(Place led) {
        for (Request request : led.requests) {
            Place place = place(led.owner, led.lock);
            if (isCovered(request, led.lock)) {
                grant(request);
            } else if (place != null) {
                place.requests.add(request);
            } else {
                takePlaces(request);
            }
        }
    }

    private void giveBackPart(
            CommandId id, LockOwner owner, String lock, long token, Remember name, boolean downgrade) {
        Session session = sessions.get(owner.session());
        if (session == null) {
            answers.put(id, new LockAnswer.SessionExpired(owner.session()));
            return;
        }
        Kept kept = name == null ? null : kept(session, true, name.key());
        Hold hold = hold(owner, lock);
        if (kept != null) {
            boolean same = kept.name().fingerprint() == name.fingerprint();
            answers.put(id, same ? kept.answer() : new LockAnswer.IdempotencyMismatch(name.key()));
        } else if (hold == null || hold.token != token) {
            answers.put(id, new LockAnswer.NotHolder(lock, owner, token));
        } else {
            if (downgrade && hold.mode == LockMode.EXCLUSIVE) {
                hold.mode = LockMode.SHARED;
                hold.grants.removeIf(grant -> grant.tokenBefore != 0);
                freed.add(lock);
            }
            LockAnswer answer = downgrade
                    ? new LockAnswer.Granted(owner, lock, hold.mode, hold.token, hold.depth)
                    : new LockAnswer.Released(lock, hold.depth - 1);
            if (name != null) {
                keep(owner.session(), new Kept(true, name, answer));
            }
            answers.put(id, answer);
            if (!downgrade) {
                oneLevelLess(hold);
            }
        }
    }

    private void cancel(CommandId id, LockCommand.CancelWait c) {
        answers.put(id, new LockAnswer.Done());
        Request request = waiting(c.acquire());
        if (request != null) {
            String lock = busy(request);
            Answer answer = c.timedOut()
                    ? timeout(lock, stamp - request.since.get(c.acquire()))
                    : new LockAnswer.WaitCancelled(lock);
            leave(c.acquire(), request, answer);
        } else if (c.giveBack()) {
            giveBack(c.acquire(), true);
        }
    }

    private void leave(CommandId id, Request request, Answer answer) {
        answers.put(id, answer);
        request.since.remove(id);
        if (request.since.isEmpty()) {
            for (String lock : request.locks.keySet()) {
                freed.add(lock);
                Place place = place(request.owner, lock);
                if (place != null && place.requests.contains(request)) {
                    leave(place, request);
                }
            }
        }
    }

    private void leave(Place place, Request request) {
        boolean first = place.requests.get(0) == request;
        place.requests.remove(request);
        while (first && !place.requests.isEmpty()) {
            Request heir = place.requests.get(0);
            NaiveGraph graph = graph();
            boolean more = request.onDeadlock == DeadlockPolicy.WAIT
                    || heir.locks.get(place.lock) == LockMode.EXCLUSIVE
                            && request.locks.get(place.lock) == LockMode.SHARED;
            if (more && heir.onDeadlock == DeadlockPolicy.REJECT && graph.leads(place.owner, place.owner)) {
                refuse(place.requests.remove(0), graph);
            } else {
                return;
            }
        }
        if (place.requests.isEmpty()) {
            lines.get(place.lock).remove(place);
            lines.values().removeIf(List::isEmpty);
        }
    }

    private void giveBack(CommandId id, boolean isUnused) {
        for (Hold hold : List.copyOf(holds)) {
            for (Grant grant : List.copyOf(hold.grants)) {
                if (grant.ids.remove(id) && grant.ids.isEmpty()) {
                    sessions.get(hold.owner.session())
                            .kept
                            .removeIf(kept -> !kept.release()
                                    && kept.name().key().equals(grant.key)
                                    && isAbout(hold, kept.answer()));
                    undo(hold, grant);
                    freed.add(hold.lock);
                    if (isUnused && holders(hold.lock).isEmpty()) {
                        keptUntil.remove(hold.lock);
                    }
                }
            }
        }
    }

    private static boolean isAbout(Hold hold, LockAnswer answer) {
        return answer instanceof LockAnswer.Granted one
                ? one.owner().equals(hold.owner) && one.lock().equals(hold.lock)
                : ((LockAnswer.GrantedAll) answer).locks().stream().anyMatch(part -> isAbout(hold, part));
    }

    private void undo(Hold hold, Grant grant) {
        int at = hold.grants.indexOf(grant);
        boolean newest = at == hold.grants.size() - 1;
        Grant upgrade = hold.grants.stream()
                .skip(at + 1L)
                .filter(each -> each.tokenBefore != 0)
                .findFirst()
                .orElse(null);
        hold.grants.remove(grant);
        if (grant.tokenBefore != 0) {
            if (newest) {
                hold.mode = LockMode.SHARED;
                hold.token = grant.tokenBefore;
            }
        } else if (upgrade != null) {
            upgrade.tokenBefore = 0;
        } else {
            oneLevelLess(hold);
        }
    }

    private void force(CommandId id, String lock) {
        List<LockOwner> released = new ArrayList<>();
        freed.add(lock);
        lines.getOrDefault(lock, List.of()).forEach(place -> place.upgrade = false);
        for (Hold hold : holders(lock)) {
            released.add(hold.owner);
            holds.remove(hold);
        }
        keptUntil.remove(lock);
        answers.put(id, new LockAnswer.ForceReleased(lock, released));
    }

    private void revoke(CommandId id, LockCommand.RevokeHold command) {
        Hold hold = hold(command.owner(), command.lock());
        if (hold == null || hold.token != command.token()) {
            answers.put(id, new LockAnswer.NotHolder(command.lock(), command.owner(), command.token()));
            return;
        }
        while (holds.contains(hold)) {
            oneLevelLess(hold);
        }
        if (holders(hold.lock).isEmpty()) {
            keptUntil.remove(hold.lock);
        }
        answers.put(id, new LockAnswer.ForceReleased(hold.lock, List.of(hold.owner)));
    }
}
