package io.sinkron.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.hibernate.LockMode;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.event.spi.EventSource;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.EntityType;
import org.hibernate.type.Type;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compares the collections that a Hibernate session has loaded with the database, through a {@link StoredRows}. */
@NullMarked
final class StoredCollections {
    private static final String SHARED = "lock in share mode";

    private final EventSource session;
    private final StoredRows stored;

    StoredCollections(EventSource session, StoredRows stored) {
        this.session = session;
        this.stored = stored;
    }

    /**
     * Compares a collection that a flush is about to write or remove. MySQL's locking read also locks the gaps beside
     * the collection's rows, into which other owners insert, so it is used only if the flush can overwrite something.
     */
    @SuppressWarnings("removal") // Hibernate 7 has no other way to the Type of an element
    boolean wouldOverwrite(EntityEntry owner, @Nullable PersistentCollection<?> collection, boolean isRemoved) {
        if (collection == null || !isComparable(collection)) {
            return false;
        }
        CollectionPersister type = typeOf(collection, session);
        boolean deletesAll = type.needsRemove()
                && !collection.isSnapshotEmpty(collection.getStoredSnapshot())
                && (isRemoved || collection.empty() || collection.needsRecreate(type));
        if (type.isOneToMany()) {
            stored.readLatest(SHARED);
            return deletesAll && lacksChildren(owner, collection);
        }
        boolean replaces = deletesAll || (type.hasIndex() && collection.hasDeletes(type));
        Iterator<?> entries = collection.entries(type);
        for (int i = 0; !replaces && entries.hasNext(); i++) {
            replaces = collection.needsUpdating(entries.next(), i, type.getElementType());
        }
        if (replaces) {
            stored.readLatest(SHARED);
        }
        return hasChanged(owner, collection, true);
    }

    /**
     * Whether a flush has just tried to remove an element of a set that another transaction had removed. Its row is then
     * still in an old snapshot of MySQL, so no locking read is needed.
     */
    boolean hasMissedRemoval(EntityEntry owner, @Nullable PersistentCollection<?> collection) {
        if (!StoredRows.isMySql(session)
                || !(collection instanceof Set<?> set)
                || !isComparable(collection)
                || typeOf(collection, session).isOneToMany()) {
            return false;
        }
        session.getJdbcCoordinator().executeBatch();
        return selectElements("0", owner, typeOf(collection, session), "").size() > set.size();
    }

    boolean haveChanged(EntityEntry entry) {
        return StoredRows.collectionsOf(entry)
                .filter(each -> isComparable(each)
                        && (typeOf(each, session).hasIndex()
                                || !typeOf(each, session).isOneToMany()))
                .anyMatch(each -> hasChanged(entry, each, false));
    }

    /** Whether emptying a loaded one-to-many collection would unlink a child that it doesn't contain. */
    boolean lacksChildren(EntityEntry entry) {
        return StoredRows.collectionsOf(entry)
                .filter(each -> isComparable(each) && typeOf(each, session).isOneToMany())
                .anyMatch(each -> typeOf(each, session).needsRemove() && lacksChildren(entry, each));
    }

    /** A child that this transaction has written doesn't count, because it may have been inserted with its key. */
    @SuppressWarnings("removal") // Hibernate 7 has no other way to the Type of an element
    private boolean lacksChildren(EntityEntry owner, PersistentCollection<?> collection) {
        CollectionPersister type = typeOf(collection, session);
        Object snapshot = collection.getStoredSnapshot();
        Set<EntityKey> known = new HashSet<>();
        Function<@Nullable Object, EntityKey> keyOf = child ->
                session.generateEntityKey(stored.idOf(type.getElementType(), child), type.getElementPersister());
        if ((snapshot instanceof Map<?, ?> map ? map.values() : snapshot) instanceof Collection<?> children) {
            children.stream().filter(Objects::nonNull).map(keyOf).forEach(known::add);
        }
        return selectElements("id(e)", owner, type, "").stream()
                .map(row -> keyOf.apply(row[0]))
                .filter(key -> !known.contains(key))
                .map(session.getPersistenceContextInternal()::getEntity)
                .anyMatch(child -> !isWritten(child));
    }

    private boolean isWritten(@Nullable Object entity) {
        return entity != null && session.contains(entity) && session.getCurrentLockMode(entity) == LockMode.WRITE;
    }

    private List<Object[]> selectElements(String columns, EntityEntry owner, CollectionPersister type, String rest) {
        String entity = type.getOwnerEntityPersister().getEntityName();
        return stored.select(
                columns, entity + " o join o" + type.getRole().substring(entity.length()) + " e", owner.getId(), rest);
    }

    /** Whether a collection is loaded, and writes rows or foreign keys itself. It has none before its first flush. */
    private boolean isComparable(PersistentCollection<?> collection) {
        CollectionEntry known = session.getPersistenceContextInternal().getCollectionEntry(collection);
        return collection.wasInitialized()
                && collection.getRole() != null
                && collection.getStoredSnapshot() != null
                && (known == null || known.getLoadedPersister() != null)
                && !typeOf(collection, session).isInverse()
                && !typeOf(collection, session).isAffectedByEnabledFilters(session);
    }

    /**
     * Whether a loaded collection differs from the database.
     *
     * @param isFlushing whether the session may already have updated the elements
     */
    @SuppressWarnings("removal") // Hibernate 7 has no other way to the Type of an element
    private boolean hasChanged(EntityEntry owner, PersistentCollection<?> collection, boolean isFlushing) {
        CollectionPersister type = typeOf(collection, session);
        Object snapshot = collection.getStoredSnapshot();
        boolean hasKeys = snapshot instanceof Map && type.hasIndex();
        boolean isOrdered = !hasKeys && type.hasIndex();
        Collection<?> elements = switch (snapshot) {
            case Map<?, ?> map -> hasKeys ? map.entrySet() : map.values();
            case Collection<?> list -> list;
            case null, default -> null;
        };
        if (elements == null) {
            return false;
        }
        Type element = type.getElementType();
        List<Object[]> rows = new ArrayList<>(selectElements(
                (hasKeys ? "key(e)" : "0") + (element.isEntityType() ? ", id(e)" : ", value(e)"),
                owner,
                type,
                isOrdered ? "order by index(e)" : ""));
        for (Object loaded : elements.stream().filter(Objects::nonNull).toList()) {
            int match = IntStream.range(0, isOrdered ? Math.min(1, rows.size()) : rows.size())
                    .filter(i -> (hasKeys && loaded instanceof Map.Entry<?, ?> pair)
                            ? stored.isSame(type.getIndexType(), rows.get(i)[0], pair.getKey())
                                    && stored.isSame(element, rows.get(i)[1], pair.getValue())
                            : stored.isSame(element, rows.get(i)[1], loaded))
                    .findFirst()
                    .orElse(-1);
            if (match >= 0) {
                rows.remove(match);
            } else if (!(isFlushing && isHiddenByOwnUpdate(element, loaded))) {
                return true;
            }
        }
        return !rows.isEmpty();
    }

    /** A flush updates entities before collections, and such an update can hide an element. */
    private boolean isHiddenByOwnUpdate(Type element, Object loaded) {
        Object entity = loaded instanceof Map.Entry<?, ?> pair ? pair.getValue() : loaded;
        return element instanceof EntityType target
                && isWritten(entity)
                && stored.isHidden(target, stored.idOf(target, entity));
    }

    static CollectionPersister typeOf(PersistentCollection<?> collection, EventSource session) {
        return session.getFactory().getMappingMetamodel().getCollectionDescriptor(collection.getRole());
    }
}
