package io.sinkron.examples.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.examples.testkit.Release;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Runs the chart, the manifests and the recipes of {@code docs/kubernetes.md} in the cluster of {@code KUBECONFIG}, while
 * an {@link Application} uses them. Run it with {@code .ci/run kubernetes}.
 */
@Tag("long")
@Tag("kubernetes")
@Timeout(1800)
class KubernetesTest {
    private static final String REPOSITORY = System.getProperty("sinkron.image.repository", "sinkron");
    private static final String CHART = "examples/kubernetes/chart";
    private static final String UPGRADE = "helm upgrade sinkron " + CHART + " --reuse-values ";
    private static final String INSTALL_OPEN = "helm install sinkron " + CHART + " --wait --set insecure=true";
    private static final String ROLLOUT = "kubectl rollout status statefulset sinkron";
    private static final String CLI = "kubectl exec sinkron-0 -- sinkron ";

    @TempDir
    private Path folder;

    private final List<Namespace> namespaces = new ArrayList<>();
    private Namespace members;

    @BeforeEach
    void copyManifests() throws Exception {
        members = newNamespace();
        members.run("""
                mkdir examples previous application
                cp -r '%1$s/examples/kubernetes' examples
                git -C '%1$s' archive %2$s:examples/kubernetes | tar -x -C previous
                sed -E -i.original 's#(image|repository): sinkron#\\1: %3$s#' {previous,previous/chart,examples/kubernetes,%4$s}/*.yaml
                """.formatted(Manual.ROOT.toAbsolutePath(), Release.LATEST.commit(), REPOSITORY, CHART));
        try (InputStream code = Application.class.getResourceAsStream("Application.class")) {
            Files.copy(code, folder.resolve("application/Application.class"));
        }
    }

    @AfterEach
    void deleteNamespaces() throws Exception {
        for (Namespace namespace : namespaces) {
            namespace.delete();
        }
    }

    @Test
    void aClientInAnotherNamespaceWorksThroughARestartANewVolumeAndResizing() throws Exception {
        play("Install");
        Namespace clients = newNamespace();
        startApplication(clients, "sinkron-client." + members.name(), "sinkron");
        play("Restart and upgrade");

        damageLog("sinkron-2");
        members.assertFails(recipe("Restart and upgrade").get(0), "timed out");
        members.run(UPGRADE); // a rollout would begin with the pod that is down
        play("Replace a damaged volume");
        awaitHealthy(3);

        play("Grow to five members");
        awaitHealthy(5);
        clients.run("kubectl exec application -- bash -ec 'for n in {0..4}; do : </dev/tcp/sinkron-$n." + members.name()
                + ".svc/7401; done'");
        assertCheckRefuses(UPGRADE + "--set members=3", "sinkron-3 is still a member");
        assertCheckRefuses("helm rollback sinkron 1", "sinkron-3 is still a member");
        members.run("helm rollback sinkron $(helm history sinkron | grep deployed | cut -f 1)");
        play("Shrink to three members");
        awaitHealthy(3);
        verifyApplication(clients);
    }

    @Test
    void dataSurvivesTheSwitchToTlsAndAScheduledBackupRestoresIt() throws Exception {
        members.run(INSTALL_OPEN);
        send("early");
        play("Secure an open cluster");
        members.assertFails(INSTALL_OPEN + ",members=1", "belongs to a larger cluster");
        play("Install");
        members.run(UPGRADE + "--set networkPolicy.enabled=true");
        startApplication(members, "sinkron-client", "sinkron");
        play("Renew the certificate");
        members.apply("""
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: backups}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
                """);
        play("Schedule backups");
        members.run(UPGRADE + "--set backup.keep=2,options.log-format=json; " + ROLLOUT);
        for (String job : List.of("first", "second", "third")) {
            send(job);
            members.run("kubectl create job --from=cronjob/sinkron-backup " + job);
            members.run("kubectl wait --for=condition=Complete --timeout=3m job/" + job);
        }
        send("late");
        verifyApplication(members);

        play("Before you use the recipes");
        for (String command : recipe("Fetch a scheduled backup")) {
            if (command.startsWith("kubectl delete")) {
                assertEquals("2", members.run("kubectl exec maintenance -- ls /var/lib/sinkron | grep -c ^sinkron-"));
            }
            members.run(command);
        }
        play("Restore");
        awaitVoters(3); // the backup has a cache in use, so the members warn of lost cache writes
        assertMessages("early", "first", "second", "third");
    }

