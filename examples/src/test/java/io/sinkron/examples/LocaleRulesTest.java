package io.sinkron.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * No module asks for the machine's locale or character set: with them, figures have Arabic digits on one machine, and a name loses its umlauts
 * on another.
 */
class LocaleRulesTest {
    private static final String NAMED = "(?![^;]*\\b(Locale\\.|UTF_8|ISO_8859_1|US_ASCII))";

    /** Each of these has a sibling that takes a locale or a character set; a call may go over several lines. */
    private static final Pattern BY_DEFAULT =
            Pattern.compile("\\.(?:formatted\\(|(toLowerCase|toUpperCase|getBytes)\\(\\))"
                    + "|(?=\\w)(?<!\\w)(?:(String\\.format|printf)\\(\\s*+(?!Locale\\.)"
                    + "|(Locale\\.getDefault|Charset\\.defaultCharset)\\(|new"
                    + " (InputStreamReader|OutputStreamWriter|FileReader|FileWriter|PrintStream|PrintWriter|Scanner|Formatter"
                    + "|DecimalFormat|SimpleDateFormat)\\(" + NAMED
                    + "|(DateTimeFormatter\\.ofPattern|NumberFormat\\.get\\w*Instance)\\(" + NAMED + ")");

    @Test
    void noModuleDependsOnTheMachinesLocaleOrCharacterSet() throws IOException {
        List<Path> sources = sources(Path.of(".."));
        sources.addAll(sources(Path.of(".")));
        assertTrue(
                sources.size() > 300,
                () -> "not all modules are in " + Path.of("..").toAbsolutePath());
        List<String> found = new ArrayList<>();
        for (Path source : sources) {
            String text = Files.readString(source);
            Matcher calls = BY_DEFAULT.matcher(text);
            while (calls.find()) {
                long line = text.substring(0, calls.start()).lines().count();
                found.add(source + ":" + line + ": " + calls.group());
            }
        }
        assertEquals(List.of(), found);
    }

    private static List<Path> sources(Path parentOfModules) throws IOException {
        List<Path> sources = new ArrayList<>();
        try (DirectoryStream<Path> modules = Files.newDirectoryStream(parentOfModules)) {
            for (Path module : modules) {
                Path main = module.resolve("src/main/java");
                if (Files.isDirectory(main)) {
                    try (Stream<Path> files = Files.walk(main)) {
                        files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
                    }
                }
            }
        }
        return sources;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "String.format(\"%d\", n)",
                "out.printf(\n    \"%d\", n)",
                "\"%d\".formatted(n)",
                "name.toLowerCase()",
                "name.getBytes()",
                "new InputStreamReader(in);",
                "new PrintStream(out, true);",
            })
    void aCallThatDependsOnThemIsFound(String call) {
        assertTrue(BY_DEFAULT.matcher(call).find());
    }
}
