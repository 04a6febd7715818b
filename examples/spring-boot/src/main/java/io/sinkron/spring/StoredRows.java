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
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hibernate.LockMode;
import org.hibernate.StatelessSession;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.dialect.MySQLDialect;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.event.spi.EventSource;
import org.hibernate.metamodel.mapping.EntityDiscriminatorMapping;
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

    List<Object[]> select(String columns, String from, Object id, String rest) {
        return query(columns, from, id, rest).getResultList();
    }

    private SelectionQuery<Object[]> query(String columns, String from, Object id, String rest) {
        String query = "select " + columns + " from " + from + " where id(o) = :id " + rest;
        return reader.createSelectionQuery(query, Object[].class).setParameter("id", id);
    }

    /** Makes the further queries current even in an old snapshot of MySQL, which takes a locking read. */
    void readLatest(String clauseOfMySql) {
        lockClause = isMySql(session) ? " " + clauseOfMySql : "";
    }

    StoredCollections collections() {
        return new StoredCollections(session, this);
    }

    /** Compares a row that a flush is about to write. */
    boolean wouldOverwrite(EntityEntry entry) {
        readLatest("for update");
        return hasChanged(entry);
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

    boolean isSame(Type type, @Nullable Object stored, @Nullable Object loaded) {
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
    boolean isHidden(EntityType target, @Nullable Object id) {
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

    @Nullable
    Object idOf(Type association, @Nullable Object entityOrId) {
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
