package io.sinkron.examples.cli;

import java.io.PrintStream;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;

/** The commands that show and change what all nodes have agreed on. */
final class SettingCommands {
    private SettingCommands() {}

    private static void print(PrintStream out, JsonNode answer) {
        answer.path("settings")
                .properties()
                .forEach(setting -> out.printf(
                        Locale.ROOT,
                        "%-26s %d%n",
                        setting.getKey(),
                        setting.getValue().asLong()));
    }

    /** {@code cluster settings}. */
    @Command(name = "settings", description = "Prints the settings that all nodes share.")
    static final class Show extends ClientCommand {
        @Override
        public Integer call() {
            print(out(), client.client().call("GET", "/cluster/settings", null));
            return 0;
        }
    }

    /** {@code cluster set NAME VALUE}. */
    @Command(name = "set", description = "Changes a setting for all nodes, and prints the new settings.")
    static final class Change extends ClientCommand {
        @Parameters(
                index = "0",
                paramLabel = "NAME",
                description = "The setting's name, as 'cluster settings' prints it.")
        private String name;

        @Parameters(index = "1", paramLabel = "VALUE", description = "An integer, or a time such as 5s.")
        private String value;

        @Override
        public Integer call() {
            String path = ApiClient.path("/cluster/settings/", name, "");
            print(out(), client.client().call("PUT", path, ApiClient.body().put("value", number())));
            return 0;
        }

        private long number() {
            try {
                return name.endsWith("Millis") ? OptionValues.millis(value) : OptionValues.integer(value);
            } catch (TypeConversionException e) {
                throw new ParameterException(spec.commandLine(), "Invalid value for VALUE: " + e.getMessage());
            }
        }
    }
}
