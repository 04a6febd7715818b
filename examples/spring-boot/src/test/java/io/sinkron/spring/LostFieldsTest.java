package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.OffsetDateTime;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** A direct put is refused if other instances would get its value without the content of a field. */
@Timeout(120)
class LostFieldsTest {
    private static final OffsetDateTime IN_BERLIN = OffsetDateTime.parse("2026-03-01T10:00:00+01:00");

    private static ConfigurableApplicationContext app;

    @EnableCaching
    static class Caching {}

    @JsonIgnoreProperties("note")
    static class Account {
        public String note;
        public OffsetDateTime opened = IN_BERLIN;
        public Object number = 17L;

        boolean isBlocked;

        @JsonIgnore
        public boolean isSelected;

        transient int visits;
        private String hash;

        @JsonIgnore
        public String getHash() {
            return hash;
        }

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        public String password;

        List<String> roles = new ArrayList<>(List.of("guest"));

        @JsonIgnore
        public List<String> history = new ArrayList<>();
    }

    record Owner(Account account) {}

    record Bank(List<Account> accounts) {}

    @SuppressWarnings("ArrayRecordComponent")
    record Branch(Set<Account> open, Map<String, Account> named, Account[] closed, Object any) {}

    static class Product {
        String category = "tea";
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
                new Account[] {account},
                new Branch(Set.of(new Account(), account), null, null, null),
                new Branch(null, Map.of("ann", account), null, null),
                new Branch(null, null, new Account[] {account}, null),
                new Branch(null, null, null, account),
                Stream.concat(Stream.generate(Account::new).limit(300), Stream.of(account))
                        .toList());
    }

    private static void assertRefused(String field, Consumer<Account> change) {
        Account account = new Account();
        change.accept(account);
        Cache cache = app.getBean(CacheManager.class).getCache("accounts");
        TransactionTemplate transaction = new TransactionTemplate(new FakeTransactions());
        for (Object value : valuesWith(account)) {
            for (Executable put : List.<Executable>of(
                    () -> cache.put(1, value),
                    () -> cache.putIfAbsent(1, value),
                    () -> transaction.executeWithoutResult(status -> cache.put(1, value)))) {
                String refusal = assertThrows(IllegalArgumentException.class, put, value::toString)
                        .getMessage();
                assertTrue(refusal.contains("Account." + field), refusal);
                assertFalse(refusal.contains("secret"), refusal);
                assertNull(cache.get(1));
            }
            assertEquals(List.of(), warnings("own.objects", value));
        }
    }

    @Test
    void theRefusalNamesTheFieldAndNotItsContent() {
        assertRefused("isBlocked", account -> account.isBlocked = true);
        assertRefused("password", account -> account.password = "secret");
        assertRefused("roles", account -> account.roles.add("secret"));
        assertRefused("roles", account -> account.roles.set(0, "secret"));
    }

    @Test
    void aValueThatLosesAFieldAfterItsPutIsNotStoredAtTheCommit() {
        Cache cache = app.getBean(CacheManager.class).getCache("modified");
        new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> {
            Account account = new Account();
            cache.put(1, account);
            cache.put(2, "other");
            account.isBlocked = true;
        });
        assertNull(cache.get(1));
        assertEquals("other", cache.get(2, String.class));
    }

    @Test
    void aPropertyThatTheParentExcludesIsNotRead() {
        assertEquals(List.of(), warnings("carts", new Cart(List.of(new Product()))));
    }

    @Test
    void aFieldThatTheApplicationExcludesIsNoLossAndIsNotLoaded() {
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
        Account account = new Account();
        account.history = lazy;
        account.isSelected = true;
        account.visits = 1;
        account.hash = "secret";
        account.note = "new";
        for (Object value : valuesWith(account)) {
            assertEquals(List.of(), warnings("chosen", value));
        }
    }

    @Test
    void anotherClassOfNumberOrAnotherZoneIsNoLoss() {
        for (Object value : valuesWith(new Account())) {
            assertEquals(List.of(), warnings("complete", value));
        }
        assertEquals(List.of(), warnings("complete", Map.of("article", 17L, "sent", IN_BERLIN)));
    }

    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    record Note(String text) {}

    @Test
    void anEmptyTextThatJsonOmitsIsNoLoss() {
        assertEquals(List.of(), warnings("notes", new Note("")));
    }
}