    @Test
    void aBackupIsRestoredAndADamagedSurvivorIsRecovered() throws Exception {
        play("Install");
        play("Before you use the recipes");
        send("early");
        play("Back up");
        send("late");
        long token = fencingToken();
        play("Restore");
        awaitHealthy(3);
        assertTrue(fencingToken() > token);
        send("restored");

        damageLog("sinkron-1");
        assertCheckRefuses(UPGRADE + "--set options.log-format=json", "sinkron-1 is down");
        play("Repair a log");
        play("Recover from a lost majority");
        awaitHealthy(3);
        assertMessages("early", "restored");
    }

    @ParameterizedTest
    @ValueSource(strings = {"insecure.yaml", "secure.yaml"})
    void thePreviousReleaseIsUpgradedAndRolledBack(String manifest) throws Exception {
        if (manifest.equals("secure.yaml")) {
            members.run(recipe("Install").get(0));
            members.run("sed -E -i.named 's/ name=[^ ]+//' secrets/tokens"); // 2.0.0 refuses a token's name
            members.run(recipe("Install").get(1));
        }
        String applyPrevious = "kubectl apply -f previous/" + manifest + "; " + ROLLOUT;
        String check = "kubectl exec sinkron-1 -- sinkron cluster check --url sinkron-0.sinkron:8081";
        members.run(applyPrevious);
        members.await(check);
        startApplication(members, "sinkron-client", "sinkron");

        for (String command : recipe("Without Helm")) {
            members.run(command.replace("secure.yaml", manifest));
        }
        awaitHealthy(3);
        members.await(check);
        play("Back up");

        members.run(applyPrevious);
        members.await(check);
        verifyApplication(members);
    }

    @Test
    void thePreviousChartIsUpgradedInPlace() throws Exception {
        members.run("helm install sinkron previous/chart --wait --set insecure=true");
        startApplication(members, "sinkron-client", "sinkron");
        String objects = "kubectl get statefulset,service,pvc,pdb -o custom-columns=:.metadata.name,:.metadata.uid,"
                + ":.spec.selector,:.spec.volumeName,:.spec.template.spec.volumes";
        String before = members.run(objects);
        String image = ofTheMembers("image");
        String resources = ofTheMembers("resources");
        long budget = stateBudget();

        members.assertFails(UPGRADE + "--set insecure=false", "--set insecure=true");
        members.run(UPGRADE + "; " + ROLLOUT);
        assertNotEquals(image, ofTheMembers("image"));
        assertEquals(resources, ofTheMembers("resources"));
        assertEquals(budget, stateBudget());
        assertEquals(before, members.run(objects));

        play("Upgrade to a new release");
        assertEquals("768Mi", ofTheMembers("resources.limits.memory"));
        assertTrue(stateBudget() >= budget);
        assertEquals(before, members.run(objects));

        members.run("helm rollback sinkron 1; " + ROLLOUT);
        assertEquals(image, ofTheMembers("image"));
        verifyApplication(members);
    }

    @Test
    void aClusterThatIsDownIsCorrectedAndItsVolumesAreEnlarged() throws Exception {
        play("Install");
        send("early");
        members.run(UPGRADE + "--no-hooks --set image.tag=not/a/Tag; kubectl delete pod -l app=sinkron");
        members.await("kubectl get pods | grep -c InvalidImageName | grep -x 3");
        assertCheckRefuses(UPGRADE + "--set image.tag=", "Change a cluster that is down");
        play("Change a cluster that is down");
        awaitHealthy(3);

        String pods = "kubectl get pods -l app=sinkron -o jsonpath='{.items[*].metadata.uid}'";
        String before = members.run(pods);
        List<String> enlarge = recipe("Enlarge the volumes");
        String storageClass = "\"$(kubectl get pvc data-sinkron-0 -o jsonpath='{.spec.storageClassName}')\"";
        if (members.run("kubectl get storageclass " + storageClass + " -o jsonpath='{.allowVolumeExpansion}'")
                .equals("true")) {
            members.run(enlarge.get(0));
        } else {
            members.assertFails(enlarge.get(0), "must support resize");
        }
        members.run(String.join("\n", enlarge.subList(1, enlarge.size())) + "\n" + ROLLOUT);
        assertEquals("20Gi", members.run("kubectl get statefulset sinkron -o jsonpath='{..requests.storage}'"));
        assertEquals(before, members.run(pods));
        assertMessages("early");
    }

