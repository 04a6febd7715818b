package io.sinkron.spring.cache;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a copy of a value can safely be returned in place of the value. That requires <i>plain data</i>: the
 * JDK's value classes and collections, arrays, and objects whose whole state is in their own fields. Plain data may
 * refer to one object twice, in which case the copy has two separate objects. Proxies and lazy collections are
 * recognized by their class, so none of their methods runs.
 */
@NullMarked
final class PlainData {
    private static final int MAX_DEPTH = 100;
    private static final int MAX_OBJECTS = 1_000_000;

    /** Immutable JDK classes whose instances are compared with {@code equals}, and not field by field. */
    private static final Set<Class<?>> VALUES = Set.of(
            String.class,
            Boolean.class,
            Character.class,
            Byte.class,
            Short.class,
            Integer.class,
            Long.class,
            Float.class,
            Double.class,
            BigInteger.class,
            BigDecimal.class,
            UUID.class,
            URI.class,
            Locale.class,
            Currency.class,
            OptionalInt.class,
            OptionalLong.class,
            OptionalDouble.class);

    private static final int UNFINISHED = -1;

    /**
     * The size of each visited object: 1 for the object itself, plus the sizes of its parts.
     * {@linkplain #isValue Simple values} such as strings count as 0. A part that is referenced twice counts twice,
     * because JSON writes it twice.
     */
    private final IdentityHashMap<Object, Integer> sizes = new IdentityHashMap<>();

    /** The copy that each object was last compared with, so that the comparison of a cycle ends. */
    private final IdentityHashMap<Object, Object> compared = new IdentityHashMap<>();

    private boolean hasCycle;

    private PlainData() {}

    /**
     * Checks a value, and returns whether it has a cycle of references.
     *
     * @throws IllegalArgumentException with the reason, if the value is not plain data
     */
    static boolean check(Object value) {
        PlainData walk = new PlainData();
        walk.visit(value, 0);
        return walk.hasCycle;
    }

    /** Checks that a value and its parts are plain data, and returns its size as defined at {@link #sizes}. */
    private int visit(@Nullable Object value, int depth) {
        if (value == null || isValue(value)) {
            return 0;
        }
        Class<?> type = value.getClass();
        Integer known = sizes.putIfAbsent(value, UNFINISHED);
        if (known != null && known == UNFINISHED) {
            require(declaresCycles(type), value, "refers to itself");
            hasCycle = true;
            return 0;
        } else if (known != null) {
            return known;
        }
        require(depth < MAX_DEPTH, value, "is nested more than " + MAX_DEPTH + " levels deep");
        if (value instanceof Collection || value instanceof Map) {
            require(CollectionKinds.isKnown(type), value, "is a view, a lazy collection or a custom collection");
            require(!(value instanceof SortedSet<?> set) || set.comparator() == null, value, "has a comparator");
            require(!(value instanceof SortedMap<?, ?> map) || map.comparator() == null, value, "has a comparator");
        } else if (!type.isArray() && !(value instanceof Optional) && !isDate(value)) {
            checkObject(value);
        }
        int size = 1;
        for (Object part : parts(value)) {
            size += visit(part, depth + 1);
            require(size <= MAX_OBJECTS, value, "has more than " + MAX_OBJECTS + " objects");
        }
        sizes.put(value, size);
        return size;
    }

    /**
     * Whether a class has the annotations that Jackson needs to write a cycle. Without them, Jackson would recurse
     * until the stack overflows.
     */
    private static boolean declaresCycles(Class<?> type) {
        return ValueFields.hasAnnotation(type, "JsonIdentityInfo")
                || Stream.<AnnotatedElement>concat(ValueFields.of(type).stream(), Stream.of(type.getMethods()))
                        .anyMatch(member -> ValueFields.hasAnnotation(member, "JsonManagedReference"));
    }

    private static void checkObject(Object value) {
        Class<?> type = value.getClass();
        require(ValueFields.haveWholeState(type), value, "has state that can't be compared with a copy from JSON");
        require(
                !(value instanceof Iterable || value instanceof Iterator),
                value,
                "cannot be inspected without loading or consuming its elements");
        require(
                !ValueFields.isProxy(type)
                        && ValueFields.of(type).stream()
                                .noneMatch(field -> field.getName().contains("$")),
                value,
                "is a proxy, or has generated state");
        require(
                !ValueFields.isConstant(value),
                value,
                "is a constant of its class, and a copy would not be the same object");
    }

