package io.sinkron.spring;

import io.sinkron.lock.LockHandle;
import io.sinkron.logging.Log;
import jakarta.persistence.OptimisticLockException;
import jakarta.persistence.PersistenceException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hibernate.Hibernate;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.AbstractCollectionEvent;
import org.hibernate.event.spi.EventSource;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PreCollectionRemoveEvent;
import org.hibernate.type.OneToOneType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keeps a {@link WithLock} method from overwriting the previous holder's changes through a Hibernate session that is
 * older than the lock. When the lock is granted, the entities whose rows have changed are refreshed. If a stale entity
 * may remain, the session is <i>guarded</i> while the lock is held: each of its updates and deletes first compares the
 * row with what the session has loaded, and fails if they differ.
 */
@NullMarked
final class StaleEntities {
    /** Reading a larger session's rows again for each lock would make a batch that locks each entity quadratic. */
    private static final int MAX_REFRESHED = 50;

    /** This thread's guarded sessions, each with the locks that it is guarded for. */
    private static final ThreadLocal<Map<EventSource, Deque<LockHandle>>> GUARDED =
            ThreadLocal.withInitial(WeakHashMap::new);

    private static final Set<SessionFactoryImplementor> WITH_LISTENERS =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private static final Log LOG = Log.of(WithLock.class);

    /** The names of the entities that can't be compared. */
    private static final Set<String> UNPROTECTED = ConcurrentHashMap.newKeySet();

    private StaleEntities() {}