    @Test
    void anInstalledChartGainsTheDependencyWithAPlatformsValues() throws Exception {
        Files.writeString(Files.createDirectory(folder.resolve("shop")).resolve("Chart.yaml"), """
                apiVersion: v2
                name: shop
                version: 1.0.0
                dependencies: [{name: sinkron, version: "*", condition: sinkron.enabled}]
                """);
        Files.writeString(folder.resolve("shop/values.yaml"), """
                sinkron:
                  members: 1
                  insecure: true
                  fullnameOverride: sinkron
                  resources: {limits: {cpu: 2}}
                  javaOptions: -Xms450m -Xmx450m -XX:+AlwaysPreTouch
                  options: {state-bugdet: 128m}
                  serviceAccount: {create: true}
                  commonLabels: {team: shop}
                  extraEnv: [{name: GREETING, value: hello}]
                  extraVolumes: [{name: scratch, emptyDir: {}}]
                  extraVolumeMounts: [{name: scratch, mountPath: /scratch}]
                  startupProbe: {periodSeconds: 2}
                """);
        members.run("kubectl create quota team --hard=limits.cpu=8");
        members.run("mkdir shop/charts; cp -r " + CHART + " shop/charts/sinkron");
        members.run("helm install shop ./shop --set sinkron.enabled=false");
        String upgrade = "helm upgrade shop ./shop --wait --set sinkron.enabled=true";
        members.run(upgrade);

        // A command with the member's heap would exceed the memory limit.
        send("early");
        members.run("kubectl exec sinkron-0 -- grep -q AlwaysPreTouch /proc/1/cmdline");
        members.run("kubectl exec sinkron-0 -- sh -c 'test $GREETING = hello -a -d /scratch'");
        members.run("kubectl logs sinkron-0 | grep \"did you mean 'state-budget'\"");
        members.assertFails(upgrade + ",sinkron.fullnameOverride=locks", "would start without their data");
        members.run(upgrade);
        assertEquals("0", members.run("kubectl get pod sinkron-0 -o jsonpath='{..restartCount}'"));
        assertMessages("early");
    }

    @Test
    void aReleaseWithOtherNamesGrowsFromOneMember() throws Exception {
        members.run("helm install shop " + CHART + " --wait --set members=1,cluster=staging,insecure=true");
        startApplication(members, "shop-sinkron-client", "staging");
        members.run("helm upgrade shop " + CHART + " --reuse-values --set members=3");
        String cli = "kubectl exec shop-sinkron-0 -- sinkron ";
        for (String member : List.of("shop-sinkron-1", "shop-sinkron-2")) {
            members.run(cli + "cluster add " + member + " " + member + "." + members.name() + ".svc:7401");
        }
        members.run("kubectl rollout status statefulset shop-sinkron");
        members.run(cli + "cache put a b --url shop-sinkron-http." + members.name() + ":8081");
        verifyApplication(members);
    }

    @Test
    void theTemplatesForApplicationsServe() throws Exception {
        members.run(header("secure.yaml") + header("clients.yaml"));
        members.run("kubectl rollout status deployment web");
        members.await(CLI + "cache put a b --url web-http:8081");
        members.run("kubectl delete statefulset/sinkron deployment/web");

        members.run("sed -i.original 's/minReplicas: 3/minReplicas: 4/' examples/kubernetes/autoscaled.yaml");
        members.run(header("autoscaled.yaml"));
        members.await("kubectl wait --for=condition=Ready pod/shop-{0..3}");
        members.await("kubectl exec shop-3 -- sinkron cluster check --url shop-http:8081");
    }

    private Namespace newNamespace() throws Exception {
        Namespace namespace = new Namespace(folder);
        namespaces.add(namespace);
        return namespace;
    }

    /** Returns the commands under a heading of the manual. */
    private static List<String> recipe(String heading) {
        String section = Manual.file("docs/kubernetes.md").split("## " + heading + "\n", -1)[1];
        return section.split("```", -1)[1].replace("\\\n", "").strip().lines().toList();
    }

    private void play(String heading) throws Exception {
        for (String command : recipe(heading)) {
            members.run(command);
        }
    }

    /** Returns the commands in the comment at the top of a manifest. */
    private static String header(String manifest) {
        return Manual.file("examples/kubernetes/" + manifest)
                .lines()
                .filter(line -> line.startsWith("#   "))
                .map(line -> line.substring(1) + "\n")
                .collect(Collectors.joining());
    }

