package io.sinkron.spring;

import jakarta.persistence.OptimisticLockException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.hibernate.SessionEventListener;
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

    /** Begins to watch the present values of an entity that is about to be refreshed. */
    static void watch(Object entity, EntityEntry entry, EventSource session) {
        ReplacedValues replaced = new ReplacedValues(entry);
        StoredRows.collectionsOf(entry).forEach(collection -> replaced.changes.add(collection::isDirty));
        Type[] types = entry.getPersister().getPropertyTypes();
        Object[] values = entry.getPersister().getValues(entity);
        var factory = session.getFactory();
        for (int i = 0; i < types.length; i++) {
            Type type = types[i];
            Object value = values[i];
            if (type.isMutable()
                    && !type.isAssociationType()
                    && type.getReturnedClass().isInstance(value)) {
                Object copy = type.deepCopy(value, factory);
                if (type.isEqual(value, copy, factory)) {
                    replaced.changes.add(() -> !type.isEqual(value, copy, factory));
                }
            }
        }
        if (!replaced.changes.isEmpty()) {
            session.addEventListeners(replaced);
        }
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
