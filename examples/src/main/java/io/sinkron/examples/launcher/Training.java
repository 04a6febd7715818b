package io.sinkron.examples.launcher;

import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.demo.Demo;
import io.sinkron.examples.server.StartException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Loads the classes that a server needs, so that the JVM can put them into its ahead-of-time cache. Three nodes in this
 * process serve locks, queues and the cache over HTTP, on free loopback ports and in a temporary directory.
 */
@NullMarked
public final class Training {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final long RETRY_MILLIS = 200;

    private Training() {}

    /**
     * Runs the three nodes, and exits with 0 if a short run of {@code sinkron load} against them succeeds, and then the
     * training of the commands. The commands read no options from the environment.
     *
     * @param arguments the program that starts {@link CommandTraining}, which gets a node's URL as a further argument
     */
    public static void main(String[] arguments) throws IOException, InterruptedException, StartException {
        System.setProperty("sinkron.log.level", "INFO");
        Demo demo = Demo.start(System.out, Optional.empty(), 0, Optional.empty());
        int status;
        try (demo) {
            List<String> commands = new ArrayList<>(List.of(arguments));
            commands.add(demo.urls().getFirst());
            status = train(demo.urls())
                    ? new ProcessBuilder(commands).inheritIO().start().waitFor()
                    : 1;
        }
        System.exit(status);
    }

    private static boolean train(List<String> urls) throws IOException, InterruptedException {
        run("server --help");
        String option = " --url " + String.join(",", urls);
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!run("load --rate 200 --seconds 1 --connections 6" + option)) {
            if (System.nanoTime() - end > 0) {
                return false;
            }
            Thread.sleep(RETRY_MILLIS);
        }
        URI metrics = URI.create(urls.get(0) + "/metrics");
        try (InputStream in = metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
            in.readAllBytes();
        }
        return true;
    }

    static boolean run(String command) {
        return Cli.run(command.split(" "), Map.of(), System.out, System.err) == 0;
    }
}
