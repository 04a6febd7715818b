package io.sinkron.examples.cli;

import java.io.PrintStream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * A command whose result is one JSON object. With {@code --json}, it prints that object for scripts. Otherwise it
 * prints a table or a sentence for people.
 */
@NullMarked
abstract class ReportingCommand extends ClientCommand {
    @Option(names = "--json", description = "Prints one line of JSON, with the fields of the HTTP API.")
    private boolean isJson;

    /** Makes the command's calls, and returns its result. */
    abstract JsonNode ask(ApiClient api);

    /** Prints the result for people. */
    abstract void print(JsonNode result, PrintStream out);

    /** Throws a {@link CommandFailure} if the printed result shows that a part of the work is left. */
    void check(JsonNode result) {}

    @Override
    public final Integer call() {
        JsonNode result = ask(client.client());
        if (isJson) {
            out().println(result);
        } else {
            print(result, out());
        }
        check(result);
        return 0;
    }

    /** Returns a name in quotes, for a sentence. */
    static String quoted(String name) {
        return "'" + Table.printable(name) + "'";
    }

    /**
     * Returns a text field of a response. Binary content is in the field with the suffix {@code _base64} instead, and
     * is returned with the prefix {@code base64:}.
     */
    static String textOrBytes(JsonNode object, String field) {
        return object.has(field)
                ? object.path(field).asString()
                : "base64:" + object.path(field + "_base64").asString();
    }
}
