package io.sinkron.examples.json;

import static java.util.Map.entry;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JacksonException;
import tools.jackson.core.TokenStreamLocation;

/**
 * Turns a JSON parse failure into an error message that tells the client what is wrong and where. Jackson's own
 * messages aren't passed on, because they mention Java classes and parser options that mean nothing to a client.
 */
@NullMarked
final class JsonSyntax {
    /** Pairs of a pattern for the parser's message and the explanation to give instead. The first match is used. */
    private static final List<Map.Entry<String, String>> CAUSES = List.of(
            entry("^Unexpected end-of-input", "the body ends inside a string, array or object"),
            entry("^(Unrecognized|Non-standard) token", "a word needs double quotes, unless it is true, false or null"),
            entry("^Unexpected character \\('[/#]'", "JSON has no comments"),
            entry("^Unexpected character \\('['‘’“”]'", "strings and names need straight double quotes"),
            entry(
                    "^Unexpected character \\('}'.*start (field|property) name",
                    "there is a comma before the closing brace"),
            entry(
                    "^Unexpected character \\('[]},]'.*expected a (valid )?value",
                    "a value is missing, or there is an extra comma"),
            entry("start (field|property) name", "a name in double quotes is expected"),
            entry("expecting comma", "a comma is missing, or a quote inside a string is not written as \\\""),
            entry("expecting a colon", "a colon is missing after the name"),
            entry("^Illegal unquoted character", "a line end or tab inside a string must be written as \\n or \\t"),
            entry("character escape", "a backslash inside a string must be written as \\\\"),
            entry("numeric value", "a number has only digits, without a plus or leading zeros"),
            entry("^Unexpected close marker", "this bracket closes nothing that is open"));

    private JsonSyntax() {}

    static String explain(JacksonException failure, int maxNesting, int maxNumberLength) {
        String original = String.valueOf(failure.getOriginalMessage());
        if (original.contains("exceeds the maximum")) {
            return "Malformed JSON: "
                    + (original.contains("nesting")
                            ? "arrays and objects are nested deeper than " + maxNesting + " levels"
                            : original.startsWith("Number")
                                    ? "a number has more than " + maxNumberLength + " digits"
                                    : "a name is too long");
        }
        String cause = CAUSES.stream()
                .filter(each -> Pattern.compile(each.getKey()).matcher(original).find())
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse("this character is not expected here");
        TokenStreamLocation at = failure.getLocation();
        return "Malformed JSON" + (at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr())
                + ": " + cause;
    }
}
