package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileTest {
    @TempDir
    private Path directory;

    private Map<String, String> read(String text) throws IOException {
        Map<String, String> values = new HashMap<>();
        ConfigFile.read(Files.writeString(directory.resolve("config"), text))
                .forEach((key, setting) -> values.put(key, setting.value()));
        return values;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "data-dir=my data#1",
                "\uFEFFdata-dir=my data#1 \t\r\n",
                "  data-dir = my data#1\u00A0",
                "data-dir: my data#1 # the log",
                "data-dir my data#1\t; the log",
                "data-dir=\"my data#1\" # it's the \"log\"",
                "export SINKRON_DATA_DIR='my data#1'",
                "[sinkron]\n# a \\\n! b\n; c\n \nData_Dir=my data#1",
                "--data-dir=my \\\r\n    data#1",
                "data-dir=old\ndata-dir=\\u006dy\\ data\\#1"
            })
    void ordinaryFormsMeanTheSame(String text) throws IOException {
        assertEquals(Map.of("data-dir", "my data#1"), read(text));
    }

    @Test
    void aCharacterOutsideTheBasicPlaneCanBeEscaped() throws IOException {
        assertEquals(Map.of("data-dir", "a😀"), read("data-dir=a\\😀"));
    }

    @Test
    void quotesAndEscapesKeepSpacesAndComments() throws IOException {
        assertEquals(
                Map.of("a", " x # y ", "b", "x ", "c", "", "d", "x\\", "e", "'x'"),
                read("a=\" x # y \"\nb=x\\ \nc= # none\nd=x\\\\ # y\ne=\"'x'\""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis-sentinel://:p$w;=!@h:1#main", "C:\\data\\n1\\", " grün #1", "it's"})
    void theOutputOfJavasPropertiesIsReadBack(String value) throws IOException {
        Properties properties = new Properties();
        properties.setProperty("redis", value);
        StringWriter text = new StringWriter();
        properties.store(text, null);
        assertEquals(Map.of("redis", value), read(text.toString()));
    }

    @Test
    void aWindowsPathWithSingleBackslashesIsRefused() {
        assertEquals(
                "line 2 of '" + directory.resolve("config")
                        + "' has a single backslash; write \\\\ for a backslash, or / in a path",
                assertThrows(IOException.class, () -> read("id=n1\ndata-dir=C:\\data\\n1"))
                        .getMessage());
    }
}
