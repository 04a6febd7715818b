package io.sinkron.examples.cli;

import io.sinkron.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the file that {@code --config} names. The format is that of Java properties, extended by conventions from shell
 * and INI files: quoted values, comments after a value, and keys spelled as options or environment variables. If a key
 * appears more than once, the last line wins.
 */
@NullMarked
final class ConfigFile {
    private static final Pattern IGNORED = Pattern.compile("\\h*([#!;].*|\\[(?i:sinkron)]\\h*|---\\h*)?");
    private static final Pattern CONTINUED = Pattern.compile("(?<!\\\\)(\\\\\\\\)*\\\\$");
    private static final Pattern ENTRY = Pattern.compile("(?s)\\h*(?:export\\h+)?([^=:\\h]*)\\h*[=:]?(.*)");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|.)");

    /**
     * Matches the trailing spaces and comment after an unquoted value. A {@code #} with no space before it is part of
     * the value, as in a URI.
     */
    private static final Pattern END = Pattern.compile("(?s)\\h+([#;].*)?");

    private static final Pattern QUOTED = Pattern.compile("(?s)\\h*(\"[^\"]*\"|'[^']*'|“[^”]*”)(\\h*[#;].*|\\h*)");

    private ConfigFile() {}

    /**
     * The value of an option from the environment or a file.
     *
     * @param value the value without quotes, comments and surrounding spaces; empty if the option is not set
     * @param asWritten the value with its quotes, comments and trailing spaces
     * @param origin the variable, or the file and line, for use in error messages
     */
    record Setting(String value, String asWritten, String origin) {}

    /**
     * Returns the file's settings, keyed by option name without the leading dashes.
     *
     * @throws IOException if the file can't be read, or a line is ambiguous; the message never quotes a value, which
     *     may be a secret
     */
    static Map<String, Setting> read(Path file) throws IOException {
        Map<String, Setting> settings = new LinkedHashMap<>();
        List<String> lines = TextFile.lines(file);
        int next = 0;
        while (next < lines.size()) {
            String line = lines.get(next++);
            String origin = "line " + next + " of '" + file + "'";
            if (IGNORED.matcher(line).matches()) {
                continue;
            }
            while (CONTINUED.matcher(line).find()) {
                line = line.substring(0, line.length() - 1)
                        + (next < lines.size() ? lines.get(next++).stripLeading() : "");
            }
            Matcher entry = ENTRY.matcher(line);
            if (entry.matches()) {
                settings.put(key(entry.group(1)), setting(entry.group(2), origin));
            }
        }
        return settings;
    }

    private static Setting setting(String written, String origin) throws IOException {
        Matcher quoted = QUOTED.matcher(written);
        String value = quoted.matches() ? OptionValues.bare(quoted.group(1)) : beforeItsEnd(written);
        // Refuse a single backslash before a letter or digit, except in a Unicode escape. Such a backslash is probably
        // part of a Windows path, which the properties format would corrupt by dropping the backslash, or by reading
        // "\n1" as a line feed and a 1.
        if (ESCAPE.matcher(value).results().anyMatch(each -> each.group(1).matches("[\\p{L}\\d]"))) {
            throw new IOException(origin + " has a single backslash; write \\\\ for a backslash, or / in a path");
        }
        return new Setting(unescaped(value), unescaped(written.stripLeading()), origin);
    }

    private static String beforeItsEnd(String written) {
        Matcher end = END.matcher(written);
        int at = 0;
        while (at < written.length() && !end.region(at, written.length()).matches()) {
            at = Math.min(written.length(), at + (written.charAt(at) == '\\' ? 2 : 1));
        }
        return written.substring(0, at).replaceFirst("^\\h+", "");
    }

    /** {@code --data-dir}, {@code SINKRON_DATA_DIR} and {@code sinkron.data-dir} all mean {@code data-dir}. */
    private static String key(String written) {
        return OptionValues.bare(written)
                .toLowerCase(Locale.ROOT)
                .replaceAll("[_.]", "-")
                .replaceFirst("^(--|sinkron-)", "");
    }

    private static String unescaped(String value) {
        return ESCAPE.matcher(value).replaceAll(escape -> {
            String what = escape.group(1);
            boolean isOneCharacter = what.codePointCount(0, what.length()) == 1;
            return Matcher.quoteReplacement(
                    isOneCharacter ? what : Character.toString(Integer.parseInt(what.substring(1), 16)));
        });
    }
}
