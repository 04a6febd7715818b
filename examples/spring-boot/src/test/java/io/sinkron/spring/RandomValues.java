package io.sinkron.spring;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes values of random shapes from a seed. Half of the seeds have traps, which JSON doesn't carry. */
final class RandomValues {
    private final Random random;
    private final double traps;
    private final List<Item> made = new ArrayList<>();

    @SuppressWarnings("ArrayRecordComponent")
    record Order(
            String id,
            List<Order> parts,
            Map<String, List<Item>> shelves,
            Set<String> tags,
            Optional<Item> gift,
            Item[] spares,
            OffsetDateTime due,
            Object note) {}

    static class Item {
        static final Item NONE = new Item();

        public BigDecimal price;
        public double weight;
        public List<Long> codes;
        public Item next;

        @JsonIgnore
        public boolean isBlocked;

        transient int visits;
    }

    static class Reduced extends Item {}

    /** Fails the test if anything reads it. */
    static class Lazy<T> extends AbstractList<T> {
        @Override
        public T get(int index) {
            throw new AssertionError("a lazy collection was loaded");
        }

        @Override
        public int size() {
            throw new AssertionError("a lazy collection was loaded");
        }
    }

    RandomValues(long seed) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        traps = seed % 2 == 0 ? 0 : 0.06;
    }

    private boolean isTrap() {
        return random.nextDouble() < traps;
    }

    @SafeVarargs
    private <T> T oneOf(Supplier<T>... choices) {
        return choices[random.nextInt(choices.length)].get();
    }

    Order order(int depth) {
        return new Order(
                "o" + random.nextInt(100) + oneOf(() -> "", () -> " \n", () -> "\"ü\u0000"),
                list(() -> order(depth - 1), depth == 0 ? 0 : 2),
                map(() -> list(this::item, 2)),
                set(),
                random.nextBoolean() ? Optional.empty() : Optional.of(item()),
                Stream.generate(this::item).limit(random.nextInt(2)).toArray(Item[]::new),
                OffsetDateTime.parse(isTrap() ? "2030-03-01T08:00+09:00" : "2030-03-01T08:00Z"),
                note(1));
    }

    Item item() {
        if (isTrap()) {
            return made.isEmpty() ? Item.NONE : oneOf(() -> Item.NONE, () -> made.get(0));
        }
        Item item = isTrap() ? new Reduced() : new Item();
        made.add(item);
        item.price = BigDecimal.valueOf(random.nextInt(1_000), random.nextInt(3));
        item.weight = oneOf(() -> 0.1, () -> -0.0, () -> Double.NaN, random::nextDouble);
        item.codes = random.nextBoolean() ? null : list(random::nextLong, 3);
        item.next = isTrap() ? item : null;
        item.isBlocked = isTrap();
        item.visits = isTrap() ? 1 : 0;
        return item;
    }

    /** Returns a value whose declared type is {@code Object}. */
    Object note(int depth) {
        if (isTrap()) {
            return oneOf(
                    () -> 7L,
                    () -> 1.5f,
                    () -> 'c',
                    () -> new BigDecimal("12.10"),
                    () -> LocalDate.of(2030, 1, 1),
                    () -> Instant.EPOCH,
                    () -> new AtomicLong(7),
                    () -> Thread.State.NEW,
                    this::item);
        }
        return depth == 0
                ? oneOf(() -> "text", () -> 7, () -> true, () -> 0.5)
                : oneOf(() -> note(0), () -> list(() -> note(depth - 1), 2), () -> map(() -> note(depth - 1)));
    }

    <T> List<T> list(Supplier<T> element, int most) {
        List<T> list = Stream.generate(element)
                .limit(random.nextInt(most + 1))
                .collect(Collectors.toCollection(ArrayList::new));
        if (isTrap()) {
            return oneOf(Lazy::new, () -> Collections.unmodifiableList(list), () -> list.subList(0, list.size()));
        }
        return oneOf(
                () -> list,
                () -> List.copyOf(list),
                () -> list.stream().toList(),
                () -> fixed(list),
                () -> list.size() == 1 ? Collections.singletonList(list.get(0)) : Collections.<T>emptyList());
    }

    @SuppressWarnings("unchecked")
    private static <T> List<T> fixed(List<T> list) {
        return (List<T>) Arrays.asList(list.toArray());
    }

    private Set<String> set() {
        List<String> tags = List.of("z", "a", "m").subList(0, random.nextInt(4));
        if (isTrap()) {
            SortedSet<String> backwards = new TreeSet<>(Comparator.reverseOrder());
            backwards.addAll(tags);
            return oneOf(() -> backwards, () -> new LinkedHashSet<>(tags));
        }
        return oneOf(() -> new HashSet<>(tags), () -> new TreeSet<>(tags), () -> Set.copyOf(tags));
    }

    private <T> Map<String, T> map(Supplier<T> value) {
        Map<String, T> map = new LinkedHashMap<>();
        List.of("y", "b").subList(0, random.nextInt(3)).forEach(key -> map.put(key, value.get()));
        return oneOf(() -> map, () -> new HashMap<>(map), () -> new TreeMap<>(map), () -> Map.copyOf(map));
    }

    /**
     * Writes down all that a program can see of such a value, except whether two of its parts are one object. It shares
     * no code with the starter's check.
     */
    static String describe(Object value) {
        IdentityHashMap<Object, String> seen = new IdentityHashMap<>();
        seen.put(Item.NONE, "NONE");
        return describe(value, seen);
    }

    private static String describe(Object value, IdentityHashMap<Object, String> seen) {
        if (value == null || seen.containsKey(value)) {
            return String.valueOf(seen.get(value));
        }
        List<Object> parts = new ArrayList<>();
        if (value instanceof Order order) {
            Collections.addAll(parts, order.id, order.parts, order.shelves, order.tags, order.gift, order.spares);
            Collections.addAll(parts, order.due, order.note);
        } else if (value instanceof Item item) {
            seen.put(item, "#" + seen.size());
            Collections.addAll(parts, item.price, item.weight, item.codes, item.next, item.isBlocked, item.visits);
        } else if (value instanceof Lazy) {
            return "lazy";
        } else if (value instanceof Collection<?> elements) {
            parts.addAll(elements);
            parts.add(value instanceof SortedSet<?> sorted && sorted.comparator() != null);
            parts.add(refusesNull(elements));
        } else if (value instanceof Map<?, ?> map) {
            map.forEach((key, mapped) -> Collections.addAll(parts, key, mapped));
        } else if (value instanceof Object[] array) {
            Collections.addAll(parts, array);
        } else if (value instanceof Optional<?> optional) {
            parts.add(optional.orElse(null));
        } else {
            return value.getClass().getName() + ":" + value;
        }
        StringBuilder text = new StringBuilder(value.getClass().getName()).append('(');
        parts.forEach(part -> text.append(describe(part, seen)).append(", "));
        seen.remove(value);
        return text.append(')').toString();
    }

    private static boolean refusesNull(Collection<?> elements) {
        try {
            return elements.contains(null);
        } catch (NullPointerException refused) {
            return true;
        }
    }
}
