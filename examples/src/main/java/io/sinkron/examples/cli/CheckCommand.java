package io.sinkron.examples.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** {@code cluster check}: prints the findings of all members, and tells the worst by its exit status. */
@NullMarked
@Command(
        name = "check",
        description = "Prints the cluster's current problems. Exits with 0 if there are none, 3 for"
                + " warnings only, 4 for anything worse, and 1 if no node answers.")
final class CheckCommand extends ClientCommand {
    private static final int WARNINGS = 3;
    private static final int WORSE = 4;

    @Override
    public Integer call() {
        JsonNode answer = client.client().call("GET", "/findings?scope=cluster", null);
        for (JsonNode finding : answer.path("findings")) {
            print(line(finding));
        }
        if (answer.path("findings").isEmpty()) {
            print("No findings at " + names(answer.path("asked")) + ".");
        }
        if (!answer.path("not_asked").isEmpty()) {
            print(notAsked(answer));
        }
        return switch (answer.path("status").asText()) {
            case "well" -> 0;
            case "warning" -> WARNINGS;
            default -> WORSE;
        };
    }

    /** Returns a finding with its nodes and its advice. */
    static String line(JsonNode finding) {
        return finding.path("severity").asText().toUpperCase(Locale.ROOT) + " "
                + finding.path("code").asText() + " at " + names(finding.path("nodes")) + ": "
                + finding.path("message").asText() + ". "
                + finding.path("action").asText();
    }

    /** Returns a sentence that names the members whose findings an answer lacks. */
    static String notAsked(JsonNode answer) {
        return "Not asked (down, without an HTTP API that this node can reach, or of a release before 0.3.0): "
                + names(answer.path("not_asked")) + ".";
    }

    /** A name that a user chose must neither begin a line of its own nor steer the terminal. */
    private void print(String line) {
        out().println(line.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " "));
    }

    private static String names(JsonNode array) {
        List<String> names = new ArrayList<>();
        array.forEach(name -> names.add(name.asText()));
        return String.join(", ", names);
    }
}