    /**
     * Compares plain data with its copy, class by class and field by field, and collections in their order.
     *
     * @throws IllegalArgumentException if they differ; the message says where, but contains none of the data
     */
    static void checkSame(Object value, @Nullable Object copy) {
        new PlainData().compare(value, copy, "the value");
    }

    static boolean isSame(Object value, @Nullable Object copy) {
        try {
            checkSame(value, copy);
            return true;
        } catch (IllegalArgumentException different) {
            return false;
        }
    }

    @SuppressWarnings("ReferenceEquality") // checks whether these two instances were already compared
    private void compare(@Nullable Object value, @Nullable Object copy, Object place) {
        if (value == null || copy == null || value.getClass() != copy.getClass()) {
            if (value != null || copy != null) {
                throw new IllegalArgumentException(
                        name(place) + " is " + kind(value) + " and comes back from JSON as " + kind(copy));
            }
            return;
        }
        if (!isValue(value) && compared.put(value, copy) == copy) {
            return;
        }
        List<@Nullable Object> parts = parts(value);
        List<@Nullable Object> copies = parts(copy);
        boolean isWhole =
                isValue(value) || isDate(value) || (value.getClass().isArray() && !(value instanceof Object[]));
        if (isWhole ? !Objects.deepEquals(value, copy) : parts.size() != copies.size()) {
            throw new IllegalArgumentException(name(place) + " comes back from JSON with other content");
        }
        List<Field> fields = ValueFields.of(value.getClass());
        for (int i = 0; i < parts.size(); i++) {
            compare(parts.get(i), copies.get(i), i < fields.size() ? fields.get(i) : place);
        }
    }

    /**
     * Returns whether a value and all its parts are immutable, so that all callers may get the same object. An object
     * of an application's class qualifies only if all its state is in final fields.
     */
    static boolean isImmutable(@Nullable Object value) {
        return isImmutable(value, 0);
    }

    private static boolean isImmutable(@Nullable Object value, int depth) {
        if (value == null || isValue(value)) {
            return true;
        }
        Class<?> type = value.getClass();
        boolean isFixed = value instanceof Optional
                || CollectionKinds.isImmutable(type)
                || (!type.isArray()
                        && ValueFields.haveWholeState(type)
                        && ValueFields.of(type).stream().allMatch(field -> Modifier.isFinal(field.getModifiers())));
        return isFixed && depth < MAX_DEPTH && parts(value).stream().allMatch(part -> isImmutable(part, depth + 1));
    }

    /** Returns the objects that a value refers to; for a map, each key and its value. */
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read the result
    static List<@Nullable Object> parts(Object value) {
        if (isValue(value)) {
            return List.of();
        }
        List<@Nullable Object> parts = new ArrayList<>();
        if (value instanceof Collection<?> elements) {
            parts.addAll(elements);
        } else if (value instanceof Map<?, ?> map) {
            map.forEach((key, mapped) -> {
                parts.add(key);
                parts.add(mapped);
            });
        } else if (value instanceof Optional<?> optional) {
            parts.add(optional.orElse(null));
        } else if (value instanceof Object[] array) {
            parts.addAll(Arrays.asList(array));
        } else {
            ValueFields.of(value.getClass()).forEach(field -> parts.add(ValueFields.read(field, value)));
        }
        return parts;
    }

    static Set<Class<?>> valueClasses() {
        return VALUES;
    }

    static boolean isValue(Object value) {
        Class<?> type = value.getClass();
        return VALUES.contains(type)
                || value instanceof Enum
                || type.getPackageName().equals("java.time");
    }

    private static boolean isDate(Object value) {
        return value instanceof Date && ValueFields.isOfJdk(value.getClass());
    }

    private static String name(Object place) {
        return place instanceof Field field
                ? "the field " + field.getDeclaringClass().getName() + "." + field.getName()
                : place.toString();
    }

    private static String kind(@Nullable Object value) {
        return value == null ? "null" : "a " + value.getClass().getName();
    }

    private static void require(boolean holds, Object value, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(kind(value) + " " + otherwise);
        }
    }
}
