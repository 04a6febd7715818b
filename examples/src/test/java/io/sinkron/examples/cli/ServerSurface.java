package io.sinkron.examples.cli;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import tools.jackson.databind.JsonNode;

/**
 * Lists what programs and scripts can rely on in the server, one fact a line. Lines that begin with
 * {@value #NEEDS} say what a caller must give, so adding one is a break.
 */
final class ServerSurface {
    private static final String NEEDS = "needs ";

    /** Statuses that the HTTP layer answers, whatever the route. */
    private static final Set<String> OF_EVERY_ROUTE =
            Set.of("400", "401", "403", "408", "413", "414", "415", "417", "431", "500");

    private static final Pattern SAMPLE = Pattern.compile("(\\w+)(?:\\{(.*)})? \\S+");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");
    private static final Pattern TYPE = Pattern.compile("# TYPE (\\w+ \\w+)");

    private final SortedSet<String> lines = new TreeSet<>();

    SortedSet<String> lines() {
        return lines;
    }

    /** Adds the commands, their arguments and options, and the variables of the environment that set options. */
    void addCommands(CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        lines.add("command " + name);
        for (OptionSpec option : command.getCommandSpec().options()) {
            for (String spelling : option.names()) {
                lines.add("command " + name + " option " + spelling
                        + (option.arity().min() > 0 ? " VALUE" : ""));
            }
            if (option.required()) {
                lines.add(NEEDS + "command " + name + " | " + option.longestName());
            }
            String variable = "SINKRON_"
                    + option.longestName().substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
            if (!variable.equals("SINKRON_CONFIG")
                    && "x"
                            .equals(OptionSources.of(command, new String[0], Map.of(variable, "x"))
                                    .defaultValue(option))) {
                lines.add("variable " + variable + " sets " + option.longestName());
            }
        }
        for (PositionalParamSpec argument : command.getCommandSpec().positionalParameters()) {
            lines.add("command " + name + " argument " + argument.index());
            if (argument.required()) {
                lines.add(NEEDS + "command " + name + " | argument " + argument.index());
            }
        }
        command.getSubcommands().values().forEach(this::addCommands);
    }

    /** Adds the metrics of a scrape, without those of the JVM and the system, which differ between platforms. */
    void addMetrics(String scrape) {
        for (String line : scrape.lines()
                .filter(each -> each.matches("(# TYPE )?sinkron_.*"))
                .toList()) {
            Matcher type = TYPE.matcher(line);
            Matcher sample = SAMPLE.matcher(line);
            if (type.matches()) {
                lines.add("metric " + type.group(1));
            } else if (sample.matches() && sample.group(2) != null) {
                LABEL.matcher(sample.group(2))
                        .results()
                        .forEach(label -> lines.add("metric " + sample.group(1) + " label " + label.group(1)));
            }
        }
    }

    /** Adds the routes and fields of the OpenAPI document, against which the other tests hold every request and answer. */
    void addRoutes(JsonNode document) {
        for (Map.Entry<String, JsonNode> path : document.path("paths").properties()) {
            for (String method : List.of("get", "put", "post", "delete")) {
                if (path.getValue().has(method)) {
                    String route = "route " + method.toUpperCase(Locale.ROOT) + " " + path.getKey();
                    lines.add(route);
                    addParameters(document, route, path.getValue());
                    addOperation(document, route, path.getValue().path(method));
                }
            }
        }
        for (Map.Entry<String, JsonNode> shared :
                document.at("/components/responses").properties()) {
            addAnswer(document, "answer " + shared.getKey(), shared.getValue());
        }
        addFields(document, "problem", "", document.at("/components/schemas/Problem"), false);
    }

    private void addOperation(JsonNode document, String route, JsonNode operation) {
        addParameters(document, route, operation);
        JsonNode request = resolved(document, operation.path("requestBody"));
        if (request.path("required").asBoolean()) {
            lines.add(NEEDS + route + " | a body");
        }
        request.path("content").forEach(media -> addFields(document, route + " takes", "", media.path("schema"), true));
        for (Map.Entry<String, JsonNode> answer : operation.path("responses").properties()) {
            if (!answer.getValue().has("$ref")) {
                addAnswer(document, route + " " + answer.getKey(), answer.getValue());
            } else if (!OF_EVERY_ROUTE.contains(answer.getKey())) {
                lines.add(route + " " + answer.getKey() + " "
                        + answer.getValue().path("$ref").asString().replaceAll(".*/", ""));
            }
        }
    }

    private void addParameters(JsonNode document, String route, JsonNode owner) {
        for (JsonNode each : owner.path("parameters")) {
            JsonNode parameter = resolved(document, each);
            String name = parameter.path("in").asString() + " "
                    + parameter.path("name").asString();
            addFields(document, route, name, parameter.path("schema"), true);
            if (parameter.path("required").asBoolean()) {
                lines.add(NEEDS + route + " | " + name);
            }
        }
    }

    private void addAnswer(JsonNode document, String answer, JsonNode declared) {
        lines.add(answer);
        declared.path("headers").propertyNames().forEach(header -> lines.add(answer + " header " + header));
        declared.path("content").forEach(media -> addFields(document, answer, "", media.path("schema"), false));
    }

    private void addFields(JsonNode document, String owner, String field, JsonNode declared, boolean isInput) {
        if (declared.path("$ref").asString().endsWith("/Problem")) {
            return;
        }
        JsonNode schema = resolved(document, declared);
        String place = field.isEmpty() ? owner : owner + " " + field;
        if (!field.isEmpty() && schema.has("type")) {
            lines.add(place + " is " + schema.path("type").toString().replace("\"", ""));
        }
        schema.path("enum").forEach(value -> lines.add(place + " = " + value.asString()));
        if (schema.has("const")) {
            lines.add(place + " = " + schema.path("const").asString());
        }
        for (JsonNode required : schema.path("required")) {
            String inner = field + "." + required.asString();
            lines.add(
                    isInput
                            ? NEEDS + (field.isEmpty() ? owner.replace(" takes", "") : place + " is object") + " | "
                                    + inner
                            : owner + " " + inner + " always");
        }
        schema.path("properties")
                .properties()
                .forEach(inner -> addFields(document, owner, field + "." + inner.getKey(), inner.getValue(), isInput));
        if (schema.has("items")) {
            addFields(document, owner, field + "[]", schema.path("items"), isInput);
        }
        for (String combination : List.of("allOf", "oneOf", "anyOf")) {
            schema.path(combination).forEach(part -> addFields(document, owner, field, part, isInput));
        }
    }

    private static JsonNode resolved(JsonNode document, JsonNode node) {
        return node.has("$ref")
                ? resolved(document, document.at(node.path("$ref").asString().substring(1)))
                : node;
    }
}
