package io.sinkron.spring.cache;

import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;

/**
 * Preserves the classes of the JDK's collections, which JSON loses: {@code List.of(…)} would come back as a mutable
 * {@code ArrayList}. A <i>kind</i> is a number from 0 to 15 for one of these classes. The writer lists the kinds of a
 * value's collections, and the reader walks the decoded value in the same order. The numbers are a stored format.
 */
@NullMarked
@SuppressWarnings("JdkObsolete") // an application's value may have a LinkedList
final class CollectionKinds {
    /** The kind of a collection that stays as the codec has decoded it. */
    static final int AS_DECODED = 0;

    /** The kind of {@code List.of}. */
    private static final int NULL_FREE_LIST = 1;

    /**
     * The kind of {@code Stream.toList}, whose result has the same class as that of {@code List.of}, but permits null.
     */
    private static final int STREAMED_LIST = 2;

    private static final List<Function<Object, Object>> MAKERS = List.of(
            decoded -> decoded,
            decoded -> List.copyOf(elements(decoded)),
            decoded -> elements(decoded).stream().toList(),
            decoded -> Arrays.asList(elements(decoded).toArray()),
            decoded -> Collections.emptyList(),
            decoded -> Collections.singletonList(elements(decoded).iterator().next()),
            decoded -> new LinkedList<>(elements(decoded)),
            decoded -> Set.copyOf(elements(decoded)),
            decoded -> Collections.emptySet(),
            decoded -> Collections.singleton(elements(decoded).iterator().next()),
            decoded -> new TreeSet<>(elements(decoded)),
            decoded -> Map.copyOf((Map<?, ?>) decoded),
            decoded -> Collections.emptyMap(),
            decoded -> ((Map<?, ?>) decoded)
                    .entrySet().stream()
                            .map(only -> Collections.singletonMap(only.getKey(), only.getValue()))
                            .findFirst()
                            .orElseThrow(),
            decoded -> refill(new HashMap<>(), (Map<?, ?>) decoded),
            decoded -> refill(new TreeMap<>(), (Map<?, ?>) decoded));

    private static final Map<Class<?>, Integer> KINDS = new HashMap<>();

    static {
        List<List<Object>> samples = List.of(
                List.of(new ArrayList<>(), new HashSet<>(), new LinkedHashSet<>(), new LinkedHashMap<>()),
                List.of(List.of(1)),
                List.of(Stream.of(1).toList()),
                List.of(Arrays.asList(1, 2)),
                List.of(Collections.emptyList()),
                List.of(Collections.singletonList(1)),
                List.of(new LinkedList<>()),
                List.of(Set.of(), Set.of(1)),
                List.of(Collections.emptySet()),
                List.of(Collections.singleton(1)),
                List.of(new TreeSet<Integer>()),
                List.of(Map.of(), Map.of(1, 1)),
                List.of(Collections.emptyMap()),
                List.of(Collections.singletonMap(1, 1)),
                List.of(new HashMap<>()),
                List.of(new TreeMap<Integer, Integer>()));
        for (int kind = 0; kind < samples.size(); kind++) {
            for (Object sample : samples.get(kind)) {
                KINDS.put(sample.getClass(), kind);
            }
        }
    }

    private CollectionKinds() {}

    /**
     * Returns whether this is one of the JDK's collection classes that are known to hold their elements themselves.
     * Views such as {@code Collections.unmodifiableList} don't qualify, because they may wrap a lazily loaded
     * collection.
     */
    static boolean isKnown(Class<?> type) {
        return KINDS.containsKey(type)
                || type == ConcurrentHashMap.class
                || type == EnumMap.class
                || EnumSet.class.isAssignableFrom(type);
    }

    static Set<Class<?>> classes() {
        return Set.copyOf(KINDS.keySet());
    }

    static boolean isImmutable(Class<?> type) {
        Class<?> outer = type.getEnclosingClass();
        return KINDS.containsKey(type) && outer != null && outer != Arrays.class;
    }

    /**
     * Returns the kinds of the collections in a value that is {@link PlainData}, without trailing {@link #AS_DECODED}
     * kinds.
     */
    static List<Integer> of(Object value) {
        List<Integer> kinds = new ArrayList<>();
        collect(value, kinds);
        while (!kinds.isEmpty() && kinds.get(kinds.size() - 1) == AS_DECODED) {
            kinds.removeLast();
        }
        return kinds;
    }

