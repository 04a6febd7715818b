package io.sinkron.machine.lock;

import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.lock.LockMode;
import io.sinkron.machine.lock.LockAnswer.Granted;
import io.sinkron.machine.lock.LockAnswer.GrantedAll;
import io.sinkron.machine.lock.LockCommand.Remember;
import io.sinkron.machine.lock.LockModel.Hold;
import io.sinkron.machine.lock.LockModel.Level;
import io.sinkron.machine.lock.LockModel.Lock;
import io.sinkron.machine.lock.LockModel.Owner;
import io.sinkron.machine.lock.LockModel.Session;
import io.sinkron.machine.lock.LockModel.Ticket;
import io.sinkron.machine.lock.LockModel.Wait;
import io.sinkron.machine.lock.LockRecord.RememberedImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * The rules by which a hold begins, deepens, is upgraded, and ends. The callers decide whether it may be granted. When
 * a lock may have become available, it is added to {@link LockState#freed}. Not thread-safe.
 */
final class Holds {
    private final LockState state;

    Holds(LockState state) {
        this.state = state;
    }

    /**
     * Grants a lock to the only command of a request.
     *
     * @param remember the request's key, or null
     * @return the answer
     */
    Granted grant(
            Owner owner, String label, Lock lock, LockMode mode, Remember remember, long leastMillis, CommandId id) {
        boolean isSingle = remember == null && lock.holdOf(owner) == null;
        Level level = grant(owner, label, lock, mode, remember, leastMillis, isSingle);
        Hold hold = lock.holdOf(owner);
        if (isSingle) {
            state.setSingleGrant(hold, id);
        } else {
            state.addGrant(level, id);
        }
        Granted answer = answer(hold);
        remember(owner.session, remember, answer);
        return answer;
    }

    /** Grants a lock to several commands of one request. */
    Granted grant(
            Owner owner,
            String label,
            Lock lock,
            LockMode mode,
            Remember remember,
            long leastMillis,
            Collection<Ticket> to) {
        Level level = grant(owner, label, lock, mode, remember, leastMillis, false);
        to.forEach(ticket -> state.addGrant(level, ticket.id()));
        Granted answer = answer(level.hold);
        remember(owner.session, remember, answer);
        return answer;
    }

    /** Grants all parts of a request for several locks. They can only be given back together. */
    GrantedAll grantAll(List<Wait> parts, Remember remember, Collection<CommandId> to) {
        List<Level> levels = new ArrayList<>(parts.size());
        List<Granted> answers = new ArrayList<>(parts.size());
        for (Wait part : parts) {
            Level level = grant(part.owner, part.request.label, part.lock, part.mode, remember, 0, false);
            level.together = levels;
            levels.add(level);
            answers.add(answer(level.hold));
        }
        for (Level level : levels) {
            to.forEach(id -> state.addGrant(level, id));
        }
        GrantedAll answer = new GrantedAll(answers);
        remember(parts.get(0).owner.session, remember, answer);
        return answer;
    }

    /**
     * Grants one lock.
     *
     * <ul>
     * <li>A new hold has the command's log index as its token.
     * <li>A holder in the same mode, or an exclusive one asking for shared, goes one level deeper and keeps its token
     *   and mode.
     * <li>A shared holder asking for exclusive is upgraded: another mode and a new token at the same depth.
     * </ul>
     *
     * @param isSingle whether the grant is a new hold without a key, which has no level of its own
     * @return the level, to which the caller adds the answered commands; null for a single grant
     */
    private Level grant(
            Owner owner,
            String label,
            Lock lock,
            LockMode mode,
            Remember remember,
            long leastMillis,
            boolean isSingle) {
        Hold hold = lock.holdOf(owner);
        long tokenBefore = 0;
        boolean notesReaders = state.featureLevel >= FeatureLevel.V4;
        if (hold == null) {
            String kept = state.featureLevel >= FeatureLevel.V3 ? label : "";
            hold = new Hold(owner, lock, mode, state.index, state.nextOrder(), kept);
            hold.depth = 1;
            state.addHold(hold);
        } else if (isReentrant(hold, mode)) {
            hold.depth++;
        } else {
            for (Level each = state.levels(hold).first; each != null; each = each.next) {
                each.isReader = notesReaders;
            }
            tokenBefore = hold.token;
            hold.mode = mode;
            // planted: lock-03
            hold.token = state.index;
        }
        if (leastMillis > 0) {
            state.setMinimumHold(lock, leastMillis);
        }
        if (remember != null) {
            state.takeKeyFromLevels(hold, remember.key());
        }
        Level level = null;
        if (!isSingle) {
            level = new Level(hold, remember == null ? null : remember.key(), tokenBefore);
            level.isReader = notesReaders && mode == LockMode.SHARED && hold.mode == LockMode.EXCLUSIVE;
            state.addLevel(level);
        }
        state.changed(lock, owner, "granted");
        return level;
    }

    /** Whether a request in this mode takes the holder one level deeper. */
    static boolean isReentrant(Hold hold, LockMode mode) {
        return hold.mode == LockMode.EXCLUSIVE || mode == LockMode.SHARED;
    }

    /** Returns the answer that describes a hold's latest grant. */
    static Granted answer(Hold hold) {
        return new Granted(hold.owner.id(), hold.lock.name, hold.mode, hold.token, hold.depth);
    }

    private void remember(Session session, Remember remember, LockAnswer answer) {
        if (remember != null) {
            state.remember(session, new RememberedImage(false, remember.key(), remember.fingerprint(), answer));
        }
    }

    /**
     * Adds a command to the grant of its idempotency key, if that is still held, so that the command's caller can give
     * it back as well.
     */
    void join(Session session, LockAnswer remembered, String key, CommandId id) {
        for (Granted granted : grants(remembered)) {
            Owner owner = session.owners.get(granted.owner().name());
            Lock lock = owner == null ? null : state.locks.get(granted.lock());
            Hold hold = lock == null ? null : lock.holdOf(owner);
            Level level = hold == null || hold.levels == null ? null : hold.levels.first;
            while (level != null && !key.equals(level.key)) {
                level = level.next;
            }
            if (level != null) {
                state.changes(lock);
                state.addGrant(level, id);
            }
        }
    }

    private static List<Granted> grants(LockAnswer answer) {
        return answer instanceof GrantedAll all ? all.locks() : List.of((Granted) answer);
    }

    /** Whether the key still names a grant of this hold. It may have been forgotten and used for another lock or owner. */
    private static boolean isRemembered(Hold hold, String key) {
        RememberedImage known = LockState.remembered(hold.owner.session, false, key);
        return known != null
                && grants(known.answer()).stream()
                        .anyMatch(granted -> granted.lock().equals(hold.lock.name)
                                && granted.owner().name().equals(hold.owner.name));
    }

    /** Releases one level, and ends the hold with the last one. */
    void release(Hold hold) {
        hold.depth--;
        state.freed.add(hold.lock);
        if (hold.depth == 0) {
            revoke(hold);
        } else {
            state.trimLevels(hold);
        }
    }

    /** Ends a hold with the grants that have not been given back. */
    void revoke(Hold hold) {
        state.revoked(hold);
        end(hold, "released");
    }

    /**
     * Downgrades an exclusive hold to a shared one. The upgrades that made it exclusive can no longer be given back.
     */
    void downgrade(Hold hold) {
        if (hold.mode == LockMode.SHARED) {
            return;
        }
        hold.mode = LockMode.SHARED;
        state.revoked(hold);
        for (Level level = hold.levels == null ? null : hold.levels.first; level != null; level = level.next) {
            if (level.isUpgrade()) {
                state.removeLevel(level);
            }
        }
        // planted: lock-02
        state.freed.add(hold.lock);
        state.changed(hold.lock, hold.owner, "downgraded");
    }

    /**
     * Gives back a command's grant, of all its locks. If several commands with one idempotency key share the grant, it
     * ends with the last of them.
     *
     * @param isUnused whether no caller ever received the grant, so that its minimum hold time doesn't count
     */
    void giveBack(Level level, CommandId id, boolean isUnused) {
        List<Level> levels = new ArrayList<>(level.together == null ? List.of(level) : level.together);
        levels.removeIf(each -> each.hold == null);
        levels.sort(Comparator.comparingLong(each -> each.hold.order));
        for (Level each : levels) {
            Lock lock = each.hold.lock;
            state.changes(lock);
            state.removeGrant(each, id);
            if (each.ids.isEmpty()) {
                giveBack(each);
                state.freed.add(lock);
                if (isUnused && lock.holders == 0) {
                    state.endMinimumHold(lock);
                }
            }
        }
    }

    /**
     * Undoes a grant. A later retry with its key starts anew. An upgrade becomes a shared hold again, with the token
     * that its owner knows. If later grants depend on it, it stays. A hold whose last exclusive grant ends becomes
     * shared, which is the downgrade of the JDK's locks.
     */
    private void giveBack(Level level) {
        Hold hold = level.hold;
        if (level.key != null && isRemembered(hold, level.key)) {
            state.forgetAcquire(hold.owner.session, level.key);
        }
        boolean newest = hold.levels.last == level;
        Level upgrade = level.next;
        while (upgrade != null && !upgrade.isUpgrade()) {
            upgrade = upgrade.next;
        }
        state.removeLevel(level);
        if (level.isUpgrade()) {
            if (newest) {
                hold.mode = LockMode.SHARED;
                hold.token = level.tokenBefore;
                state.changed(hold.lock, hold.owner, "released");
            }
        } else if (upgrade != null) {
            // A later caller was told that the hold is upgraded. Its grant takes over this level.
            upgrade.tokenBefore = 0;
        } else {
            release(hold);
        }
        if (hold.depth > 0 && hold.mode == LockMode.EXCLUSIVE && hasOnlyReaders(hold)) {
            hold.mode = LockMode.SHARED;
            state.changed(hold.lock, hold.owner, "downgraded");
        }
    }

    /**
     * A release by token removes no level, and old levels are forgotten. So only a hold with one level for each of its
     * depth is known to have no exclusive grant.
     */
    private static boolean hasOnlyReaders(Hold hold) {
        Level level = hold.levels.first;
        while (level != null && level.isReader) {
            level = level.next;
        }
        return level == null && hold.levels.count == hold.depth;
    }

    /**
     * Ends a hold completely. If its owner waits for an upgrade, that request becomes the first in the ordinary queue.
     */
    void end(Hold hold, String what) {
        Wait place = hold.owner.place(hold.lock);
        if (place != null && place.isUpgrade) {
            demote(place);
        }
        state.removeHold(hold);
        state.freed.add(hold.lock);
        state.tidy(hold.owner);
        state.changed(hold.lock, hold.owner, what);
    }

    /** Moves a waiting upgrade to the head of the queue, ahead of which it stood already. */
    static void demote(Wait place) {
        Lock lock = place.lock;
        lock.queue.upgrades.remove(place);
        place.isUpgrade = false;
        lock.queue.waiting.addFirst(place);
    }
}
