package io.sinkron.spring;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hibernate.LockMode;
import org.hibernate.StatelessSession;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.dialect.MySQLDialect;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.event.spi.EventSource;
import org.hibernate.metamodel.mapping.EntityDiscriminatorMapping;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.query.SelectionQuery;
import org.hibernate.type.BasicType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.EntityType;
import org.hibernate.type.Type;
import org.hibernate.type.descriptor.java.SerializableJavaType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.util.SerializationUtils;

/**
 * Compares what a Hibernate session has loaded with the database. It reads on that session's connection, but through a
 * stateless session, so that it neither flushes nor changes an entity.
 */
@NullMarked
final class StoredRows implements AutoCloseable {
    private static final String SHARED = " lock in share mode";

    private final EventSource session;
    private final StatelessSession reader;

    /** Ends each query. A comparison at the grant locks no row, because the entity may belong to another lock. */
    private String lockClause = "";

    /** @param isCompared false if an update doesn't write the attribute, or if the entity's version covers it */
    private record Attribute(
            String path,
            Type type,
            boolean isCompared,
            @Nullable Object loaded) {
        /** Splits an embeddable that may contain an association, because each of those needs a query or a join. */
        Stream<Attribute> selectable() {
            if (!(type instanceof ComponentType parts)
                    || Stream.of(parts.getSubtypes())
                            .noneMatch(part -> part.isAssociationType() || part.isComponentType())) {
                return Stream.of(this);
            }
            return IntStream.range(0, parts.getSubtypes().length)
                    .filter(i ->
                            !parts.getPropertyNames()[i].equals(EntityDiscriminatorMapping.DISCRIMINATOR_ROLE_NAME))
                    .mapToObj(i -> new Attribute(
                            path + "." + parts.getPropertyNames()[i],
                            parts.getSubtypes()[i],
                            isCompared,
                            parts.getPropertyValue(loaded, i)))
                    .flatMap(Attribute::selectable);
        }
    }

    StoredRows(EventSource session) {
        var own = session.getJdbcSessionContext().getStatementInspector();
        UnaryOperator<String> inspector = sql -> Objects.requireNonNullElse(own.inspect(sql), sql) + lockClause;
        this.session = session;
        this.reader = session.getFactory()
                .withStatelessOptions()
                .connection(session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection())
                .tenantIdentifier(session.getTenantIdentifierValue())
                .statementInspector(inspector)
                .openStatelessSession();
    }

    /** Includes MariaDB. */
    static boolean isMySql(EventSource session) {
        return session.getJdbcServices().getDialect() instanceof MySQLDialect;
    }

    /** Whether the session may read an old row and then update it. Other databases refuse such an update. */
    static boolean mayReadOldSnapshot(EventSource session) {
        return isMySql(session) && lacksAutoCommit(session);
    }

    /** Ends a transaction that reads alone have begun, because it would fix the next one's isolation and snapshot. */
    static void endReads(EventSource session) {
        if (!session.isTransactionInProgress() && lacksAutoCommit(session)) {
            session.doWork(Connection::commit);
        }
    }

    private static boolean lacksAutoCommit(EventSource session) {
        return session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()
                && !session.doReturningWork(Connection::getAutoCommit);
    }

    boolean exists(EntityEntry entry) {
        return !select("0", entry.getEntityName() + " o", entry.getId(), "").isEmpty();
    }

    private List<Object[]> select(String columns, String from, Object id, String rest) {
        return query(columns, from, id, rest).getResultList();
    }

    private SelectionQuery<Object[]> query(String columns, String from, Object id, String rest) {
        String query = "select " + columns + " from " + from + " where id(o) = :id " + rest;
        return reader.createSelectionQuery(query, Object[].class).setParameter("id", id);
    }

