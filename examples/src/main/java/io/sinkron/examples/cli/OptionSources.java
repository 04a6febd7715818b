package io.sinkron.examples.cli;

import io.sinkron.examples.cli.ConfigFile.Setting;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Where options come from when they aren't given: the environment ({@code SINKRON_DATA_DIR} for {@code --data-dir}), then the properties file that
 * {@code --config} names, then the option's own default. A key of the file that no command has as an option is an error; unknown
 * variables of the environment aren't, for others may have set them. Both lose the spaces and quotes around a value, and an empty value
 * sets nothing.
 */
final class OptionSources implements IDefaultValueProvider {
    private static final String CONFIG = "--config";
    private static final Pattern INVALID_VALUE = Pattern.compile("Invalid value for option '--([a-z-]+)'");

    /** The variables that the launcher or the server reads, although no option stands for them. */
    private static final List<String> OTHER_SETTINGS = List.of("config", "java-opts", "log-level");

    /** The variables that {@code lock run} sets, and those that Kubernetes sets for a Service named sinkron. */
    private static final Pattern GENERATED_VARIABLE =
            Pattern.compile("SINKRON_(JOB|FENCING_TOKEN|(\\w+_)?(SERVICE_HOST|SERVICE_PORT(_\\w+)?|PORT_\\d+_\\w+))");

    private final Supplier<CommandLine> allCommands;
    private final List<String> arguments;
    private final Map<String, String> environment;
    private final Map<String, Setting> file;

    private OptionSources(
            Supplier<CommandLine> allCommands,
            String[] arguments,
            Map<String, String> environment,
            Map<String, Setting> file) {
        this.allCommands = allCommands;
        this.arguments =
                Arrays.stream(arguments).takeWhile(each -> !each.equals("--")).toList();
        this.environment = environment;
        this.file = file;
    }

    /** @throws ParameterException if the file can't be read or has an unknown key */
    static OptionSources of(CommandLine line, String[] arguments, Map<String, String> environment) {
        return of(line, () -> line, arguments, environment);
    }

    /** Does the same for a line that lacks commands. {@code allCommands} is asked only if the line doesn't know a key. */
    static OptionSources of(
            CommandLine line, Supplier<CommandLine> allCommands, String[] arguments, Map<String, String> environment) {
        Map<String, Setting> file;
        String path = configPath(arguments, environment);
        try {
            file = path.isEmpty() ? Map.of() : ConfigFile.read(ProcessText.path(path));
        } catch (IOException | IllegalArgumentException e) {
            throw new ParameterException(line, "Invalid value for option '--config': " + e.getMessage());
        }
        TreeSet<String> known = new TreeSet<>();
        collectNames(line, known);
        if (!known.containsAll(file.keySet())) {
            collectNames(allCommands.get(), known);
        }
        file.forEach((key, setting) -> {
            if (!known.contains(key)) {
                // A line that is no option at all may be a secret.
                String shown = key.matches("[a-z-]{1,30}") && !setting.value().isEmpty() ? " '" + key + "'" : "";
                throw new ParameterException(
                        line,
                        "Unknown option" + shown + " in " + setting.origin()
                                + "; write OPTION=VALUE, with an option of --help");
            }
        });
        return new OptionSources(allCommands, arguments, environment, file);
    }

    private static String configPath(String[] arguments, Map<String, String> environment) {
        for (int i = 0; i < arguments.length && !arguments[i].equals("--"); i++) {
            if (arguments[i].startsWith(CONFIG + "=")) {
                return arguments[i].substring(CONFIG.length() + 1);
            }
            if (arguments[i].equals(CONFIG) && i + 1 < arguments.length) {
                return arguments[i + 1];
            }
        }
        return OptionValues.bare(environment.getOrDefault("SINKRON_CONFIG", ""));
    }

    private static void collectNames(CommandLine line, TreeSet<String> names) {
        line.getCommandSpec().options().forEach(option -> {
            if (isSettable(option)) {
                names.add(key(option));
            }
        });
        line.getSubcommands().values().forEach(command -> collectNames(command, names));
    }