    private static void collect(@Nullable Object value, List<Integer> kinds) {
        if (value instanceof Collection || value instanceof Map) {
            kinds.add(kindOf(value));
        }
        children(value).forEach(child -> collect(child, kinds));
    }

    private static int kindOf(Object collection) {
        int kind = KINDS.getOrDefault(collection.getClass(), AS_DECODED);
        return kind == STREAMED_LIST && !permitsNull((List<?>) collection) ? NULL_FREE_LIST : kind;
    }

    /** Returns a function that converts a new collection or map to the same kind as the given one. */
    static Function<Object, Object> makerOf(Object collection) {
        return MAKERS.get(kindOf(collection));
    }

    private static boolean permitsNull(List<?> list) {
        try {
            var _ = list.contains(null);
            return true;
        } catch (NullPointerException refused) {
            return false;
        }
    }

    /**
     * Converts the collections in a newly decoded value to the given kinds. May modify the value, or return a new one.
     */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    static @Nullable Object restore(@Nullable Object decoded, Iterator<Integer> kinds)
            throws ReflectiveOperationException {
        if (decoded == null || !kinds.hasNext()) {
            return decoded;
        }
        int kind = decoded instanceof Collection || decoded instanceof Map ? kinds.next() : AS_DECODED;
        List<@Nullable Object> children = children(decoded);
        boolean isChanged = false;
        for (int i = 0; i < children.size(); i++) {
            Object restored = restore(children.get(i), kinds);
            isChanged |= children.set(i, restored) != restored;
        }
        return MAKERS.get(kind).apply(isChanged ? withChildren(decoded, children) : decoded);
    }

    /**
     * Returns the parts of a value to visit. The elements of sets are omitted, because their order may differ between
     * processes.
     */
    private static List<@Nullable Object> children(@Nullable Object value) {
        List<@Nullable Object> children = new ArrayList<>();
        if (value instanceof List<?> list) {
            children.addAll(list);
        } else if (value instanceof Map<?, ?> map) {
            children.addAll(map.values());
        } else if (value instanceof Optional<?> optional) {
            children.add(optional.orElse(null));
        } else if (value instanceof Object[] array) {
            children.addAll(Arrays.asList(array));
        } else if (value != null && !(value instanceof Enum)) {
            ValueFields.of(value.getClass()).forEach(field -> children.add(ValueFields.read(field, value)));
        }
        return children;
    }

    @SuppressWarnings("unchecked") // each child keeps the type of its elements
    private static Object withChildren(Object decoded, List<@Nullable Object> children)
            throws ReflectiveOperationException {
        Iterator<@Nullable Object> next = children.iterator();
        List<Field> fields = ValueFields.of(decoded.getClass());
        if (decoded instanceof List<?> list) {
            return list instanceof LinkedList ? new LinkedList<>(children) : children;
        } else if (decoded instanceof Map<?, ?> map) {
            Assert.isTrue(
                    map instanceof LinkedHashMap || map instanceof SortedMap,
                    "an unordered map contains collections whose types would change in JSON");
            ((Map<Object, @Nullable Object>) map).replaceAll((key, old) -> next.next());
        } else if (decoded instanceof Optional) {
            return Optional.ofNullable(next.next());
        } else if (decoded instanceof Object[] array) {
            Arrays.setAll(array, children::get);
        } else if (decoded instanceof Record) {
            List<String> names = fields.stream().map(Field::getName).collect(Collectors.toList());
            RecordComponent[] parts = decoded.getClass().getRecordComponents();
            return ReflectionUtils.accessibleConstructor(
                            decoded.getClass(),
                            Stream.of(parts).map(RecordComponent::getType).toArray(Class<?>[]::new))
                    .newInstance(Stream.of(parts)
                            .map(part -> children.get(names.indexOf(part.getName())))
                            .toArray());
        } else {
            for (Field field : fields) {
                field.set(decoded, next.next());
            }
        }
        return decoded;
    }

    private static Collection<?> elements(Object decoded) {
        return (Collection<?>) decoded;
    }

    /** Adds one entry at a time, as most programs do, so that a hash table gets the original's capacity and order. */
    private static Map<Object, Object> refill(Map<Object, Object> empty, Map<?, ?> decoded) {
        decoded.forEach(empty::put);
        return empty;
    }
}
