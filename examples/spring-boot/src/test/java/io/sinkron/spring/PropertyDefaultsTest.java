package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.redis.RedisOptions;
import io.sinkron.spring.cache.CacheSetup;
import java.io.File;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ReflectionUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The defaults that an IDE shows are the real ones. */
class PropertyDefaultsTest {
    @Test
    void settingAPropertyToItsDocumentedDefaultChangesNothing() throws Exception {
        File metadata = new File("target/classes/META-INF/spring-configuration-metadata.json");
        List<Object> unset = effectOf(Map.of());
        for (JsonNode property : new JsonMapper().readTree(metadata).get("properties")) {
            String name = property.get("name").asString();
            if (property.path("defaultValue").isValueNode()) {
                Map<String, Object> set =
                        new HashMap<>(Map.of(name, property.get("defaultValue").asString()));
                if (name.equals("sinkron.cache-capacity.entries")) {
                    set.put(
                            "sinkron.cache-capacity.size",
                            Math.min(Runtime.getRuntime().maxMemory() / 8, 256 << 20) + "B");
                }
                assertEquals(unset, effectOf(set), name);
            } else {
                String description = property.get("description").asString();
                assertTrue(description.contains("default") || description.contains("Required"), name);
            }
        }
    }

    @Test
    void aWrongDefaultWouldBeNoticed() throws Exception {
        for (String name :
                List.of("weight", "lock-limits.max-locks", "redis.connections", "cache-defaults.max-entries")) {
            assertNotEquals(effectOf(Map.of()), effectOf(Map.of("sinkron." + name, "2")), name);
        }
    }

    /** Returns the options that the starter gives to the node, to Redis and to a cache, and its own. */
    private static List<Object> effectOf(Map<String, Object> values) throws Exception {
        SinkronProperties set =
                new Binder(new MapConfigurationPropertySource(values)).bindOrCreate("sinkron", SinkronProperties.class);
        CacheSetup cache = new CacheSettings(set, new StandardEnvironment()).setup("c");
        List<Object> effect = new ArrayList<>(List.of(
                set.enabled(),
                set.required(),
                set.join(),
                set.clientIfNotMember(),
                set.volatileLog(),
                set.allowSingleNode(),
                set.readyTimeout(),
                set.outbox(),
                cache.areValuesLocal(),
                cache.isTransactionAware()));
        effect.add(cache.config()
                .only(List.of("maxEntries", "maxBytes", "durability", "readMode", "partitionPolicy", "timeout")));

        Sinkron.Builder node = Sinkron.builder();
        Method options = NodeStarter.class.getDeclaredMethod("options", Sinkron.Builder.class);
        options.setAccessible(true);
        options.invoke(new NodeStarter(set), node);
        ReflectionUtils.doWithLocalFields(Sinkron.Builder.class, field -> effect.add(field(node, field.getName())));

        var redis = RedisConnection.class.getDeclaredConstructor(SinkronProperties.Redis.class);
        effect.add(
                set.redis() == null
                        ? RedisOptions.DEFAULT
                        : field(BeanUtils.instantiateClass(redis, set.redis()), "options"));
        return effect;
    }

    private static Object field(Object owner, String name) {
        return new DirectFieldAccessor(owner).getPropertyValue(name);
    }
}
