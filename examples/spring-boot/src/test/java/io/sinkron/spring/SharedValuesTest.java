package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;

/** Which values reach another instance, and which objects the callers get. */
@Timeout(120)
class SharedValuesTest {
    private static TwoInstances apps;
    private static Shop first;
    private static Shop second;

    private final String id = UUID.randomUUID().toString();

    record Code(String digits, OffsetDateTime sent) {}

    record Row(long id, String name, List<String> tags) {}

    static class Category {
        public String name = "drinks";

        @JsonManagedReference
        public List<Brand> brands = new ArrayList<>();
    }

    static class Brand {
        public String name = "tea";

        @JsonBackReference
        public Category category;
    }

    static class Offer {
        public long cents = 1_000;
        public Category category;

        @JsonIgnore
        public boolean isBlocked;
    }

    @EnableCaching
    static class Shop {
        @Cacheable(cacheNames = "offers", key = "#p0")
        public List<Offer> offers(String id, Supplier<List<Offer>> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "offer", key = "#p0")
        public Offer offer(String id, Supplier<Offer> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "offer", key = "#p0", cacheManager = "cacheManager")
        public Offer byManager(String id, Supplier<Offer> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "rows", key = "#p0")
        public List<Row> rows(String id, Supplier<List<Row>> source) {
            return source.get();
        }

        @CachePut(cacheNames = "rows", key = "#p0")
        public List<Row> save(String id, List<Row> rows) {
            return rows;
        }
    }

    @BeforeAll
    static void start() {
        apps = TwoInstances.start(
                Shop.class,
                "sinkron.caches.codes.type=" + Code.class.getName(),
                "sinkron.caches.offer.type=" + Offer.class.getName(),
                "sinkron.caches.rows.max-entries=4");
        first = apps.first().getBean(Shop.class);
        second = apps.second().getBean(Shop.class);
    }

    @AfterAll
    static void stop() {
        apps.close();
    }

    private static Offer blocked() {
        Offer offer = new Offer();
        offer.isBlocked = true;
        return offer;
    }

    // Direct calls

    @Test
    void aDirectPutIsFoundAtEveryInstanceAsJsonGivesIt() {
        Code code = new Code("4711", OffsetDateTime.parse("2026-03-01T10:00:00+01:00"));
        apps.here("codes").put(id, code);
        apps.inTransaction(() -> apps.here("codes").put(id + "later", code));
        assertNull(apps.here("codes").putIfAbsent(id + "absent", code));
        for (String key : List.of(id, id + "later", id + "absent")) {
            assertSame(code, apps.here("codes").get(key, Code.class));
            assertTrue(
                    code.sent().isEqual(apps.there("codes").get(key, Code.class).sent()));
            assertEquals(
                    "4711",
                    ((Code) ((Cache.ValueWrapper)
                                            apps.there("codes").retrieve(key).join())
                                    .get())
                            .digits());
            assertEquals(
                    "4711",
                    apps.there("codes").get(key, () -> new Code("loaded", null)).digits());
            assertEquals(
                    "4711",
                    ((Code) apps.there("codes")
                                    .putIfAbsent(key, new Code("other", null))
                                    .get())
                            .digits());
        }
    }

    @Test
    void onlyOneOfTwoVersionsOfAnApplicationClaimsAKey() {
        Row claim = new Row(1, "old version", List.of());
        assertNull(apps.here("claims").putIfAbsent(id, claim));
        assertEquals(
                Map.of("id", 1, "name", "old version", "tags", List.of()),
                apps.there("claims")
                        .putIfAbsent(id, new Code("new version", null))
                        .get());
        assertEquals(claim, apps.here("claims").get(id, Row.class));
    }

    @Test
    void theValuesOfTheJdkNeedNoType() {
        Cache here = apps.here("untyped");
        Cache there = apps.there("untyped");
        for (Object value : List.of("text", 17L, UUID.randomUUID(), new ArrayList<>(List.of("a")))) {
            here.put(id, value);
            assertEquals(value, there.get(id).get());
        }
        here.put(id, new HashMap<>(Map.of("article", 17L)));
        assertEquals(Map.of("article", 17), there.get(id).get());
        assertEquals(Map.of("article", 17), there.get(id, Map.class));

        here.put(
                id,
                Collections.unmodifiableList(
                        List.of(new Row(1, "tea", List.of())).subList(0, 1)));
        assertNull(there.get(id), "a list of maps would fail the caller's cast");
        assertEquals(List.of(Map.of("id", 1, "name", "tea", "tags", List.of())), there.get(id, List.class));
        assertEquals(1, ((List<?>) there.putIfAbsent(id, List.of()).get()).size());
    }

