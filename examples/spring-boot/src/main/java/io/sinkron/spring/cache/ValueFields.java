package io.sinkron.spring.cache;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Reads the state of an application's objects without calling their methods, which might load a lazy association. */
@NullMarked
final class ValueFields {
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            for (Class<?> at = type; at != null && !isOfJdk(at); at = at.getSuperclass()) {
                Stream.of(at.getDeclaredFields())
                        .sorted(Comparator.comparing(Field::getName))
                        .forEach(fields::add);
            }
            fields.forEach(Field::trySetAccessible);
            return List.copyOf(fields);
        }
    };

    private static final ClassValue<List<Field>> INSTANCE_FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return FIELDS.get(type).stream()
                    .filter(field -> !Modifier.isStatic(field.getModifiers()))
                    .toList();
        }
    };

    private static final ClassValue<List<Field>> COMPONENTS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return Stream.of(type.getRecordComponents())
                    .map(part -> named(type, part.getName()))
                    .toList();
        }
    };

    private ValueFields() {}

    static Field named(Class<?> type, String name) {
        Field field = Objects.requireNonNull(ReflectionUtils.findField(type, name), name);
        ReflectionUtils.makeAccessible(field);
        return field;
    }

    /** Returns the values of a record's fields, in the order of its constructor. */
    static List<@Nullable Object> components(Object record) {
        List<@Nullable Object> parts = new ArrayList<>();
        for (Field field : COMPONENTS.get(record.getClass())) {
            parts.add(read(field, record));
        }
        return parts;
    }

    static boolean isOfJdk(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
    }

    /**
     * Returns the instance fields of a class and its superclasses, except those that a JDK class declares. Their order
     * is the same in every process.
     */
    static List<Field> of(Class<?> type) {
        return INSTANCE_FIELDS.get(type);
    }

    /**
     * Returns whether {@link #of} covers all the state of a class, which means that the class is not the JDK's, and its
     * nearest JDK superclass is {@code Object}, {@code Record} or {@code Number}.
     */
    static boolean haveWholeState(Class<?> type) {
        Class<?> base = type;
        while (!isOfJdk(base)) {
            base = Objects.requireNonNull(base.getSuperclass());
        }
        return !isOfJdk(type) && (base == Object.class || base == Record.class || base == Number.class);
    }

    static boolean isProxy(Class<?> type) {
        return type.isSynthetic()
                || type.getName().contains("$$")
                || type.getName().contains("$HibernateProxy");
    }

    /** Looks for an annotation of Jackson by its name, because the application may lack Jackson. */
    static boolean hasAnnotation(AnnotatedElement element, String simpleName) {
        return Stream.of(element.getAnnotations())
                .anyMatch(found -> found.annotationType().getSimpleName().equals(simpleName));
    }

    /**
     * Returns whether a static field of the object's class, or of a superclass outside the JDK, refers to the object.
     * Programs may compare such a constant with {@code ==}, so a copy can't replace it.
     */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    static boolean isConstant(Object value) {
        for (Field field : FIELDS.get(value.getClass())) {
            if (Modifier.isStatic(field.getModifiers())
                    && field.getType().isInstance(value)
                    && read(field, null) == value) {
                return true;
            }
        }
        return false;
    }

    /** @throws IllegalStateException if the field's module isn't open */
    static @Nullable Object read(Field field, @Nullable Object owner) {
        return ReflectionUtils.getField(field, owner);
    }
}