    /** Prepares this thread's sessions for a method that has just acquired its lock. */
    static void afterGrant(LockHandle lock, LockedMethod method, @Nullable Object[] arguments) {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values().toArray()) {
            if (resource instanceof EntityManagerHolder holder
                    && (!holder.isSynchronizedWithTransaction() || method.joinsCaller())
                    && sessionOf(holder) instanceof EventSource session) {
                PersistenceContext context = session.getPersistenceContextInternal();
                boolean isSmall = context.getNumberOfManagedEntities() <= MAX_REFRESHED;
                boolean isCurrent = isSmall && !StoredRows.mayReadOldSnapshot(session);
                for (Object entity : isSmall ? all(context) : namedBy(arguments, session)) {
                    isCurrent &= makeCurrent(entity, session);
                }
                if (!isCurrent || lacksChildren(session)) {
                    guard(session, lock);
                }
                StoredRows.endReads(session);
            }
        }
    }

    private static @Nullable Object sessionOf(EntityManagerHolder holder) {
        try {
            return holder.getEntityManager().getDelegate();
        } catch (IllegalStateException onlyStatelessSession) {
            return null;
        }
    }

    private static List<Object> all(PersistenceContext context) {
        return Stream.of(context.reentrantSafeEntityEntries())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the objects that are arguments, and the entities whose ids are. */
    private static List<Object> namedBy(@Nullable Object[] arguments, EventSource session) {
        List<Object> named = new ArrayList<>();
        for (Object argument : arguments) {
            if (argument != null && Hibernate.isInitialized(argument)) {
                named.add(Hibernate.unproxy(argument));
                session.getFactory().getMappingMetamodel().forEachEntityDescriptor(type -> {
                    if (type.getIdentifierType().getReturnedClass().isInstance(argument)) {
                        named.add(session.getPersistenceContextInternal()
                                .getEntity(session.generateEntityKey(argument, type)));
                    }
                });
            }
        }
        return named;
    }

    /**
     * Refreshes an entity if necessary and possible, and returns whether it is up to date. An entity whose row hasn't
     * changed is left alone, because a refresh replaces its collections, which the caller may be using.
     */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private static boolean makeCurrent(@Nullable Object entity, EventSource session) {
        if (entity == null) {
            return true;
        }
        PersistenceContext context = session.getPersistenceContextInternal();
        EntityEntry entry = context.getEntry(entity);
        if (entry == null) {
            return true;
        }
        List<Object> affected;
        try (StoredRows rows = new StoredRows(session)) {
            if (!differs(
                    entry, () -> rows.hasChanged(entry) || rows.collections().haveChanged(entry))) {
                return true;
            }
            // The query of a refresh also overwrites the associated entities that it joins.
            affected = entry.getPersister().hasCascades() ? all(context) : List.of(entity);
            if (affected.stream()
                            .anyMatch(each -> wouldHideConflict(context.getEntry(each))
                                    || hasOtherReference(each, context.getEntry(each)))
                    || hasUnflushedChange(entity, entry, session)
                    || !rows.exists(entry)) {
                return false;
            }
        } catch (PersistenceException unreadable) {
            // Connector/J refuses every statement while the connection streams a result. It has no code for that.
            if (session.isTransactionInProgress()
                    && !String.valueOf(unreadable.getMessage()).contains("Streaming result set")) {
                throw unreadable;
            }
            return false; // PostgreSQL, for example, reads large objects only in a transaction.
        }
        // The last argument stops the cascade, which would fail at a child that the previous holder has deleted.
        Runnable refresh = () -> session.refresh(entry.getEntityName(), entity, other -> other == entity);
        ReplacedValues.watch(entry, affected, session, refresh);
        return true;
    }

    /** Such a parent isn't refreshed, because only a write that empties its collection can do harm. */
    private static boolean lacksChildren(EventSource session) {
        var entries = session.getPersistenceContextInternal().reentrantSafeEntityEntries();
        if (entries.length == 0) {
            return false; // The session may not have a connection yet.
        }
        try (StoredRows rows = new StoredRows(session)) {
            return Stream.of(entries)
                    .map(Map.Entry::getValue)
                    .anyMatch(entry -> differs(entry, () -> rows.collections().lacksChildren(entry)));
        }
    }

    /** Hibernate can't translate the comparison's query for every mapping. Such an entity stays unprotected. */
    private static boolean differs(EntityEntry entry, BooleanSupplier comparison) {
        try {
            return comparison.getAsBoolean();
        } catch (PersistenceException ofDatabase) {
            throw ofDatabase;
        } catch (RuntimeException ofMapping) {
            if (UNPROTECTED.add(entry.getEntityName())) {
                LOG.warn(
                        "@WithLock can't compare the entity {} with its row, so load it inside the locked method, or"
                                + " give it a @Version: {}",
                        entry.getEntityName(),
                        ofMapping.toString());
            }
            return false;
        }
    }

    /** A new state would let the caller write on the basis of what it has read before, despite optimistic locking. */
    private static boolean wouldHideConflict(EntityEntry entry) {
        return entry.getPersister().isVersioned()
                || entry.getPersister().optimisticLockStyle().isAllOrDirty();
    }

    /** Hibernate's dirty checks skip the inverse side of a one-to-one, although a flush cascades to it. */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private static boolean hasOtherReference(Object entity, EntityEntry entry) {
        var type = entry.getPersister();
        Object[] loaded = Objects.requireNonNullElse(entry.getLoadedState(), new Object[0]);
        return IntStream.range(0, loaded.length)
                .anyMatch(i ->
                        type.getPropertyTypes()[i] instanceof OneToOneType && type.getValue(entity, i) != loaded[i]);
    }

    private static boolean hasUnflushedChange(Object entity, EntityEntry entry, EventSource session) {
        var type = entry.getPersister();
        if (type.hasCascades()) {
            return session.isDirty();
        }
        return entry.getStatus() != Status.MANAGED
                || type.findDirty(type.getValues(entity), entry.getLoadedState(), entity, session) != null
                || StoredRows.collectionsOf(entry)
                        .anyMatch(collection -> collection.isDirty()
                                || (collection.wasInitialized()
                                        && !collection.equalsSnapshot(StoredCollections.typeOf(collection, session))));
    }

    private static void guard(EventSource session, LockHandle lock) {
        SessionFactoryImplementor factory = session.getFactory();
        synchronized (WITH_LISTENERS) {
            if (WITH_LISTENERS.add(factory)) {
                var events = factory.getEventListenerRegistry();
                events.appendListeners(EventType.PRE_UPDATE, event -> checkRow(event.getEntity()));
                events.appendListeners(EventType.PRE_DELETE, event -> checkRow(event.getEntity()));
                events.appendListeners(EventType.PRE_COLLECTION_UPDATE, StaleEntities::checkCollection);
                events.appendListeners(EventType.PRE_COLLECTION_REMOVE, StaleEntities::checkCollection);
                events.appendListeners(
                        EventType.POST_COLLECTION_UPDATE,
                        event -> check(
                                event.getAffectedOwnerOrNull(),
                                (rows, entry) -> rows.collections().hasMissedRemoval(entry, event.getCollection())));
            }
        }
        GUARDED.get().computeIfAbsent(session, _ -> new ArrayDeque<>()).push(lock);
    }

    /** Returns false, because true would make Hibernate skip the statement. */
    private static boolean checkRow(@Nullable Object entity) {
        check(entity, StoredRows::wouldOverwrite);
        return false;
    }

    private static void checkCollection(AbstractCollectionEvent event) {
        boolean isRemoved = event instanceof PreCollectionRemoveEvent;
        check(
                event.getAffectedOwnerOrNull(),
                (rows, entry) -> rows.collections().wouldOverwrite(entry, event.getCollection(), isRemoved));
    }

    private static void check(@Nullable Object entity, BiPredicate<StoredRows, EntityEntry> hasChanged) {
        GUARDED.get().values().removeIf(locks -> {
            while (!locks.isEmpty() && !locks.getFirst().isValid()) {
                locks.pop();
            }
            return locks.isEmpty();
        });
        GUARDED.get().forEach((session, locks) -> {
            EntityEntry entry =
                    session.isOpen() ? session.getPersistenceContextInternal().getEntry(entity) : null;
            if (entry == null) {
                return;
            }
            try (StoredRows rows = new StoredRows(session)) {
                if (differs(entry, () -> hasChanged.test(rows, entry))) {
                    throw new OptimisticLockException("The entity " + entry.getEntityName() + " with the id "
                            + entry.getId() + " is older than its row, so writing it under the lock '"
                            + locks.getFirst().name() + "' would undo another change. Repeat the transaction, or call"
                            + " the @WithLock method before you begin the transaction and load or change the entity."
                            + (StoredRows.isMySql(session) ? " The isolation level READ_COMMITTED also helps" : ""));
                }
            }
        });
    }
}
