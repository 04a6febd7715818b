package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.OffsetDateTime;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;

/** A direct put warns if other instances get its value without the content of a field. */
@Timeout(120)
class LostFieldsTest {
    private static final OffsetDateTime IN_BERLIN = OffsetDateTime.parse("2026-03-01T10:00:00+01:00");

    private static ConfigurableApplicationContext app;

    @EnableCaching
    static class Caching {}

    static class Account {
        public OffsetDateTime opened = IN_BERLIN;
        public Object number = 17L;

        @JsonIgnore
        public boolean isBlocked;

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        public String password;

        List<String> roles = new ArrayList<>();

        @JsonIgnore
        public List<String> history = new ArrayList<>();
    }

    record Owner(Account account) {}

    record Bank(List<Account> accounts) {}

    static class Product {
        public Object number = 17L;

        public String getCategory() {
            throw new AssertionError("loaded");
        }
    }

    record Cart(@JsonIgnoreProperties("category") List<Product> products) {}

    @BeforeAll
    static void start() {
        app = Apps.start(Caching.class, "sinkron.caches[own.objects].values=local");
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private static List<String> warnings(String cache, Object value) {
        try (Logs logs = new Logs()) {
            app.getBean(CacheManager.class).getCache(cache).put(1, value);
            app.getBean(CacheManager.class).getCache(cache).put(2, value);
            return logs.with("WARN");
        }
    }

    private static List<Object> valuesWith(Account account) {
        return List.of(
                account,
                new Owner(account),
                new Bank(List.of(new Account(), account)),
                List.of(new Account(), account),
                Map.of("owners", Set.of(new Owner(account))),
                new Account[] {account});
    }

    private static void assertWarnsOnce(String field, Consumer<Account> change) {
        Account account = new Account();
        change.accept(account);
        for (Object value : valuesWith(account)) {
            List<String> lines = warnings(UUID.randomUUID().toString(), value);
            assertEquals(1, lines.size(), value::toString);
            assertTrue(lines.get(0).contains("Account." + field), lines::toString);
            assertFalse(lines.get(0).contains("secret"), lines::toString);
            assertEquals(List.of(), warnings("own.objects", value));
        }
    }

    @Test
    void oneWarningNamesTheFieldAndNotItsContent() {
        assertWarnsOnce("isBlocked", account -> account.isBlocked = true);
        assertWarnsOnce("password", account -> account.password = "secret");
        assertWarnsOnce("roles", account -> account.roles.add("secret"));
    }

    @Test
    void aPropertyThatTheParentExcludesIsNotRead() {
        assertEquals(List.of(), warnings("carts", new Cart(List.of(new Product()))));
    }

    @Test
    void aHiddenCollectionIsNotLoaded() {
        List<String> lazy = new AbstractList<>() {
            @Override
            public String get(int index) {
                throw new AssertionError("loaded");
            }

            @Override
            public int size() {
                throw new AssertionError("loaded");
            }
        };
        assertWarnsOnce("history", account -> account.history = lazy);
    }

    @Test
    void anotherClassOfNumberOrAnotherZoneIsNoLoss() {
        for (Object value : valuesWith(new Account())) {
            assertEquals(List.of(), warnings("complete", value));
        }
        assertEquals(List.of(), warnings("complete", Map.of("article", 17L, "sent", IN_BERLIN)));
    }
}
