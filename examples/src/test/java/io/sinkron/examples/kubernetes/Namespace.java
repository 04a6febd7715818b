package io.sinkron.examples.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** A new namespace in the cluster of {@code KUBECONFIG}, and a shell whose commands use it by default. */
final class Namespace {
    private static final Duration PATIENCE = Duration.ofMinutes(6);

    private final String name = "sinkron-test-" + UUID.randomUUID().toString().substring(0, 8);
    private final Map<String, String> environment = new HashMap<>();

    private record Result(int status, String output) {}

    /** Creates the namespace. Its commands run in this folder, with a copy of the user's current context. */
    Namespace(Path folder) throws IOException, InterruptedException {
        environment.put("FOLDER", folder.toString());
        environment.put("HELM_NAMESPACE", name);
        run("umask 077; kubectl config view --minify --flatten > " + name);
        environment.put("KUBECONFIG", folder.resolve(name).toString());
        run("kubectl config set-context --current --namespace " + name);
        apply("""
                apiVersion: v1
                kind: Namespace
                metadata:
                  name: %s
                  labels: {pod-security.kubernetes.io/enforce: restricted}
                """.formatted(name));
    }

    String name() {
        return name;
    }

    /** Runs a script, which must succeed, and returns its output. */
    String run(String script) throws IOException, InterruptedException {
        Result result = execute(script);
        assertEquals(0, result.status, script + "\n" + result.output);
        return result.output;
    }

    /** Runs a script, which must fail with this text in its output. */
    void assertFails(String script, String text) throws IOException, InterruptedException {
        Result result = execute(script);
        assertNotEquals(0, result.status, script + "\n" + result.output);
        assertTrue(result.output.contains(text), script + "\n" + result.output);
    }

    /** Repeats a query until it succeeds. */
    void await(String query) throws IOException, InterruptedException {
        run("until " + query + "; do ((SECONDS < 180)); sleep 2; done");
    }

    void apply(String manifest) throws IOException, InterruptedException {
        run("kubectl apply -f - <<'END'\n" + manifest + "END");
    }

    private Result execute(String script) throws IOException, InterruptedException {
        System.out.println("$ " + script.lines().findFirst().orElseThrow());
        List<String> command = List.of(
                "bash", "-eo", "pipefail", "-c", Program.SHELL_FUNCTION + "exec 2>&1; cd \"$FOLDER\"\n" + script);
        try (Program shell = Program.startCommand(command, environment)) {
            return new Result(shell.await(PATIENCE), String.join("\n", shell.out()));
        }
    }

    /** Saves the events and the pods' logs in {@code target}, and deletes the namespace. */
    void delete() throws IOException, InterruptedException {
        environment.put("LOG", Path.of("target", name + ".log").toAbsolutePath().toString());
        execute("{ kubectl get pods,events; kubectl logs -l app --prefix --tail=200 --ignore-errors; } > \"$LOG\"");
        run("kubectl delete namespace --wait=false " + name);
    }
}
