package io.sinkron.spring.cache;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.UUID;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Describes a part of a key by its fields, where its {@code toString()} is missing or may leave something out.
 *
 * <p>Equal keys must get the same description, or an eviction would miss its entry. So if a class overrides
 * {@code equals}, only the fields that this method compares are described. They are found by experiment: a field
 * doesn't count if a copy of the object without that field is still equal to the object.
 */
@NullMarked
final class KeyFields implements KeyText.Parts {
    /**
     * The maximum number of objects in one description. Without a limit, describing a key that refers to a service or a
     * database session could traverse the whole heap.
     */
    private static final int MAX_OBJECTS = 1_000;

    private static final int MAX_DEPTH = 20;
    private static final SpringObjenesis BLANKS = new SpringObjenesis();

    private static final ClassValue<Boolean> HAS_EQUALS = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return ClassUtils.getMethod(type, "equals", Object.class).getDeclaringClass() != Object.class;
        }
    };

    /**
     * Random names that identify objects which can't be described by their fields. A name lasts as long as its object.
     */
    private static final Map<Object, String> NAMES = Collections.synchronizedMap(new WeakHashMap<>());

    private final boolean isExact;
    private int objects;
    private int depth;

    private KeyFields(boolean isExact) {
        this.isExact = isExact;
    }

    /**
     * Returns whether this object's text from {@link KeyText} may omit some state, so that an unequal object could have
     * the same text.
     */
    static boolean hidesState(Object part) {
        if (part instanceof String
                || part instanceof Long
                || part instanceof Integer
                || part instanceof Enum
                || KeyText.isContainer(part)) {
            return false;
        }
        return !ValueFields.isOfJdk(part.getClass())
                || part instanceof ByteBuffer
                || part instanceof Map.Entry
                || hasNanoseconds(part)
                || KeyText.isWithoutText(part);
    }

    /**
     * Whether this is a {@code Timestamp} with a fraction of a millisecond, which a date's key text omits. The class is
     * compared by name, because the runtime may lack the module java.sql.
     */
    private static boolean hasNanoseconds(Object part) {
        return part instanceof Date date
                && part.getClass().getName().equals("java.sql.Timestamp")
                && !date.toInstant().truncatedTo(ChronoUnit.MILLIS).equals(date.toInstant());
    }

    /** Returns a description that is the same for equal objects in every process. Unequal objects may share it too. */
    static String portable(Object part) {
        String described = tryToDescribe(part, false);
        return described != null ? described : part.getClass().getName();
    }

    /** Returns a description that differs for objects with different content. It may be valid in this process only. */
    static String exact(Object part) {
        boolean isOnlyItself = !HAS_EQUALS.get(part.getClass()) && KeyText.isWithoutText(part);
        String described = isOnlyItself ? null : tryToDescribe(part, true);
        return described != null ? described : name(part);
    }

    private static String name(Object part) {
        return NAMES.computeIfAbsent(part, unnamed -> "@" + UUID.randomUUID());
    }

    private static @Nullable String tryToDescribe(Object part, boolean isExact) {
        try {
            return new KeyFields(isExact).write(part);
        } catch (Exception | StackOverflowError | LinkageError undescribable) {
            return null;
        }
    }

    @Override
    public @Nullable String write(Object part) {
        if (!hidesState(part)) {
            return null;
        }
        Assert.isTrue(++objects <= MAX_OBJECTS && ++depth <= MAX_DEPTH, "too many objects");
        String content = ValueFields.isOfJdk(part.getClass()) ? ofJdk(part) : ofApplication(part);
        depth--;
        return part.getClass().getName() + content;
    }

    private String ofJdk(Object part) {
        if (part instanceof ByteBuffer buffer) {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.duplicate().get(bytes);
            return Arrays.toString(bytes);
        } else if (part instanceof Map.Entry<?, ?> pair) {
            return KeyText.whole(Arrays.asList(pair.getKey(), pair.getValue()), this);
        } else if (part instanceof Date date) {
            return date.toInstant().toString();
        }
        return isExact ? name(part) : "";
    }

    private String ofApplication(Object part) {
        Class<?> type = part.getClass();
        Assert.isTrue(ValueFields.haveWholeState(type) && !ValueFields.isProxy(type), "hidden state");
        boolean hasEquals = HAS_EQUALS.get(type);
        StringJoiner text = new StringJoiner(",", "{", "}");
        for (Field field : hasEquals ? compared(part) : isExact ? ValueFields.of(type) : List.<Field>of()) {
            Object value = ValueFields.read(field, part);
            // A collection whose class isn't the JDK's may load its elements when it is read. Accept that only if the
            // key's own equals() compares the field.
            boolean mayBeLazy =
                    (value instanceof Collection || value instanceof Map) && !ValueFields.isOfJdk(value.getClass());
            Assert.isTrue(hasEquals || !mayBeLazy, "a lazy collection");
            text.add(field.getName() + "=" + KeyText.whole(value, this));
        }
        return text.toString();
    }

    /**
     * Returns the fields that the object's {@code equals} depends on. Each field in turn is left out of a copy, and is
     * dropped from the result if the copy still equals the object.
     */
    private static List<Field> compared(Object part) {
        List<Field> needed = ValueFields.of(part.getClass());
        Assert.isTrue(equalsCopy(part, needed), "equal to itself alone");
        for (Field field : ValueFields.of(part.getClass())) {
            List<Field> fewer = new ArrayList<>(needed);
            fewer.remove(field);
            if (equalsCopy(part, fewer)) {
                needed = fewer;
            }
        }
        return needed;
    }

    private static boolean equalsCopy(Object part, List<Field> fields) {
        Object copy = BLANKS.newInstance(part.getClass(), true);
        fields.forEach(field -> ReflectionUtils.setField(field, copy, ValueFields.read(field, part)));
        try {
            return part.equals(copy);
        } catch (Exception | AssertionError needsField) {
            return false;
        }
    }
}
