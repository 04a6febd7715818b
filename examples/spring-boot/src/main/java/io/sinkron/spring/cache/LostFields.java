package io.sinkron.spring.cache;

import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a field of a value whose content doesn't come back from JSON. A number or a collection that comes back as
 * another class doesn't count as lost, and neither does a time that comes back in another zone.
 *
 * <p>The result is used only for a warning, so only a part of a large value is searched. The search descends only into
 * fields that were written to the JSON, and so loads no lazy association.
 */
@NullMarked
final class LostFields {
    private static final int MAX_OBJECTS = 256;
    private static final int MAX_COPIES = 16;

    private final Copier copier;
    private final Queue<Part> open = new ArrayDeque<>();
    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private int copies;

    /** Copies an object by writing it as JSON and reading that JSON back as the same class. */
    interface Copier {
        @Nullable
        Object copy(Object value) throws Exception;
    }

    /**
     * An object that is still to be compared with its copy.
     *
     * @param copy the matching object in the decoded value; null if it is unknown, as for an element of a set or a map
     * @param isInField whether the object was reached through a field. It must then not be serialized on its own,
     *     because the field's annotations may exclude parts of it
     */
    private record Part(Object value, @Nullable Object copy, boolean isInField) {}

    private LostFields(Copier copier) {
        this.copier = copier;
    }

    /** Returns a field whose content the copy has lost, searching outer objects first. Never fails. */
    static Optional<Field> find(Object value, @Nullable Object copy, Copier copier) {
        LostFields search = new LostFields(copier);
        search.add(value, copy, false);
        Optional<Field> lost = Optional.empty();
        while (lost.isEmpty() && !search.open.isEmpty()) {
            try {
                lost = search.visit(search.open.remove());
            } catch (Exception | StackOverflowError | LinkageError unreadable) {
                // This part can't be read on its own, which says nothing about its fields.
            }
        }
        return lost;
    }

    private void add(@Nullable Object value, @Nullable Object copy, boolean isInField) {
        if (value != null && !isSimple(value) && seen.size() < MAX_OBJECTS && seen.add(value)) {
            open.add(new Part(value, copy, isInField));
        }
    }

    private Optional<Field> visit(Part part) throws Exception {
        Object value = part.value();
        Collection<?> elements = elements(value);
        if (elements != null) {
            Iterator<?> copied =
                    value instanceof List && part.copy() instanceof List<?> list && list.size() == elements.size()
                            ? list.iterator()
                            : Collections.emptyIterator();
            elements.stream()
                    .limit(MAX_OBJECTS)
                    .forEachOrdered(element -> add(element, copied.hasNext() ? copied.next() : null, part.isInField()));
            return Optional.empty();
        } else if (ValueFields.of(value.getClass()).isEmpty()) {
            return Optional.empty();
        }
        Object copy = part.copy();
        if (copy == null || !copy.getClass().isInstance(value)) {
            copy = !part.isInField() && copies++ < MAX_COPIES ? copier.copy(value) : null;
        }
        return copy == null ? Optional.empty() : compareFields(value, copy);
    }

    private Optional<Field> compareFields(Object value, Object copy) {
        for (Field field : ValueFields.of(value.getClass())) {
            Object content = ValueFields.read(field, value);
            // Skip generated fields and back references. Jackson restores a back reference only when it reads the
            // parent object, so a copy of the child alone lacks it.
            if (content == null
                    || field.getName().contains("$")
                    || ValueFields.hasAnnotation(field, "JsonBackReference")) {
                continue;
            }
            Object copied = field.getDeclaringClass().isInstance(copy) ? ValueFields.read(field, copy) : null;
            // A field that JSON omits may be lazily loaded. Comparing it below is safe, because PlainData compares the
            // classes first, and doesn't touch the content if they differ.
            if (copied == content) {
                continue;
            }
            boolean isHidden = !DirectCalls.mayBeWritten(field);
            if (copied == null || (isHidden ? !PlainData.isSame(content, copied) : isLost(content, copied))) {
                return Optional.of(field);
            } else if (!isHidden) {
                add(content, copied, true);
            }
        }
        return Optional.empty();
    }

    private static boolean isLost(Object content, Object copied) {
        return isSimple(content)
                ? content.getClass() == copied.getClass() && !content.equals(copied)
                : isEmpty(copied) && !isEmpty(content);
    }

    private static boolean isSimple(Object value) {
        return value instanceof Enum || PlainData.valueClasses().contains(value.getClass());
    }

    private static boolean isEmpty(Object value) {
        Collection<?> elements = elements(value);
        return elements != null && elements.isEmpty();
    }

    /** Returns the elements of a collection, optional or object array, or the values of a map; otherwise null. */
    private static @Nullable Collection<?> elements(Object value) {
        if (value instanceof Map<?, ?> map) {
            return map.values();
        } else if (value instanceof Optional<?> optional) {
            return optional.stream().toList();
        } else if (value instanceof Object[] array) {
            return Arrays.asList(array);
        }
        return value instanceof Collection<?> collection ? collection : null;
    }
}
