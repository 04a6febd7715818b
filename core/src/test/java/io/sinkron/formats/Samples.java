package io.sinkron.formats;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockStatus.Holder;
import io.sinkron.spi.VersionTicket;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Values of all records that a format carries, made from the records' own declarations: a new record, component, constant or alternative gets samples by itself and can't be forgotten.
 * Always the same. For each record one value with the first alternative of every component, and one more for each further alternative; a combination that the record rejects is left
 * out. Not thread-safe.
 */
public final class Samples {
    private final Map<Class<?>, List<Object>> known = new LinkedHashMap<>();

    /** Holders get no label, because the replicated refusal of a busy lock can't carry one. */
    public Samples() {
        LockOwner owner = new LockOwner("session", "name");
        with(Holder.class, new Holder(owner, LockMode.SHARED, 3, 4), new Holder(owner, LockMode.EXCLUSIVE, 3, 4));
        with(VersionTicket.class, VersionTicket.NONE, new VersionTicket(1, -2, 3, 4));
    }

    /** Uses these values for a type, instead of making some. */
    public Samples with(Class<?> type, Object... values) {
        known.put(type, List.of(values));
        return this;
    }

    /**
     * Returns the samples of a record, or of all records of a sealed interface.
     *
     * @throws AssertionError if a record has none
     */
    public List<Object> of(Class<?> type) {
        return of(type, type.getSimpleName(), 0);
    }

    private List<Object> of(Type type, String name, int place) {
        if (type instanceof ParameterizedType generic) {
            return ofGeneric((Class<?>) generic.getRawType(), generic.getActualTypeArguments(), name, place);
        }
        Class<?> plain = (Class<?>) type;
        if (known.containsKey(plain)) {
            return known.get(plain);
        } else if (plain == long.class || plain == Long.class) {
            return List.of(1L + place);
        } else if (plain == OptionalLong.class) {
            return List.of(OptionalLong.empty(), OptionalLong.of(1L + place));
        } else if (plain == int.class) {
            return List.of(1 + place);
        } else if (plain == boolean.class) {
            return List.of(false, true);
        } else if (plain == String.class) {
            return List.of(name);
        } else if (plain == Bytes.class) {
            return List.of(Bytes.utf8(name));
        } else if (plain == NodeId.class) {
            return List.of(NodeId.of("n" + place));
        } else if (plain.isEnum()) {
            return List.of(plain.getEnumConstants());
        } else if (plain.isRecord()) {
            return ofRecord(plain);
        } else if (plain.isSealed()) {
            // The compiler lists them in an order of its own.
            return Arrays.stream(plain.getPermittedSubclasses())
                    .sorted(Comparator.comparing(Class::getSimpleName))
                    .flatMap(each -> of(each, name, place).stream())
                    .toList();
        }
        throw new AssertionError("no samples of " + type + " for " + name + ": add some with Samples.with");
    }

    private List<Object> ofGeneric(Class<?> raw, Type[] of, String name, int place) {
        List<Object> elements = of(of[0], name, place);
        if (raw == Optional.class) {
            List<Object> all = new ArrayList<>();
            elements.forEach(element -> all.add(Optional.of(element)));
            all.add(Optional.empty());
            return all;
        } else if (raw == List.class) {
            return List.of(elements);
        } else if (raw == SortedSet.class) {
            return List.of(new TreeSet<>(elements));
        } else if (raw == SortedMap.class || raw == Map.class) {
            SortedMap<Object, Object> map = new TreeMap<>();
            map.put(elements.get(0), of(of[1], name, place).get(0));
            return List.of(map);
        }
        throw new AssertionError("no samples of " + raw + " for " + name);
    }

    private List<Object> ofRecord(Class<?> type) {
        RecordComponent[] parts = type.getRecordComponents();
        List<List<Object>> choices = new ArrayList<>();
        for (int i = 0; i < parts.length; i++) {
            choices.add(of(parts[i].getGenericType(), parts[i].getName(), i));
        }
        List<Object> samples = new ArrayList<>();
        Object[] values = choices.stream().map(choice -> choice.get(0)).toArray();
        make(type, parts, values).ifPresent(samples::add);
        for (int i = 0; i < parts.length; i++) {
            for (Object other : choices.get(i).subList(1, choices.get(i).size())) {
                Object[] changed = values.clone();
                changed[i] = other;
                make(type, parts, changed).ifPresent(samples::add);
            }
        }
        if (samples.isEmpty()) {
            throw new AssertionError(type + " takes none of its samples: add some with Samples.with");
        }
        return samples;
    }

    private static Optional<Object> make(Class<?> type, RecordComponent[] parts, Object[] values) {
        try {
            var constructor = type.getDeclaredConstructor(
                    Arrays.stream(parts).map(RecordComponent::getType).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return Optional.of(constructor.newInstance(values));
        } catch (InvocationTargetException rejected) {
            return Optional.empty();
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        }
    }
}
