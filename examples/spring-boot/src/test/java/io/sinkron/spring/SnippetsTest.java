package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.LeaderElection;
import io.sinkron.queue.Delivery;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.util.ReflectionTestUtils;

/** Compiles the beans in the README and the manual, and starts them with the manual's first properties. */
@Tag("slow")
class SnippetsTest {
    private static List<Object> properties(String yaml) throws IOException {
        List<Object> properties = new ArrayList<>();
        for (var source : new YamlPropertySourceLoader()
                .load("page", new ByteArrayResource(yaml.getBytes(StandardCharsets.UTF_8)))) {
            for (String name : ((EnumerablePropertySource<?>) source).getPropertyNames()) {
                properties.add(name + "=" + source.getProperty(name));
            }
        }
        return properties;
    }

    @EnableCaching
    static class Caching {}

    @Test
    void everyBeanCompilesAndStarts(@TempDir Path directory) throws Exception {
        try (Sinkron node = Sinkron.inMemory()) {
            for (String page : List.of("README.md", "docs/spring.md")) {
                List<String> beans = Manual.blocks(page, Manual.BEAN);
                assertFalse(beans.isEmpty(), page);
                for (String bean : beans) {
                    String name = Manual.compile(bean, directory);
                    if (bean.contains("@PersistenceContext")) {
                        // It needs a database; JpaTest runs its query.
                        continue;
                    }
                    try (URLClassLoader loader =
                            new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
                        BeanFactoryPostProcessor loading = factory -> factory.setBeanClassLoader(loader);
                        Apps.start(node, loading, Caching.class, loader.loadClass(name))
                                .close();
                    }
                }
            }
            for (String yaml : Manual.blocks("docs/spring.md", "yaml\n")) {
                List<Object> parts = properties(yaml);
                parts.addAll(List.of(node, Caching.class));
                Apps.start(parts.toArray()).close();
            }
        }
    }

    @Test
    void theManualsSpringTestPassesTwiceInOneContext(@TempDir Path directory) throws Exception {
        String name =
                Manual.compile(Manual.blocks("docs/testing.md", Manual.BEAN).get(0), directory);
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
            FutureTask<?> run = new FutureTask<>(() -> {
                Object test = BeanUtils.instantiateClass(loader.loadClass(name));
                TestContextManager spring = new TestContextManager(test.getClass());
                spring.prepareTestInstance(test);
                for (int i = 0; i < 2; i++) {
                    ReflectionTestUtils.invokeMethod(test, "forgetTicks");
                    ReflectionTestUtils.invokeMethod(test, "theReportIsWrittenOnce");
                }
                spring.getTestContext().markApplicationContextDirty(null);
                return null;
            });
            Thread thread = new Thread(run);
            thread.setContextClassLoader(loader);
            thread.start();
            run.get();
        }
    }

    @Test
    void theRecipesOutboxSendsEachRowOnceAlsoAfterALostDelete(@TempDir Path directory) throws Exception {
        String name = Manual.compile(
                Manual.blocks("docs/recipes.md", "java\n(?=import )").get(0), directory);
        EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
                .setType(EmbeddedDatabaseType.H2)
                .generateUniqueName(true)
                .build();
        JdbcTemplate sql = new JdbcTemplate(database);
        sql.execute("CREATE TABLE outbox (id BIGINT PRIMARY KEY, queue VARCHAR, body VARCHAR)");
        try (Sinkron node = Sinkron.inMemory();
                URLClassLoader loader =
                        new URLClassLoader(new URL[] {directory.toUri().toURL()});
                LeaderElection relay =
                        ReflectionTestUtils.invokeMethod(loader.loadClass(name), "start", node, database)) {
            for (String rows : List.of("(1, 'mail', 'first')", "(1, 'mail', 'first'), (2, 'mail', 'second')")) {
                sql.execute("INSERT INTO outbox VALUES " + rows);
                Apps.await(
                        "the outbox is empty",
                        () -> sql.queryForList("SELECT id FROM outbox").isEmpty());
            }
            assertTrue(relay.isLeader());
            assertEquals(
                    List.of("first", "second"),
                    node.queue("mail", Codec.utf8()).receive(10, Duration.ZERO).stream()
                            .map(Delivery::value)
                            .toList());
        } finally {
            database.shutdown();
        }
    }

    @Test
    void theMetadataDescribesEveryProperty() throws IOException {
        Path file = Path.of("target/classes/META-INF/spring-configuration-metadata.json");
        Set<String> names = new HashSet<>();
        for (var property : new com.fasterxml.jackson.databind.ObjectMapper()
                .readTree(file.toFile())
                .get("properties")) {
            assertTrue(property.has("description"), property::toString);
            names.add(property.get("name").asText());
        }
        assertTrue(names.containsAll(
                List.of("sinkron.members", "sinkron.redis.uri", "sinkron.tls.key", "sinkron.caches")));
    }
}
