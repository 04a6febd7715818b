package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.QueueSettings;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The manual names every exported exception and every option. */
class CompletenessTest {
    private static final Path API = Path.of("..", "core", "src", "main", "java", "io", "sinkron");

    @Test
    void troubleshootingHasEachException() throws IOException {
        List<String> exceptions = new ArrayList<>();
        for (String part : List.of(".", "lock", "queue", "cache", "cluster")) {
            try (Stream<Path> files = Files.list(API.resolve(part))) {
                files.map(file -> file.getFileName().toString().replace(".java", ""))
                        .filter(name -> name.endsWith("Exception"))
                        .forEach(exceptions::add);
            }
        }
        assertNamed("troubleshooting.md", exceptions);
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Sinkron.Builder.class,
                Sinkron.ClientBuilder.class,
                CacheConfig.Builder.class,
                ConsumerOptions.class,
                QueueSettings.class
            })
    void configurationHasEachOption(Class<?> options) throws IOException {
        assertNamed(
                "configuration.md",
                Stream.of(options.getMethods())
                        .filter(method -> !Modifier.isStatic(method.getModifiers()))
                        .filter(method -> method.getReturnType().isAssignableFrom(options))
                        .filter(method -> !method.isAnnotationPresent(Deprecated.class))
                        .map(Method::getName)
                        .toList());
    }

    private static void assertNamed(String page, List<String> names) throws IOException {
        String text = Files.readString(Path.of("..", "docs", page));
        assertFalse(names.isEmpty());
        assertEquals(
                List.of(),
                names.stream()
                        .filter(name -> !Pattern.compile("[`.]" + name + "`")
                                .matcher(text)
                                .find())
                        .distinct()
                        .sorted()
                        .toList(),
                "missing in " + page);
    }
}