    /** Starts the application with the members' present image, and with TLS if there are credentials. */
    private void startApplication(Namespace where, String host, String cluster) throws Exception {
        String image = members.run("kubectl get statefulset -o jsonpath='{.items[0].spec.template..image}'");
        where.run("if [[ -d secrets ]]; then cp secrets/{ca.crt,client.crt,client.key} application; fi");
        where.run("kubectl create secret generic application --from-file=application");
        where.await("kubectl get serviceaccount default");
        where.apply("""
                apiVersion: v1
                kind: Pod
                metadata:
                  name: application
                  labels: {app: application, sinkron-access: "true"}
                spec:
                  restartPolicy: Never
                  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
                  containers:
                    - name: application
                      image: %s
                      command: [java, -Xmx128m, "-XX:TieredStopAtLevel=1", -cp, "/opt/sinkron/sinkron.jar:/classes"]
                      args: [io.sinkron.examples.kubernetes.Application, "%s:7401", %s]
                      resources: {requests: {cpu: 100m}}
                      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
                      volumeMounts:
                        - {name: files, mountPath: /application}
                        - {name: files, mountPath: /classes/io/sinkron/examples/kubernetes}
                  volumes:
                    - {name: files, secret: {secretName: application}}
                """.formatted(image, host, cluster));
        where.await("kubectl logs application | grep '" + Application.RUNNING + "'");
    }

    private static void verifyApplication(Namespace where) throws Exception {
        where.run("kubectl logs application; kubectl exec application -- mkdir " + Application.STOP);
        String log = where.run("kubectl logs --follow application");
        assertTrue(log.contains("Found all "), log);
    }

    private void assertCheckRefuses(String command, String reason) throws Exception {
        String generation = "kubectl get statefulset sinkron -o jsonpath='{.metadata.generation}'";
        String before = members.run(generation);
        members.assertFails(command, "sinkron-check");
        String log = members.run("kubectl logs job/sinkron-check");
        assertTrue(log.contains(reason), log);
        assertEquals(before, members.run(generation));
    }

    /** Waits until so many voters are live at the addresses of their Services. */
    private void awaitVoters(int voters) throws Exception {
        members.await(CLI + "cluster status | tee /dev/stderr | grep -Ec ' yes +yes +sinkron-[0-9][.]" + members.name()
                + "[.]svc:7401' | grep -x " + voters);
    }

    private void awaitHealthy(int voters) throws Exception {
        awaitVoters(voters);
        members.await(CLI + "cluster check");
    }

    /** Overwrites a message in the middle of a member's log, and waits until the member refuses to start. */
    private void damageLog(String pod) throws Exception {
        members.run("kubectl exec " + pod + " -- bash -ec '" + """
                for message in victim next last; do sinkron queue send filler $message; done
                IFS=: read -r file offset _ < <(grep -Habo victim $SINKRON_DATA_DIR/wal-*.log)
                echo damage | dd of=$file bs=1 seek=$offset conv=notrunc'
                """);
        members.run("kubectl delete pod " + pod);
        members.await("kubectl logs " + pod + " | grep 'log damaged'");
    }

    /** Returns a field of the members' container. */
    private String ofTheMembers(String field) throws Exception {
        return members.run("kubectl get statefulset sinkron -o jsonpath='{..containers[0]." + field + "}'");
    }

    private long stateBudget() throws Exception {
        String health = members.run("kubectl exec sinkron-0 -- bash -c 'exec 3<>/dev/tcp/127.0.0.1/8081;"
                + " printf \"GET /health/ready HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n\" >&3;"
                + " tail -n 1 <&3'");
        return new YAMLMapper()
                .readTree(health)
                .requiredAt("/state/budget_bytes")
                .asLong();
    }

    private long fencingToken() throws Exception {
        return Long.parseLong(members.run(CLI + "lock run fence -- sh -c 'echo $SINKRON_FENCING_TOKEN'"));
    }

    private void send(String message) throws Exception {
        members.run(CLI + "queue send jobs " + message);
    }

    private void assertMessages(String... expected) throws Exception {
        JsonNode page = new YAMLMapper().readTree(members.run(CLI + "queue peek jobs --json"));
        assertEquals(List.of(expected), page.findValuesAsString("body"));
    }
}
