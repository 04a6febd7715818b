package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.Manual.Block;
import io.sinkron.Sinkron;
import io.sinkron.release.ReleasedManual;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.util.ReflectionTestUtils;
import tools.jackson.databind.json.JsonMapper;

/** Compiles the beans in the README and the manual, and starts each bean and each block of properties. */
@Tag("slow")
class SnippetsTest {
    private static final Pattern SPRING_KEY = Pattern.compile("^(sinkron|spring|management)[:.]", Pattern.MULTILINE);

    /** A bean that needs a database, or is a test, is only compiled here. */
    private static final Pattern HAS_ITS_OWN_TEST = Pattern.compile(
            "EntityManager|JdbcTemplate|JdbcClient|DataSource|IncompleteEventPublications|@SpringBootTest");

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

    @TestFactory
    Stream<DynamicTest> everyBeanAndEveryYamlStarts() {
        List<Block> blocks = Manual.blocks().stream()
                .filter(block -> block.isBean() || isSpringYaml(block))
                .toList();
        assertFalse(blocks.isEmpty());
        Sinkron node = Sinkron.inMemory();
        return blocks.stream()
                .map(block -> DynamicTest.dynamicTest(block.toString(), () -> start(block, node)))
                .onClose(node::close);
    }

    @TestFactory
    Stream<DynamicTest> theBeansAndYamlOfTheLatestReleaseStart() throws Exception {
        Sinkron node = Sinkron.inMemory();
        return new ReleasedManual()
                .tests(block -> block.isBean() || isSpringYaml(block), block -> start(block, node))
                .onClose(node::close);
    }

    private static boolean isSpringYaml(Block block) {
        return block.language().equals("yaml")
                && SPRING_KEY.matcher(block.code()).find();
    }

    private static void start(Block block, Sinkron node) throws IOException {
        List<Object> parts = new ArrayList<>(List.of(node, Caching.class));
        if (block.isBean()) {
            Class<?> bean = Manual.load(block.code());
            if (HAS_ITS_OWN_TEST.matcher(block.code()).find()) {
                return;
            }
            BeanFactoryPostProcessor loading = factory -> factory.setBeanClassLoader(bean.getClassLoader());
            parts.addAll(List.of(loading, bean));
        } else {
            parts.addAll(properties(block.code()));
        }
        Apps.start(parts.toArray()).close();
    }

    @Test
    void theManualsSpringTestPassesTwiceInOneContext(@TempDir Path directory) throws Exception {
        String name = Manual.compile(Manual.block("docs/testing.md", "@SpringBootTest"), directory);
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
    void theMetadataDescribesEveryProperty() throws IOException {
        Path file = Path.of("target/classes/META-INF/spring-configuration-metadata.json");
        Set<String> names = new HashSet<>();
        for (var property : new JsonMapper().readTree(file.toFile()).get("properties")) {
            assertTrue(property.has("description"), property::toString);
            names.add(property.get("name").asString());
        }
        assertTrue(names.containsAll(
                List.of("sinkron.members", "sinkron.redis.uri", "sinkron.tls.key", "sinkron.caches")));
    }
}
