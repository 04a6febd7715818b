package io.sinkron.spring.cache;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.StringUtils;

/**
 * Finds a field of a value whose content doesn't come back from JSON. A number or a collection that comes back as
 * another class doesn't count as lost, and neither does a time that comes back in another zone. A field that the
 * application has excluded is not read, so the search loads no lazy association.
 */
@NullMarked
final class LostFields {
    private static final ClassValue<List<Field>> EXPECTED = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            return ValueFields.of(type).stream()
                    .filter(field -> !isExcluded(type, field))
                    .toList();
        }
    };

    private final Copier copier;
    private final Queue<Part> open = new ArrayDeque<>();
    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());

    /** Copies an object by writing it as JSON and reading that JSON back as the same class. */
    interface Copier {
        @Nullable
        Object copy(Object value) throws Exception;
    }

    /**
     * An object that is still to be compared with its copy.
     *
     * @param copy the matching object in the decoded value; null if it is unknown, as for an element of a set
     * @param holder the field that has the object or its collection; null for the value itself
     */
    private record Part(
            Object value, @Nullable Object copy, @Nullable Field holder) {}

    private LostFields(Copier copier) {
        this.copier = copier;
    }

    /** Returns a field whose content the copy has lost, searching outer objects first. Never fails. */
    static Optional<Field> find(Object value, @Nullable Object copy, Copier copier) {
        LostFields search = new LostFields(copier);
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
        if (value != null && (isSimple(value) ? !value.equals(copy) : seen.add(value))) {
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
            if (holder != null && copies != null && copies.size() != elements.size() && !isCustomized(holder)) {
                return Optional.of(holder);
            }
            addElements(part, elements, copies);
            return Optional.empty();
        } else if (ValueFields.of(value.getClass()).isEmpty()) {
            return Optional.empty();
        }
        if (copy == null || copy.getClass() == Object.class || !copy.getClass().isInstance(value)) {
            copy = holder == null || !isCustomized(holder) ? copier.copy(value) : null;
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

    private Optional<Field> compareFields(Object value, Object copy, @Nullable Field holder) {
        for (Field field : EXPECTED.get(value.getClass())) {
            Object content = ValueFields.read(field, value);
            Object copied = field.getDeclaringClass().isInstance(copy) ? ValueFields.read(field, copy) : null;
            if (content == null || content == copied || (holder != null && ignores(declarations(holder), field))) {
                continue;
            }
            Collection<?> elements = elements(content);
            if (copied == null && !"".equals(content) && (elements == null || !elements.isEmpty())) {
                return Optional.of(field);
            }
            add(content, copied, field);
        }
        return Optional.empty();
    }

    /**
     * Returns whether the application has kept a field out of JSON on purpose. Generated fields and back references
     * count too: Jackson restores a back reference only when it reads the parent, so a copy of the child lacks it.
     */
    private static boolean isExcluded(Class<?> type, Field field) {
        return !DirectCalls.mayBeWritten(field)
                || field.getName().contains("$")
                || ValueFields.hasAnnotation(field.getType(), "JsonIgnoreType")
                || ignores(Stream.<Class<?>>iterate(type, at -> at != null, Class::getSuperclass), field)
                || declarations(type, field)
                        .anyMatch(at -> ValueFields.hasAnnotation(at, "JsonIgnore")
                                || ValueFields.hasAnnotation(at, "JsonBackReference"));
    }

    /** Returns whether one of the elements has a {@code @JsonIgnoreProperties} that names the field. */
    private static boolean ignores(Stream<? extends AnnotatedElement> elements, Field field) {
        return elements.flatMap(element -> Stream.of(element.getAnnotations()))
                .anyMatch(found -> found.annotationType().getSimpleName().equals("JsonIgnoreProperties")
                        && AnnotationUtils.getValue(found) instanceof String[] names
                        && List.of(names).contains(field.getName()));
    }

    /** Returns whether a field's annotations may leave out parts of its content, or write it in their own way. */
    private static boolean isCustomized(Field field) {
        return declarations(field)
                .flatMap(element -> Stream.of(element.getAnnotations()))
                .map(found -> found.annotationType().getSimpleName())
                .anyMatch(name -> name.startsWith("Json") && !name.equals("JsonProperty"));
    }

    private static Stream<AnnotatedElement> declarations(Field field) {
        return declarations(field.getDeclaringClass(), field);
    }

    /** Returns a field and its accessors, any of which may have Jackson's annotations for the property. */
    private static Stream<AnnotatedElement> declarations(Class<?> type, Field field) {
        String name = StringUtils.capitalize(field.getName());
        List<String> accessors = List.of(field.getName(), "get" + name, "is" + name, "set" + name);
        return Stream.concat(
                Stream.of(field), Stream.of(type.getMethods()).filter(method -> accessors.contains(method.getName())));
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
