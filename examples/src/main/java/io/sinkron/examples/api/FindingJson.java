package io.sinkron.examples.api;

import io.sinkron.Finding;
import io.sinkron.Finding.Severity;
import io.sinkron.ServiceKind;
import io.sinkron.examples.json.JsonObject;
import io.sinkron.examples.json.JsonWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Writes and reads the JSON body of {@code GET /findings}. A {@link Finding} is a problem that a node has detected. */
@NullMarked
final class FindingJson {
    private static final int ANY = Integer.MAX_VALUE;

    /** A finding, as worded by the first node that reports it, together with all nodes that report it. */
    private record Shared(Finding finding, List<String> nodes) {}

    private FindingJson() {}

    /**
     * Writes the given nodes' findings, the most severe first. Findings with the same code and subject are written
     * once.
     *
     * @param byNode the findings of each node that was asked, including {@code self}
     */
    static void write(JsonWriter out, String self, Map<String, List<Finding>> byNode, List<String> notAsked) {
        Map<List<String>, Shared> distinct = new LinkedHashMap<>();
        byNode.forEach((node, findings) -> findings.forEach(finding -> distinct.computeIfAbsent(
                        List.of(finding.code(), finding.subject()), id -> new Shared(finding, new ArrayList<>()))
                .nodes()
                .add(node)));
        List<Shared> all = distinct.values().stream()
                .sorted(Comparator.comparing((Shared shared) -> shared.finding().severity())
                        .reversed())
                .toList();
        List<Finding> own = byNode.getOrDefault(self, List.of());
        out.text("node", self)
                .text(
                        "status",
                        all.isEmpty() ? "well" : word(all.get(0).finding().severity()))
                .object("ready", ready -> {
                    for (ServiceKind service : ServiceKind.values()) {
                        ready.flag(word(service), own.stream().noneMatch(finding -> finding.stops(service)));
                    }
                })
                .objects("findings", all, FindingJson::write)
                .texts("asked", byNode.keySet())
                .texts("not_asked", notAsked);
    }

    private static void write(JsonWriter out, Shared shared) {
        Finding finding = shared.finding();
        out.text("code", finding.code())
                .text("severity", word(finding.severity()))
                .texts(
                        "services",
                        finding.services().stream().map(FindingJson::word).toList())
                .text("subject", finding.subject())
                .text("message", finding.message())
                .text("action", finding.action())
                .texts("nodes", shared.nodes().stream().sorted().toList());
    }

    /** Reads the findings of another node's answer. Ignores fields that a later release has added. */
    static List<Finding> read(JsonObject answer) {
        return answer.objects("findings", 0, ANY).stream()
                .map(finding -> new Finding(
                        finding.text("code", 1, ANY),
                        Severity.valueOf(finding.text("severity", 1, ANY).toUpperCase(Locale.ROOT)),
                        finding.texts("services", 1, ANY, ANY).stream()
                                .map(service -> ServiceKind.valueOf(service.toUpperCase(Locale.ROOT)))
                                .collect(Collectors.toSet()),
                        finding.text("subject", 0, ANY),
                        finding.text("message", 0, ANY),
                        finding.text("action", 0, ANY)))
                .toList();
    }

    private static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
