package io.sinkron.spring;

import jakarta.persistence.OptimisticLockException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.hibernate.SessionEventListener;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.event.spi.EventSource;
import org.hibernate.type.Type;
import org.jspecify.annotations.NullMarked;

/**
 * Watches the collections, embeddables and other mutable values that a refresh takes out of an entity. The caller may
 * still have them, and Hibernate would silently ignore their changes, so the next flush fails instead.
 */
@NullMarked
@SuppressWarnings("serial") // the listener's interface is serializable, but these sessions never are
final class ReplacedValues implements SessionEventListener {
    private final EntityEntry owner;
    private final List<BooleanSupplier> changes = new ArrayList<>();

    private ReplacedValues(EntityEntry owner) {
        this.owner = owner;
    }

    /** Runs the refresh of one entity, and begins to watch the values that it has replaced in any of these entities. */
    static void watch(EntityEntry refreshed, List<Object> entities, EventSource session, Runnable refresh) {
        var values = valuesOf(entities, session);
        refresh.run();
        valuesOf(entities, session).keySet().forEach(values::remove);
        ReplacedValues replaced = new ReplacedValues(refreshed);
        var factory = session.getFactory();
        values.forEach((value, type) -> {
            if (value instanceof PersistentCollection<?> collection) {
                replaced.changes.add(collection::isDirty);
            } else if (isMutableValue(type) && type.getReturnedClass().isInstance(value)) {
                Object copy = type.deepCopy(value, factory);
                if (type.isEqual(value, copy, factory)) {
                    replaced.changes.add(() -> !type.isEqual(value, copy, factory));
                }
            }
        });
        if (!replaced.changes.isEmpty()) {
            session.addEventListeners(replaced);
        }
    }

    /** Returns the entities' attribute values, their collections and the mutable elements of those, with their types. */
    private static IdentityHashMap<Object, Type> valuesOf(List<Object> entities, EventSource session) {
        var types = new IdentityHashMap<Object, Type>();
        for (Object entity : entities) {
            EntityEntry entry = session.getPersistenceContextInternal().getEntry(entity);
            if (entry != null) {
                Object[] values = entry.getPersister().getValues(entity);
                for (int i = 0; i < values.length; i++) {
                    types.put(values[i], entry.getPersister().getPropertyTypes()[i]);
                }
                StoredRows.collectionsOf(entry)
                        .filter(each -> each.getRole() != null)
                        .forEach(collection -> {
                            var role = StoredCollections.typeOf(collection, session);
                            @SuppressWarnings("removal") // Hibernate 7 has no other way to the Type of an element
                            Type element = role.getElementType();
                            types.put(collection, element);
                            if (collection.wasInitialized() && isMutableValue(element)) {
                                collection
                                        .entries(role)
                                        .forEachRemaining(each -> types.put(collection.getElement(each), element));
                            }
                        });
            }
        }
        return types;
    }

    private static boolean isMutableValue(Type type) {
        return type.isMutable() && !type.isAssociationType();
    }

    @Override
    public void flushStart() {
        if (changes.stream().anyMatch(BooleanSupplier::getAsBoolean)) {
            changes.clear();
            throw new OptimisticLockException("The entity " + owner.getEntityName() + " with the id " + owner.getId()
                    + " was refreshed for a @WithLock method, and a collection or an embedded value from before that has"
                    + " been changed. Repeat the transaction, or get that value from the entity inside the method");
        }
    }
}
