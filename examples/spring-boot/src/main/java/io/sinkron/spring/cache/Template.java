package io.sinkron.spring.cache;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.objenesis.instantiator.ObjectInstantiator;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Makes copies of a decoded value, which is several times faster than decoding it again. The copies share only their
 * immutable parts. Immutable.
 */
@NullMarked
final class Template implements Supplier<Object> {
    /** A generous estimate of the heap that a small object needs, without its content. */
    private static final int OBJECT_BYTES = 48;

    private static final ClassValue<Maker> MAKERS = new ClassValue<>() {
        @Override
        protected Maker computeValue(Class<?> type) {
            return type.isRecord() ? recordMaker(type) : beanMaker(type);
        }
    };

    /** Builds an object from its parts, such as its field values or elements. Each call gets a fresh array. */
    private interface Maker {
        Object make(@Nullable Object[] parts) throws ReflectiveOperationException;
    }

    private final Maker maker;

    /** Each part is immutable, or is itself a template. */
    private final @Nullable Object[] parts;

    private Template(Object value, Set<Object> seen) {
        Assert.isTrue(seen.add(value), "the value refers to a mutable object twice");
        maker = makerOf(value);
        parts = (value instanceof Record ? ValueFields.components(value) : PlainData.parts(value)).toArray();
        for (int i = 0; i < parts.length; i++) {
            Object part = parts[i];
            if (part != null && !isShareable(part)) {
                parts[i] = new Template(part, seen);
            }
        }
    }

    /**
     * Whether a part is immutable, so that all copies may share it. Final fields prove that only in a record, because
     * Jackson and Hibernate overwrite the final fields of other classes, such as a Kotlin {@code val}.
     */
    private static boolean isShareable(@Nullable Object part) {
        if (part == null || PlainData.isValue(part)) {
            return true;
        }
        boolean isFixed =
                part instanceof Record || part instanceof Optional || CollectionKinds.isImmutable(part.getClass());
        return isFixed && PlainData.parts(part).stream().allMatch(Template::isShareable);
    }

    /** Returns a template that shares no mutable part with the value, or null if the value can't be copied exactly. */
    static @Nullable Template of(Object value) {
        try {
            Assert.isTrue(!PlainData.check(value), "the value has a cycle");
            Template template = new Template(value, Collections.newSetFromMap(new IdentityHashMap<>()));
            PlainData.checkSame(value, template.get());
            return template;
        } catch (Exception | StackOverflowError | LinkageError uncopyable) {
            return null;
        }
    }

    /**
     * Returns a generous estimate of the heap that the template of a value needs. The value must have no reference
     * cycle.
     */
    static long estimateBytes(@Nullable Object value) {
        if (value == null || value instanceof Enum || value instanceof Boolean) {
            return 0;
        } else if (PlainData.isValue(value)) {
            return OBJECT_BYTES
                    + (value instanceof String ? 2L : 4L) * value.toString().length();
        } else if (ClassUtils.isPrimitiveArray(value.getClass())) {
            return 2L * OBJECT_BYTES + (long) Array.getLength(value) * (value instanceof byte[] ? 1 : Long.BYTES);
        }
        long bytes = OBJECT_BYTES;
        for (Object part : PlainData.parts(value)) {
            bytes += Long.BYTES + estimateBytes(part);
        }
        return bytes;
    }

    @Override
    public Object get() {
        @Nullable Object[] own = parts.clone();
        for (int i = 0; i < own.length; i++) {
            if (own[i] instanceof Template part) {
                own[i] = part.get();
            }
        }
        try {
            return maker.make(own);
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException("A cached value could not be copied for its caller; see the cause", failed);
        }
    }

    @SuppressWarnings("JavaUtilDate") // an application's value may contain a Date
    private static Maker makerOf(Object value) {
        Class<?> type = value.getClass();
        if (value instanceof EnumSet<?> set) {
            EnumSet<?> own = set.clone();
            return parts -> own.clone();
        } else if (value instanceof HashSet) {
            return parts -> fill(type == HashSet.class ? new HashSet<>() : new LinkedHashSet<>(), parts);
        } else if (value instanceof Collection || value instanceof Map) {
            Function<Object, Object> kind = CollectionKinds.makerOf(value);
            return value instanceof Map
                    ? parts -> kind.apply(pairs(parts))
                    : parts -> kind.apply(new ArrayList<>(Arrays.asList(parts)));
        } else if (value instanceof Object[]) {
            return parts -> copyArray(parts, type);
        } else if (type.isArray()) {
            Object own = copyArray(value, type);
            return parts -> copyArray(own, type);
        } else if (value instanceof Optional) {
            return parts -> Optional.ofNullable(parts[0]);
        } else if (value instanceof Date date) {
            Date own = (Date) date.clone();
            return parts -> own.clone();
        }
        return MAKERS.get(type);
    }

    /** Adds one element at a time, as Jackson does, so that a hash table gets the original's capacity and order. */
    private static Object fill(Set<@Nullable Object> empty, @Nullable Object[] parts) {
        Collections.addAll(empty, parts);
        return empty;
    }

    private static Object pairs(@Nullable Object[] parts) {
        Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
        for (int i = 0; i < parts.length; i += 2) {
            map.put(parts[i], parts[i + 1]);
        }
        return map;
    }

    private static Object copyArray(Object array, Class<?> type) {
        Object copy = Array.newInstance(type.getComponentType(), Array.getLength(array));
        System.arraycopy(array, 0, copy, 0, Array.getLength(array));
        return copy;
    }

    private static Maker recordMaker(Class<?> type) {
        Class<?>[] parameters = Stream.of(type.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new);
        try {
            return ReflectionUtils.accessibleConstructor(type, parameters)::newInstance;
        } catch (NoSuchMethodException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private static Maker beanMaker(Class<?> type) {
        ObjectInstantiator<?> blanks = new SpringObjenesis().getInstantiatorOf(type);
        Field[] fields = ValueFields.of(type).toArray(Field[]::new);
        return parts -> {
            Object copy = blanks.newInstance();
            for (int i = 0; i < fields.length; i++) {
                fields[i].set(copy, parts[i]);
            }
            return copy;
        };
    }
}