    @Test
    void noAnnotationGetsAValueThatJsonHasChanged() {
        apps.here("offer").put(id, blocked());
        assertEquals(1_000, apps.there("offer").get(id, Offer.class).cents);
        assertTrue(first.offer(id, hit()).isBlocked);
        assertTrue(second.offer(id, SharedValuesTest::blocked).isBlocked);

        apps.here("offer").put(id + 1, blocked());
        assertTrue(second.byManager(id + 1, SharedValuesTest::blocked).isBlocked);
        first.byManager(id + 2, SharedValuesTest::blocked);
        assertTrue(second.byManager(id + 2, SharedValuesTest::blocked).isBlocked);
    }

    @Test
    void aCallWithinACachedMethodIsDirect() {
        apps.here("offer").put(id, blocked());
        second.rows(id, () -> {
            assertEquals(1_000, ((Offer) apps.there("offer").get(id).get()).cents);
            return List.of();
        });
    }

    @Test
    void aDirectPutConsumesNothingAndWarnsIfItStaysLocal() {
        Iterator<String> once = List.of("a").iterator();
        try (Logs logs = new Logs()) {
            apps.here("once").put(id, Map.of("rest", once));
            assertEquals(1, logs.with("WARN", "'once'", "can be read only once").size(), logs::toString);
        }
        assertTrue(once.hasNext());
        assertSame(once, apps.here("once").get(id, Map.class).get("rest"));
    }

    // Copies

    /** Both offers refer to one category, as the rows do that an ORM has read. */
    private static List<Offer> offers(boolean hasCycle) {
        Category category = new Category();
        if (hasCycle) {
            category.brands.add(new Brand());
            category.brands.get(0).category = category;
        }
        List<Offer> offers = new ArrayList<>(List.of(new Offer(), new Offer()));
        offers.forEach(offer -> offer.category = category);
        return offers;
    }

    private static long discount(Shop at, String key, boolean hasCycle) {
        Offer offer = at.offers(key, () -> offers(hasCycle)).get(0);
        offer.cents = offer.cents * 9 / 10;
        return offer.cents;
    }

    @Test
    void aCallerMayChangeAResultThatRefersToOneObjectTwice() {
        for (boolean hasCycle : List.of(false, true)) {
            for (Shop at : List.of(first, first, first, second)) {
                assertEquals(900, discount(at, id + hasCycle, hasCycle));
            }
            assertEquals(1_000, second.offers(id + hasCycle, hit()).get(0).cents);
        }
    }

    @Test
    void aCallerMayChangeAResultWithinATransaction() {
        for (int request = 0; request < 2; request++) {
            apps.inTransaction(() -> {
                assertEquals(900, discount(first, id, false));
                assertEquals(900, discount(first, id, false));
            });
        }
        assertEquals(900, discount(second, id, false));
    }

    // Immutable values

    private static List<Row> rows(String name, List<String> tags) {
        return IntStream.range(0, 20).mapToObj(row -> new Row(row, name, tags)).toList();
    }

    @Test
    void anImmutableValueIsDecodedOnceForEachVersion() {
        first.rows(id, () -> rows("old", List.of("tag")));
        List<Row> decoded = second.rows(id, hit());
        assertSame(decoded, second.rows(id, hit()));
        assertSame(decoded, apps.there("rows").get(id, List.class));
        first.save(id, rows("new", List.of()));
        assertEquals(rows("new", List.of()), second.rows(id, hit()));
    }

    @Test
    void eachHitHasItsOwnMutableParts() {
        first.rows(id, () -> new ArrayList<>(rows("tea", List.of())));
        Row row = second.rows(id, hit()).remove(0);
        second.rows(id, hit()).clear();
        assertSame(row, second.rows(id, hit()).get(0));

        first.save(id, rows("tea", new ArrayList<>()));
        second.rows(id, hit()).get(19).tags().add("changed");
        assertEquals(rows("tea", List.of()), second.rows(id, hit()));
    }

    @Test
    void theDecodedValuesAreBounded() {
        first.save(id, rows("tea", List.of()));
        List<Row> decoded = second.rows(id, hit());
        for (int other = 0; other < 4; other++) {
            first.save(id + other, decoded);
            second.rows(id + other, hit());
        }
        assertNotSame(decoded, second.rows(id, hit()));
    }
}
