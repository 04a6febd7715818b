package io.sinkron.examples.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Renders the Helm chart, which needs no cluster. */
@Tag("slow")
class ChartTest {
    private static final String CHART = "kubernetes/chart";
    private static final YAMLMapper YAML = new YAMLMapper();

    private final String helm = Tools.required("helm");

    @TempDir
    private Path folder;

    @Test
    void theGeneratedFilesAreCurrent() throws Exception {
        Tools.run(Map.of(), List.of(helm, "lint", "--strict", CHART));
        Tools.run(Map.of(), List.of("bash", "kubernetes/render.sh", folder.toString()));
        for (String file : List.of("sinkron.yaml", "secure.yaml", "maintenance/pod.yaml", "chart/files/alerts.yml")) {
            assertEquals(
                    Files.readString(folder.resolve(file)),
                    Files.readString(Path.of("kubernetes", file)),
                    "run examples/kubernetes/render.sh");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            members=2                               | 1, 3, 5, 7
            replicas=5                              | replicas
            cluster=a b                             | cluster
            image.repository=sinkron:1              | repository
            storage.size=10                         | size
            resources.limits.memory=1GB             | memory
            tls.secretName=a                        | secretName
            backup.keep=0                           | keep
            backup.schedule=daily                   | schedule
            options.logFormat=json                  | logFormat
            options.data-dir=/tmp                   | options.data-dir is not allowed
            networkPolicy.namespaces={shop}         | networkPolicy.enabled
            prometheus.enabled=true,tokens.secret=a | prometheus.token.secret is required
            """)
    void aWrongValueIsRefused(String values, String message) throws Exception {
        try (Program program = Program.startCommand(List.of(helm, "template", CHART, "--set", values), Map.of())) {
            assertEquals(1, program.await(Duration.ofMinutes(1)));
            assertTrue(program.err().toString().contains(message), program.err()::toString);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "1st", "eu.shop", "a-release-name-of-the-greatest-length-that-helm-takes"})
    void everyReleaseNameGivesValidNames(String release) throws Exception {
        for (JsonNode object : render(release, "backup: {claim: backups}").values()) {
            String name = object.at("/metadata/name").asText();
            assertTrue(name.matches("[a-z][a-z0-9-]{0,50}[a-z0-9]"), name);
        }
    }

    @Test
    void theValuesReachTheirObjects() throws Exception {
        Map<String, JsonNode> objects = render("sinkron", """
                image: {repository: "example.com:5000/sinkron", tag: custom, pullSecrets: [registry]}
                resources: {limits: {memory: 2Gi}}
                storage: {size: 1Ti, className: fast}
                options: {upgrade-delay-ms: 86400000, early-elections: false}
                tls: {secret: issued, key: tls.key}
                tokens: {secret: tokens}
                redis: {secret: redis}
                scheduling: {requireSeparateMachines: true, nodeSelector: {disk: ssd}}
                networkPolicy: {enabled: true, namespaces: [shop]}
                prometheus: {enabled: true, token: {secret: monitor}}
                """);
        JsonNode set = objects.get("StatefulSet sinkron");
        assertHas(set, "image: example.com:5000/sinkron:custom");
        assertHas(set, "imagePullSecrets: [{name: registry}]");
        assertHas(set, "limits: {memory: 2Gi}");
        assertHas(set, "{storageClassName: fast, resources: {requests: {storage: 1Ti}}}");
        assertHas(set, "{name: SINKRON_UPGRADE_DELAY_MS, value: '86400000'}");
        assertHas(set, "{name: SINKRON_EARLY_ELECTIONS, value: 'false'}");
        assertHas(set, "{name: SINKRON_TLS_KEY, value: /etc/sinkron/tls.key}");
        assertHas(set, "sources: [{secret: {name: issued}}, {secret: {name: tokens}}]");
        assertHas(set, "{name: SINKRON_REDIS, valueFrom: {secretKeyRef: {name: redis, key: uri}}}");
        assertHas(set, "nodeSelector: {disk: ssd}");
        assertHas(
                set.findPath("requiredDuringSchedulingIgnoredDuringExecution"), "topologyKey: kubernetes.io/hostname");
        assertHas(objects.get("NetworkPolicy sinkron"), "kubernetes.io/metadata.name: shop");
        assertHas(objects.get("PodMonitor sinkron"), "credentials: {name: monitor, key: token}");
        assertHas(objects.get("PodMonitor sinkron"), "{targetLabel: installation, replacement: production/sinkron}");
        assertFalse(objects.get("Job sinkron-check").findValuesAsText("key").contains("tls.key"));
    }

    @Test
    void aHealthyClusterDoesNotHideTheAlertsOfAnother() throws Exception {
        JsonNode rules = render("sinkron", "prometheus: {enabled: true}").get("PrometheusRule sinkron");
        YAML.writeValue(folder.resolve("rules.yml").toFile(), rules.get("spec"));
        Path test = Files.writeString(folder.resolve("test.yml"), """
                rule_files: [rules.yml]
                tests:
                  - interval: 1m
                    input_series:
                      - {series: 'up{job="sinkron", installation="production/sinkron"}', values: 1 1 1}
                      - {series: 'sinkron_leader{installation="production/sinkron"}', values: 0 0 0}
                      - {series: 'sinkron_leader{installation="staging/sinkron"}', values: 1 1 1}
                    promql_expr_test:
                      - expr: count by (alertname, installation) (ALERTS)
                        eval_time: 2m
                        exp_samples:
                          - {labels: '{alertname="SinkronNoLeader", installation="production/sinkron"}', value: 1}
                """);
        Tools.run(Map.of(), List.of(Tools.required("promtool"), "test", "rules", test.toString()));
    }

    /** Returns the objects by their kind and name. */
    private Map<String, JsonNode> render(String release, String values) throws Exception {
        Path file = Files.writeString(folder.resolve("values.yaml"), values);
        List<String> command = List.of(helm, "template", release, CHART, "-n", "production", "-f", file.toString());
        Map<String, JsonNode> objects = new HashMap<>();
        try (var documents =
                YAML.readerFor(JsonNode.class).<JsonNode>readValues(String.join("\n", Tools.run(Map.of(), command)))) {
            for (JsonNode object : documents.readAll()) {
                objects.put(
                        object.get("kind").asText() + " "
                                + object.at("/metadata/name").asText(),
                        object);
            }
        }
        return objects;
    }

    /** Checks that the object has these adjacent fields at any depth. */
    private static void assertHas(JsonNode object, String fields) throws Exception {
        String json = YAML.readTree(fields).toString();
        assertTrue(object.toString().contains(json.substring(1, json.length() - 1)), () -> json + " in " + object);
    }
}
