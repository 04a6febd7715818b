package io.sinkron.benchmarks.report;

import io.lettuce.core.RedisClient;
import io.sinkron.benchmarks.LoopbackCluster;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Two Redis servers for the time of the report, started from the {@code redis-server} on the path. A URI is empty if
 * its server didn't start.
 *
 * @param uri of the server that syncs once a second
 * @param syncedUri of the server that syncs before it answers
 */
@NullMarked
record RedisServers(String uri, String syncedUri) {
    private static final long PATIENCE_MILLIS = 10_000;
    private static final long RETRY_MILLIS = 20;

    /**
     * Starts the servers as children of this process. The caller ends them.
     *
     * @param given the URI of a server to use instead of the first one; empty for none
     */
    static RedisServers start(String given, Path directory) throws InterruptedException {
        return new RedisServers(
                given.isEmpty() ? startOne("everysec", directory) : given, startOne("always", directory));
    }

    /** Starts one server with this {@code appendfsync}, and returns its URI. */
    static String startOne(String sync, Path directory) throws InterruptedException {
        try {
            int port = LoopbackCluster.freePorts(1).get(0);
            List<String> command = new ArrayList<>(List.of("redis-server", "--port", Integer.toString(port)));
            command.addAll(List.of("--bind", "127.0.0.1", "--save", "", "--appendonly", "yes", "--appendfsync", sync));
            command.addAll(List.of(
                    "--dir", Files.createDirectory(directory.resolve(sync)).toString()));
            await(new ProcessBuilder(command).redirectOutput(Redirect.DISCARD).start(), port);
            return "redis://127.0.0.1:" + port;
        } catch (IOException e) {
            System.out.println("Redis did not start: " + e.getMessage());
            return "";
        }
    }

    private static void await(Process process, int port) throws IOException, InterruptedException {
        for (long waited = 0; ; waited += RETRY_MILLIS) {
            try {
                new Socket(InetAddress.getLoopbackAddress(), port).close();
                return;
            } catch (IOException notYet) {
                if (!process.isAlive() || waited > PATIENCE_MILLIS) {
                    throw notYet;
                }
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    /** Returns the first server's version. */
    String version() {
        try (RedisClient client = RedisClient.create(uri)) {
            return client.connect().sync().info("server").replaceAll("(?s).*redis_version:(\\S+).*", "$1");
        }
    }
}