    /** Compares a row that a flush is about to write. In an old snapshot of MySQL, only a locking read is current. */
    boolean wouldOverwrite(EntityEntry entry) {
        lockClause = isMySql(session) ? " for update" : "";
        return hasChanged(entry);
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
            lockClause = isMySql(session) ? SHARED : "";
            return deletesAll && lacksChildren(owner, collection);
        }
        boolean replaces = deletesAll || (type.hasIndex() && collection.hasDeletes(type));
        Iterator<?> entries = collection.entries(type);
        for (int i = 0; !replaces && entries.hasNext(); i++) {
            replaces = collection.needsUpdating(entries.next(), i, type.getElementType());
        }
        lockClause = replaces && isMySql(session) ? SHARED : "";
        return hasChanged(owner, collection, true);
    }

    /**
     * Whether a flush has just tried to remove an element of a set that another transaction had removed. Its row is then
     * still in an old snapshot of MySQL, so no locking read is needed.
     */
    boolean hasMissedRemoval(EntityEntry owner, @Nullable PersistentCollection<?> collection) {
        if (!isMySql(session)
                || !(collection instanceof Set<?> set)
                || !isComparable(collection)
                || typeOf(collection, session).isOneToMany()) {
            return false;
        }
        session.getJdbcCoordinator().executeBatch();
        return selectElements("0", owner, typeOf(collection, session), "").size() > set.size();
    }

    /** Whether the row is gone, or an update would overwrite a value that the session hasn't seen. */
    boolean hasChanged(EntityEntry entry) {
        // A read-only entity has no loaded state. WRITE means that the row is locked by this transaction's own write.
        if (entry.getLoadedState() == null || !entry.isExistsInDatabase() || entry.getLockMode() == LockMode.WRITE) {
            return false;
        }
        List<Attribute> written = attributesOf(entry)
                .filter(each -> each.isCompared && !each.type.isCollectionType() && !each.type.isAnyType())
                .toList();
        StringBuilder columns = new StringBuilder("0");
        List<Attribute> references = new ArrayList<>();
        for (Attribute each : written) {
            // The database compares a foreign key, which Hibernate can't select. A join would lock the other row too.
            if (!(each.type instanceof EntityType target)) {
                columns.append(", o." + each.path);
            } else if (each.loaded == null) {
                columns.append(", case when fk(o." + each.path + ") is null then 1 end");
            } else {
                String name = "key" + references.size();
                String test = target.isReferenceToPrimaryKey()
                        ? "fk(o." + each.path + ") = :" + name
                        : "exists (select 1 from o." + each.path + " a where id(a) = :" + name + ")";
                columns.append(", case when " + test + " then 1 end");
                references.add(each);
            }
        }
        var query = query(columns.toString(), entry.getEntityName() + " o", entry.getId(), "");
        for (int i = 0; i < references.size(); i++) {
            bindId(query, "key" + i, (EntityType) references.get(i).type, references.get(i).loaded);
        }
        List<Object[]> rows = query.getResultList();
        return rows.isEmpty()
                || IntStream.range(0, written.size())
                        .anyMatch(i -> !isSame(entry, written.get(i), rows.getFirst()[i + 1]));
    }

    /** Hibernate would serialize an id whose declared type is generic, and refuses a type for a primitive one. */
    @SuppressWarnings("unchecked") // the id has that type
    private void bindId(SelectionQuery<?> query, String name, EntityType target, @Nullable Object entity) {
        if (target.getAssociatedEntityPersister(session.getFactory()).getIdentifierType() instanceof BasicType<?> type
                && !query.getParameterMetadata()
                        .getQueryParameter(name)
                        .getParameterType()
                        .isPrimitive()) {
            query.setParameter(name, idOf(target, entity), (BasicType<Object>) type);
        } else {
            query.setParameter(name, idOf(target, entity));
        }
    }

    /** @param selected the attribute's value, or for a reference, null if its foreign key differs */
    private boolean isSame(EntityEntry entry, Attribute attribute, @Nullable Object selected) {
        if (!attribute.type.isEntityType()) {
            return isSame(attribute.type, selected, attribute.loaded);
        }
        // A reference to a hidden or missing row may have been loaded as null.
        String joined = entry.getEntityName() + " o join o." + attribute.path + " a";
        return selected != null
                || (attribute.loaded == null
                        && select("id(a)", joined, entry.getId(), "").isEmpty());
    }

    boolean haveCollectionsChanged(EntityEntry entry) {
        return collectionsOf(entry)
                .filter(each -> isComparable(each)
                        && (typeOf(each, session).hasIndex()
                                || !typeOf(each, session).isOneToMany()))
                .anyMatch(each -> hasChanged(entry, each, false));
    }

    /** Whether emptying a loaded one-to-many collection would unlink a child that it doesn't contain. */
    boolean lacksChildren(EntityEntry entry) {
        return collectionsOf(entry)
                .filter(each -> isComparable(each) && typeOf(each, session).isOneToMany())
                .anyMatch(each -> typeOf(each, session).needsRemove() && lacksChildren(entry, each));
    }

    /** A child that this transaction has written doesn't count, because it may have been inserted with its key. */
    @SuppressWarnings("removal") // Hibernate 7 has no other way to the Type of an element
    private boolean lacksChildren(EntityEntry owner, PersistentCollection<?> collection) {
        CollectionPersister type = typeOf(collection, session);
        Object snapshot = collection.getStoredSnapshot();
        Set<EntityKey> known = new HashSet<>();
        Function<@Nullable Object, EntityKey> keyOf =
                child -> session.generateEntityKey(idOf(type.getElementType(), child), type.getElementPersister());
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
        return select(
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
                            ? isSame(type.getIndexType(), rows.get(i)[0], pair.getKey())
                                    && isSame(element, rows.get(i)[1], pair.getValue())
                            : isSame(element, rows.get(i)[1], loaded))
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
        return element instanceof EntityType target && isWritten(entity) && isHidden(target, idOf(target, entity));
    }

    static Stream<PersistentCollection<?>> collectionsOf(EntityEntry entry) {
        return attributesOf(entry)
                .flatMap(each ->
                        each.loaded instanceof PersistentCollection<?> collection ? Stream.of(collection) : null);
    }

    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private static Stream<Attribute> attributesOf(EntityEntry entry) {
        var type = entry.getPersister();
        Object[] loaded = Objects.requireNonNullElse(entry.getLoadedState(), new Object[0]);
        return IntStream.range(0, loaded.length)
                .mapToObj(i -> new Attribute(
                        type.getPropertyNames()[i],
                        type.getPropertyTypes()[i],
                        type.getPropertyUpdateability()[i]
                                && (!type.isVersioned()
                                        || i == type.getVersionPropertyIndex()
                                        || !type.getPropertyVersionability()[i]),
                        loaded[i]))
                .filter(each -> each.loaded != LazyPropertyInitializer.UNFETCHED_PROPERTY)
                .flatMap(Attribute::selectable);
    }

    static CollectionPersister typeOf(PersistentCollection<?> collection, EventSource session) {
        return session.getFactory().getMappingMetamodel().getCollectionDescriptor(collection.getRole());
    }

    private boolean isSame(Type type, @Nullable Object stored, @Nullable Object loaded) {
        if (loaded instanceof Blob || loaded instanceof Clob) {
            return true;
        }
        return switch (type) {
            case ComponentType parts ->
                IntStream.range(0, parts.getSubtypes().length)
                        .allMatch(i -> isSame(
                                parts.getSubtypes()[i],
                                parts.getPropertyValue(stored, i),
                                parts.getPropertyValue(loaded, i)));
            case EntityType target when stored == null && isHidden(target, idOf(target, loaded)) -> true;
            case EntityType _ -> Objects.deepEquals(idOf(type, stored), idOf(type, loaded));
            case BasicType<?> _ when stored == null || loaded == null -> stored == null && loaded == null;
            // A value that doesn't even equal its own copy can't be compared.
            case BasicType<?> basic ->
                isEqual(basic, stored, loaded)
                        || isRounded(stored, loaded)
                        || !isEqual(basic, basic.deepCopy(loaded, session.getFactory()), loaded);
            default -> true;
        };
    }

    /** A query gives null for a reference to a row that a restriction or a soft deletion hides. */
    private boolean isHidden(EntityType target, @Nullable Object id) {
        var type = target.getAssociatedEntityPersister(session.getFactory());
        return id != null
                && (type.hasWhereRestrictions() || type.getSoftDeleteMapping() != null)
                && select("0", type.getEntityName() + " o", id, "").isEmpty();
    }

    /** The later tests are for converted, serialized and JSON values, whose classes may lack {@code equals}. */
    private boolean isEqual(BasicType<?> type, @Nullable Object one, @Nullable Object other) {
        return type.isEqual(one, other)
                || Objects.deepEquals(type.convertToRelationalValue(one), type.convertToRelationalValue(other))
                || Objects.deepEquals(type.disassemble(one, session, null), type.disassemble(other, session, null))
                || (type.getJavaTypeDescriptor() instanceof SerializableJavaType
                        && Arrays.equals(SerializationUtils.serialize(one), SerializationUtils.serialize(other)));
    }

    private @Nullable Object idOf(Type association, @Nullable Object entityOrId) {
        return association.getReturnedClass().isInstance(entityOrId)
                ? session.getFactory().getPersistenceUnitUtil().getIdentifier(entityOrId)
                : entityOrId;
    }

    /** Whether the column has dropped some digits of a value that the session has written in an earlier transaction. */
    private static boolean isRounded(@Nullable Object stored, @Nullable Object loaded) {
        if (stored instanceof BigDecimal column && loaded instanceof BigDecimal field) {
            return column.scale() > 0 && column.compareTo(field.setScale(column.scale(), RoundingMode.HALF_UP)) == 0;
        }
        Instant column = instantOf(stored);
        Instant field = instantOf(loaded);
        if (column != null && field != null) {
            int nanos = column.get(ChronoField.NANO_OF_SECOND);
            long unitNanos = nanos == 0 ? 1_000_000_000 : nanos % 1_000_000 == 0 ? 1_000_000 : 1_000;
            return Duration.between(column, field).abs().compareTo(Duration.ofNanos(unitNanos)) < 0;
        }
        return false;
    }

    @SuppressWarnings("JavaUtilDate") // an entity may have one
    private static @Nullable Instant instantOf(@Nullable Object value) {
        return switch (value) {
            case Date date -> Instant.ofEpochMilli(date.getTime());
            case LocalDateTime local -> local.toInstant(ZoneOffset.UTC);
            case LocalTime time -> Instant.EPOCH.plusNanos(time.toNanoOfDay());
            case Temporal time when time.isSupported(ChronoField.INSTANT_SECONDS) -> Instant.from(time);
            case null, default -> null;
        };
    }

    @Override
    public void close() {
        reader.close();
    }
}
