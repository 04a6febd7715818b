package io.sinkron.spring.cache;

import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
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
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a copy of a value can stand for the value. Plain data is a tree of the JDK's values and collections,
 * arrays, and objects whose fields have their whole state. Proxies and lazy collections are recognized by their class,
 * so none of their methods runs.
 */
@NullMarked
final class PlainData {
    private static final int MAX_DEPTH = 100;
    private static final int MAX_OBJECTS = 1_000_000;

    /** Immutable classes whose {@code equals} compares all their state. */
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

    private final Set<Object> mutables = Collections.newSetFromMap(new IdentityHashMap<>());
    private int objects;

    private PlainData() {}

    /** @throws IllegalArgumentException with the reason, if the value is no plain data */
    static void check(Object value) {
        new PlainData().visit(value, 0);
    }

    private void visit(@Nullable Object value, int depth) {
        if (value == null || isValue(value)) {
            return;
        }
        require(depth < MAX_DEPTH, value, "is nested more than " + MAX_DEPTH + " levels deep");
        require(++objects <= MAX_OBJECTS, value, "is one of more than " + MAX_OBJECTS + " objects");
        Class<?> type = value.getClass();
        if (value instanceof Collection || value instanceof Map) {
            require(CollectionKinds.isKnown(type), value, "is a view, a lazy collection or a collection of its own");
            require(!(value instanceof SortedSet<?> set) || set.comparator() == null, value, "has a comparator");
            require(!(value instanceof SortedMap<?, ?> map) || map.comparator() == null, value, "has a comparator");
        } else if (!type.isArray() && !(value instanceof Optional) && !isDate(value)) {
            checkObject(value);
        }
        boolean isImmutable = value instanceof Record || value instanceof Optional || CollectionKinds.isImmutable(type);
        require(isImmutable || mutables.add(value), value, "is referred to twice, and would come back as two objects");
        for (Object part : parts(value)) {
            visit(part, depth + 1);
        }
    }

    private static void checkObject(Object value) {
        Class<?> type = value.getClass();
        Class<?> base = type;
        while (!ValueFields.isOfJdk(base)) {
            base = Objects.requireNonNull(base.getSuperclass());
        }
        require(
                !ValueFields.isOfJdk(type) && (base == Object.class || base == Record.class || base == Number.class),
                value,
                "has state that can't be compared");
        require(!(value instanceof Iterable || value instanceof Iterator), value, "may load or consume its elements");
        require(
                !type.isSynthetic()
                        && !type.getName().contains("$$")
                        && ValueFields.of(type).stream()
                                .noneMatch(field -> field.getName().contains("$")),
                value,
                "is a proxy, or has generated state");
        require(!ValueFields.isConstant(value), value, "is a constant of its class");
    }

    /**
     * Compares plain data with its copy, class by class and field by field, and collections in their order.
     *
     * @throws IllegalArgumentException with the place of the first difference, but without the data
     */
    static void checkSame(Object value, @Nullable Object copy) {
        compare(value, copy, "the value");
    }

    private static void compare(@Nullable Object value, @Nullable Object copy, Object place) {
        if (value == null || copy == null || value.getClass() != copy.getClass()) {
            if (value != null || copy != null) {
                throw new IllegalArgumentException(
                        name(place) + " is " + kind(value) + " and comes back from JSON as " + kind(copy));
            }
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

    /** Returns the objects that a value refers to; for a map, each key and its value. */
    private static List<@Nullable Object> parts(Object value) {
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

    private static boolean isValue(Object value) {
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