    private static boolean isSettable(OptionSpec option) {
        return !option.usageHelp()
                && !option.versionHelp()
                && !option.longestName().equals(CONFIG);
    }

    private static String key(OptionSpec option) {
        return option.longestName().substring("--".length());
    }

    private static String variable(String key) {
        return "SINKRON_" + key.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    /**
     * Returns a warning for each variable {@code SINKRON_*} that no command reads, with the server's nearest option.
     * The warnings contain no values, because those may be secrets.
     */
    List<String> warningsOfUnknownVariables(CommandLine server) {
        TreeSet<String> keys = new TreeSet<>(OTHER_SETTINGS);
        collectNames(server, keys);
        TreeSet<String> unknown = new TreeSet<>(environment.keySet());
        // Kubernetes also sets a variable such as SINKRON_CLIENT_PORT to tcp://ADDRESS.
        unknown.removeIf(name -> !name.startsWith("SINKRON_")
                || GENERATED_VARIABLE.matcher(name).matches()
                || (name.endsWith("_PORT") && environment.get(name).startsWith("tcp://")));
        keys.forEach(key -> unknown.remove(variable(key)));
        if (!unknown.isEmpty()) {
            // The commands that people run beside a server share its environment.
            TreeSet<String> keysOfAllCommands = new TreeSet<>();
            collectNames(allCommands.get(), keysOfAllCommands);
            keysOfAllCommands.forEach(key -> unknown.remove(variable(key)));
        }
        return unknown.stream()
                .map(name -> "The variable " + name + " is ignored, because there is no such option; "
                        + Spelling.closest(name.substring("SINKRON_".length()).replace('_', '-'), keys)
                                .map(key -> "did you mean '" + key + "' (" + variable(key) + ")?")
                                .orElse("'sinkron server --help' lists the options"))
                .toList();
    }

    @Override
    public String defaultValue(ArgSpec argument) {
        if (!(argument instanceof OptionSpec option) || !isSettable(option)) {
            return null;
        }
        // Picocli takes "${...}" for a variable and "$$" for "$" in what this returns; a password is neither.
        return setting(key(option))
                .map(found -> option.type() == Path.class ? path(option, found) : found.value())
                .map(value -> value.replace("$", "$$"))
                .orElse(null);
    }

    /** Returns a message with the variable or the line that set the option which it is about. */
    String withOrigin(String message) {
        Matcher option = INVALID_VALUE.matcher(message);
        return option.lookingAt()
                ? setting(option.group(1))
                        .map(found ->
                                option.group() + " (from " + found.origin() + ")" + message.substring(option.end()))
                        .orElse(message)
                : message;
    }

    /** An option on the command line has no other source: picocli would make a switch the opposite of its default. */
    private Optional<Setting> setting(String key) {
        if (arguments.stream().anyMatch(each -> each.equals("--" + key) || each.startsWith("--" + key + "="))) {
            return Optional.empty();
        }
        String variable = variable(key);
        String written = environment.getOrDefault(variable, "");
        return Stream.of(new Setting(OptionValues.bare(written), written, variable), file.get(key))
                .filter(each -> each != null && !each.value().isEmpty())
                .findFirst();
    }

    /** A path that exists with its spaces, quotes or comment stays in use: 0.1.0 put a node's data there. */
    private static String path(OptionSpec option, Setting setting) {
        if (setting.value().equals(setting.asWritten()) || !new File(setting.asWritten()).exists()) {
            return setting.value();
        }
        if (new File(setting.value()).exists()) {
            throw new ParameterException(
                    option.command().commandLine(),
                    "Invalid value for option '" + option.longestName() + "': both '" + setting.value() + "' and '"
                            + setting.asWritten() + "' exist, and the value could mean either;"
                            + " rename the one that is not in use");
        }
        return setting.asWritten();
    }
}
