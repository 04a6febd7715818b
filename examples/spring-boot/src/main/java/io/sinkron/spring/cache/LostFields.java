package io.sinkron.spring.cache;

import io.sinkron.Codec;
import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a field of a value whose content doesn't come back from JSON. A number or a collection that comes back as
 * another class doesn't count as lost, and neither does a time that comes back in another zone. A field that the
 * application has excluded is not read, so the search loads no lazy association.
 */
@NullMarked
final class LostFields {
    private final Function<Type, Codec<Object>> codecs;
    private final ExcludedFields excluded;
    private final Queue<Part> open = new ArrayDeque<>();
    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * An object that is still to be compared with its copy.
     *
     * @param copy the matching object in the decoded value; null if it is unknown, as for an element of a set
     * @param holder the field that has the object or its collection; null for the value itself
     */
    private record Part(
            Object value, @Nullable Object copy, @Nullable Field holder) {}

    private LostFields(Function<Type, Codec<Object>> codecs, ExcludedFields excluded) {
        this.codecs = codecs;
        this.excluded = excluded;
    }

    /** Returns a field whose content the copy has lost, searching outer objects first. Never fails. */
    static Optional<Field> find(
            Object value, @Nullable Object copy, Function<Type, Codec<Object>> codecs, ExcludedFields excluded) {
        LostFields search = new LostFields(codecs, excluded);
        search.add(value, copy, null);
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

    private void add(@Nullable Object value, @Nullable Object copy, @Nullable Field holder) {
        if (value != null && (isSimple(value) ? !isSame(value, copy) : seen.add(value))) {
            open.add(new Part(value, copy, holder));
        }
    }

    private Optional<Field> visit(Part part) throws Exception {
        Object value = part.value();
        Object copy = part.copy();
        Field holder = part.holder();
        Collection<?> elements = elements(value);
        if (isSimple(value)) {
            boolean isChanged = copy != null && (copy instanceof Enum || copy.getClass() == value.getClass());
            return Optional.ofNullable(isChanged ? holder : null);
        } else if (elements != null) {
            Collection<?> copies = elements(copy);
            if (holder != null
                    && copies != null
                    && count(copies) != count(elements)
                    && !excluded.isCustomized(holder)) {
                return Optional.of(holder);
            }
            addElements(part, elements, copies);
            return Optional.empty();
        } else if (ValueFields.of(value.getClass()).isEmpty()) {
            return Optional.empty();
        }
        if (copy == null || copy.getClass() == Object.class || !copy.getClass().isInstance(value)) {
            Codec<Object> codec = codecs.apply(value.getClass());
            copy = holder == null || !excluded.isCustomized(holder) ? codec.decode(codec.encode(value)) : null;
            // JSON may choose another class, such as Jackson's node for a smaller number, whose fields say nothing.
            copy = value.getClass().isInstance(copy) ? copy : null;
        }
        return copy == null ? Optional.empty() : compareFields(value, copy, holder);
    }

    private void addElements(Part part, Collection<?> elements, @Nullable Collection<?> copies) {
        if (part.value() instanceof Map<?, ?> map) {
            Map<?, ?> copied = part.copy() instanceof Map<?, ?> other ? new HashMap<>(other) : new HashMap<>();
            map.forEach((key, element) -> add(element, copied.get(key), part.holder()));
            return;
        }
        Iterator<?> copied = elements instanceof List && copies instanceof List && copies.size() == elements.size()
                ? copies.iterator()
                : Collections.emptyIterator();
        elements.forEach(element -> add(element, copied.hasNext() ? copied.next() : null, part.holder()));
    }

    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private Optional<Field> compareFields(Object value, Object copy, @Nullable Field holder) {
        for (Field field : excluded.remaining(value.getClass(), holder)) {
            Object content = ValueFields.read(field, value);
            Object copied = read(field, copy);
            if (content == null || content == copied) {
                continue;
            } else if (copied == null || (isSimple(content) && !content.equals(copied))) {
                // The field may only remember a result of hashCode or toString, which differs for an inexact copy.
                List<Object> results = computeResults(copy);
                Object computed = read(field, copy);
                boolean isHash = computed instanceof Integer hash && hash != 0;
                if (results.contains(computed) && (isHash || !Objects.equals(computed, copied))) {
                    continue;
                }
                copied = computed;
            }
            if (copied == null && !isEmpty(content)) {
                return Optional.of(field);
            }
            add(content, copied, field);
        }
        return Optional.empty();
    }

    private static @Nullable Object read(Field field, Object copy) {
        return field.getDeclaringClass().isInstance(copy) ? ValueFields.read(field, copy) : null;
    }

    /** Calls the methods whose results an object may compute lazily, and returns the results of those that work. */
    private static List<Object> computeResults(Object copy) {
        List<Object> results = new ArrayList<>();
        for (Supplier<Object> method : List.<Supplier<Object>>of(copy::hashCode, copy::toString)) {
            try {
                results.add(method.get());
            } catch (RuntimeException | StackOverflowError failed) {
                // The method may need the very field that is lost.
            }
        }
        return results;
    }

    /** Counts the elements that have content, because a mapper may omit the others. */
    private static long count(Collection<?> elements) {
        return elements.stream().filter(element -> !isEmpty(element)).count();
    }

    private static boolean isEmpty(@Nullable Object value) {
        Collection<?> elements = elements(value);
        return value == null || "".equals(value) || (elements != null && elements.isEmpty());
    }

    private static boolean isSame(Object value, @Nullable Object copy) {
        if (value instanceof BigDecimal number && copy instanceof BigDecimal copied) {
            return number.compareTo(copied) == 0;
        }
        return value.equals(copy);
    }

    private static boolean isSimple(Object value) {
        return value instanceof Enum || PlainData.valueClasses().contains(value.getClass());
    }

    /** Returns the elements of a collection, optional or object array, or the values of a map; otherwise null. */
    private static @Nullable Collection<?> elements(@Nullable Object value) {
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
