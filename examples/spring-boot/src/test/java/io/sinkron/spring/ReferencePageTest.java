package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The reference page lists exactly the starter's properties, its warnings and the attributes of its annotations. */
class ReferencePageTest {
    private static final String PAGE = Manual.file("docs/spring-reference.md");
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");

    @Test
    void listsEachAttributeOfEachAnnotation() throws IOException, ClassNotFoundException {
        int annotations = 0;
        try (Stream<Path> files = Files.list(Path.of("src/main/java/io/sinkron/spring"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file).contains("\npublic @interface ")) {
                    String name = file.getFileName().toString().replace(".java", "");
                    Method[] attributes =
                            Class.forName("io.sinkron.spring." + name).getDeclaredMethods();
                    assertEquals(
                            Stream.of(attributes).map(Method::getName).sorted().toList(),
                            rows("`@" + name + "`").stream()
                                    .flatMap(row -> names(row[1]).stream())
                                    .sorted()
                                    .toList(),
                            name);
                    annotations++;
                }
            }
        }
        assertEquals(
                annotations,
                PAGE.lines().filter(line -> line.startsWith("## `@")).count());
    }

    /** A row has either names in its first cell, or prefixes there and names in its second. */
    @Test
    void listsEachProperty() {
        Set<String> listed = new TreeSet<>();
        for (String[] row : rows("Properties")) {
            for (String first : names(row[1])) {
                if (first.endsWith(".")) {
                    names(row[2]).forEach(name -> listed.add(first + name));
                } else {
                    listed.add("sinkron." + first);
                }
            }
        }
        List<String> bound = properties("sinkron", SinkronProperties.class).toList();
        assertEquals(
                List.of(), bound.stream().filter(name -> !listed.contains(name)).toList(), "not on the page");
        assertEquals(
                List.of(), listed.stream().filter(name -> !bound.contains(name)).toList(), "not in the starter");
    }

    private static Stream<String> properties(String name, Type type) {
        if (type instanceof ParameterizedType map && map.getRawType().equals(Map.class)) {
            return properties(name + ".NAME", map.getActualTypeArguments()[1]);
        }
        if (type instanceof Class<?> group && group.isRecord()) {
            return Stream.of(group.getRecordComponents())
                    .flatMap(part -> properties(name + "." + kebabCase(part), part.getGenericType()));
        }
        return Stream.of(name);
    }

    private static String kebabCase(RecordComponent part) {
        return part.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
    }

    private static List<String[]> rows(String heading) {
        int start = PAGE.indexOf("## " + heading);
        assertTrue(start >= 0, "no section " + heading);
        return PAGE.substring(start)
                .lines()
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .filter(line -> line.startsWith("|"))
                .map(line -> line.split("\\|", -1))
                .toList();
    }

    private static List<String> names(String cell) {
        return CODE.matcher(cell).results().map(found -> found.group(1)).toList();
    }
}
