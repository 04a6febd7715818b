package io.sinkron.formats;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.common.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The frozen bytes of one format: a file {@code src/test/resources/formats/level-N/FORMAT.txt} for each feature level, with a name and the bytes of one value a line. A test of a format
 * fails when its bytes differ from those of the present level, and when it can't read those of an earlier one. {@code docs/internals/storage.md} says what to do then.
 */
public final class Golden {
    private static final String REFRESH = "sinkron.golden";
    private static final Path ROOT = Path.of("src/test/resources/formats");

    private final String format;
    private final Map<String, String> lines = new TreeMap<>();

    /** Reads the bytes of a value. */
    public interface Reader {
        /**
         * Fails if it can't.
         *
         * @param level the feature level that they were written at
         */
        void read(String name, byte[] bytes, int level) throws Exception;
    }

    /** The files of a format, such as {@code messages}. */
    public Golden(String format) {
        this.format = format;
    }

    /** Returns the frozen bytes of the present level, to make other inputs of. */
    public List<byte[]> samples() throws IOException {
        return read(file(FeatureLevel.HIGHEST)).values().stream()
                .map(HexFormat.of()::parseHex)
                .toList();
    }

    /** Adds the bytes of a value as they are written now. A name may come several times. */
    public void add(String name, byte[] bytes) {
        String unique = name;
        for (int i = 2; lines.containsKey(unique); i++) {
            unique = name + "." + i;
        }
        lines.put(unique, HexFormat.of().formatHex(bytes));
    }

    /** Compares what was added with the present level's file, or writes that file if this was asked for. Then reads the files of all levels. */
    public void check(Reader reader) throws Exception {
        Path present = file(FeatureLevel.HIGHEST);
        if ("refresh".equals(System.getProperty(REFRESH))) {
            Files.createDirectories(present.getParent());
            Files.writeString(present, text(lines));
        }
        Map<String, String> changed = new TreeMap<>(lines);
        Map<String, String> frozen = read(present);
        changed.entrySet().removeAll(frozen.entrySet());
        frozen.entrySet().removeAll(lines.entrySet());
        assertEquals(
                text(frozen),
                text(changed),
                "These encodings have changed. See docs/internals/storage.md, then run the tests with -D" + REFRESH
                        + "=refresh");
        for (int level = FeatureLevel.V1; level <= FeatureLevel.HIGHEST; level++) {
            for (Map.Entry<String, String> line : read(file(level)).entrySet()) {
                try {
                    reader.read(line.getKey(), HexFormat.of().parseHex(line.getValue()), level);
                } catch (Exception | AssertionError e) {
                    throw new AssertionError("can't read " + line.getKey() + " of " + file(level), e);
                }
            }
        }
    }

    private Path file(int level) {
        return ROOT.resolve("level-" + level).resolve(format + ".txt");
    }

    private static String text(Map<String, String> lines) {
        StringBuilder text = new StringBuilder();
        lines.forEach(
                (name, bytes) -> text.append(name).append(' ').append(bytes).append('\n'));
        return text.toString();
    }

    private static Map<String, String> read(Path file) throws IOException {
        Map<String, String> lines = new TreeMap<>();
        if (Files.exists(file)) {
            for (String line : Files.readAllLines(file)) {
                int space = line.indexOf(' ');
                lines.put(line.substring(0, space), line.substring(space + 1));
            }
        }
        return lines;
    }
}
