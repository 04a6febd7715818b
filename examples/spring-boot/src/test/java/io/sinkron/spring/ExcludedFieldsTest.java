package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import tools.jackson.databind.json.JsonMapper;

/** A direct put accepts a value whose JSON lacks only fields that the application excludes or computes again. */
@NullMarked
@Timeout(120)
class ExcludedFieldsTest {
    static class User {
        public String name = "ann";
        public @Nullable String sessionId;
    }

    static class MixedIn {
        public String name = "ann";
        public @Nullable String sessionId;
    }

    @JsonIgnoreProperties(ignoreUnknown = true)
    static class FieldMixIn {
        @JsonIgnore
        @Nullable
        String sessionId;
    }

    static class Configured extends User {}

    @JsonIncludeProperties("name")
    static class Included extends User {}

    @JsonIgnoreProperties("sessionId")
    interface Sessionless {}

    static class Inherited extends User implements Sessionless {}

    @JsonIgnoreProperties("sid")
    static class Renamed {
        public String name = "ann";

        @JsonProperty("sid")
        public @Nullable String session;
    }

    @JsonAutoDetect(fieldVisibility = JsonAutoDetect.Visibility.NONE)
    static class OptedIn extends User {
        @JsonProperty
        public int age;
    }

    @Retention(RetentionPolicy.RUNTIME)
    @JacksonAnnotationsInside
    @JsonIgnore
    @interface Internal {}

    static class Bundled {
        public String name = "ann";

        @Internal
        public @Nullable String session;
    }

    record Team(@JsonIncludeProperties("name") User leader) {}

    record Secret(String text) {}

    @JsonIgnoreType
    interface IgnoredType {}

    record Vault(String name, @Nullable Secret secret) {}

    record Settings(
            @JsonInclude(content = JsonInclude.Include.NON_NULL)
            Map<String, @Nullable String> values) {}

    record Notes(
            @JsonInclude(content = JsonInclude.Include.NON_EMPTY)
            Map<String, String> values) {}

    record Price(BigDecimal amount) {
        @Override
        public BigDecimal amount() {
            return amount.setScale(2, RoundingMode.UNNECESSARY);
        }
    }

    static class Legacy {
        public String name = "ann";
        private @Nullable String session;

        @java.beans.Transient
        public @Nullable String getSession() {
            return session;
        }
    }

    /** Kotlin appends its module's name to the accessors of an internal property. */
    static class FromKotlin {
        public String name = "ann";
        private @Nullable String session;

        @JsonIgnore
        public @Nullable String getSession$shop() {
            return session;
        }
    }

    @JsonIgnoreProperties("$ref")
    static class Schema {
        public String title = "order";

        @JsonProperty(value = "$id", access = JsonProperty.Access.WRITE_ONLY)
        public @Nullable String id;
    }

    static class Name {
        public String text = "ann";
        boolean isLocked;
        private int hash;
        private @Nullable String printed;

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Name name && name.text.equals(text);
        }

        @Override
        public int hashCode() {
            if (hash == 0) {
                hash = text.hashCode();
            }
            return hash;
        }

        @Override
        public String toString() {
            if (printed == null) {
                printed = "Name " + text;
            }
            return printed;
        }
    }

    private static Object mapper() {
        JsonIgnoreProperties.Value ignored = JsonIgnoreProperties.Value.forIgnoredProperties("sessionId");
        return JsonMapper.builder()
                .addMixIn(MixedIn.class, FieldMixIn.class)
                .addMixIn(Secret.class, IgnoredType.class)
                .withConfigOverride(Configured.class, override -> override.setIgnorals(ignored))
                .build();
    }

    private static User loggedIn(User user) {
        user.sessionId = "17";
        return user;
    }

    private static Name used() {
        Name name = new Name();
        assertTrue(name.hashCode() != 0 && !name.toString().isEmpty());
        return name;
    }

    private static Stream<Object> correctValues() {
        Legacy legacy = new Legacy();
        legacy.session = "17";
        FromKotlin fromKotlin = new FromKotlin();
        fromKotlin.session = "17";
        Map<String, Object> order = Map.of("id", 7L, "price", new BigDecimal("1.25"));
        Object tree = new JsonMapper().valueToTree(order);
        MixedIn mixedIn = new MixedIn();
        mixedIn.sessionId = "17";
        Renamed renamed = new Renamed();
        renamed.session = "17";
        Bundled bundled = new Bundled();
        bundled.session = "17";
        Map<String, @Nullable String> unset = new HashMap<>();
        unset.put("theme", null);
        return Stream.of(
                mixedIn,
                loggedIn(new Configured()),
                loggedIn(new Included()),
                loggedIn(new Inherited()),
                loggedIn(new OptedIn()),
                renamed,
                bundled,
                new Team(loggedIn(new User())),
                new Vault("ann", new Secret("17")),
                new Settings(unset),
                new Notes(Map.of("todo", "", "done", "tea")),
                new Price(BigDecimal.TEN),
                legacy,
                fromKotlin,
                tree,
                used(),
                List.of(used()));
    }

    @Test
    void onlyAFieldThatIsLostByAccidentIsRefused() {
        try (var app = Apps.start(LostFieldsTest.Caching.class, mapper())) {
            Cache cache = Objects.requireNonNull(app.getBean(CacheManager.class).getCache("values"));
            try (Logs logs = new Logs()) {
                assertAll(correctValues().map(value -> () -> {
                    cache.put(value.getClass().getName(), value);
                    assertNotNull(cache.get(value.getClass().getName()));
                }));
                assertEquals(List.of(), logs.with("WARN"));
            }

            Name locked = used();
            locked.isLocked = true;
            String refusal = String.valueOf(assertThrows(IllegalArgumentException.class, () -> cache.put(1, locked)));
            assertTrue(refusal.contains("Name.isLocked"), refusal);
        }
    }

    @Test
    void anIgnoredNameWithADollarSignExcludesNoOtherProperty() {
        try (var app = Apps.start(LostFieldsTest.Caching.class, mapper())) {
            Cache cache = Objects.requireNonNull(app.getBean(CacheManager.class).getCache("values"));
            Schema schema = new Schema();
            schema.id = "17";
            String refusal = String.valueOf(assertThrows(IllegalArgumentException.class, () -> cache.put(1, schema)));
            assertTrue(refusal.contains("Schema.id"), refusal);
        }
    }
}
