package io.sinkron.examples.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import tools.jackson.databind.JsonNode;

/**
 * {@code cluster check}: prints the findings of all members, which are the problems that they have detected. The exit
 * status shows the severity of the worst one.
 */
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
        return switch (answer.path("status").asString()) {
            case "well" -> 0;
            case "warning" -> WARNINGS;
            default -> WORSE;
        };
    }

    /** Formats a finding as one line, with its severity, code, nodes, message and advice. */
    static String line(JsonNode finding) {
        return finding.path("severity").asString().toUpperCase(Locale.ROOT) + " "
                + finding.path("code").asString() + " at " + names(finding.path("nodes")) + ": "
                + finding.path("message").asString() + ". "
                + finding.path("action").asString();
    }

    /** Returns a sentence that names the members that could not be asked for their findings. */
    static String notAsked(JsonNode answer) {
        return "Not asked (down, or without an HTTP API that this node can reach): " + names(answer.path("not_asked"))
                + ".";
    }

    /**
     * Prints a line with its control characters replaced by spaces. Findings contain user-chosen names, which must not
     * be able to forge a line of output or send escape sequences to the terminal.
     */
    private void print(String line) {
        out().println(line.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " "));
    }

    private static String names(JsonNode array) {
        List<String> names = new ArrayList<>();
        array.forEach(name -> names.add(name.asString()));
        return String.join(", ", names);
    }
}
