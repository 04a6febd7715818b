package io.sinkron.examples.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintStream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** A command whose result is one JSON object: it prints that for scripts, and a table or a sentence for people. */
@NullMarked
abstract class ReportingCommand extends ClientCommand {
    @Option(names = "--json", description = "Prints one line of JSON, with the fields of the HTTP API.")
    private boolean isJson;

    /** Makes the command's calls, and returns its result. */
    abstract JsonNode ask(ApiClient api);

    /** Prints the result for people. */
    abstract void print(JsonNode result, PrintStream out);

    @Override
    public final Integer call() {
        JsonNode result = ask(client.client());
        if (isJson) {
            out().println(result);
        } else {
            print(result, out());
        }
        return 0;
    }

    /** Returns a name in quotes, for a sentence. */
    static String quoted(String name) {
        return "'" + Table.printable(name) + "'";
    }

    /** Returns a field that an answer has either as text or as base64. */
    static String textOrBytes(JsonNode object, String field) {
        return object.has(field)
                ? object.path(field).asText()
                : "base64:" + object.path(field + "_base64").asText();
    }
}
