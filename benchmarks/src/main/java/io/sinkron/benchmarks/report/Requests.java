package io.sinkron.benchmarks.report;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;

/** Work for three standalone servers, over HTTP. Callers stay at their server. */
@NullMarked
public abstract class Requests implements Contender {
    private final HttpDriver driver = new HttpDriver();
    private final Servers servers;

    /** Closing the contender closes the servers. */
    private Requests(Servers servers) throws IOException {
        this.servers = servers;
    }

    /** Opens a session and returns its id as JSON. */
    static String openSession(Servers servers) throws IOException {
        return Servers.member("session", servers.call(0, "POST", "/sessions", "{\"ttl_ms\":3600000}"));
    }

    /** Returns the body of a request for an exclusive lock. */
    static String acquire(String session, String owner) {
        return holder(session, owner) + "\"mode\":\"exclusive\",\"wait_ms\":30000}";
    }

    /** Returns the body of the request that releases a grant. */
    static String release(String session, String owner, String granted) throws IOException {
        return holder(session, owner) + "\"token\":" + Servers.member("token", granted) + "}";
    }

    private static String holder(String session, String owner) {
        return "{\"session\":" + session + ",\"owner\":\"" + owner + "\",";
    }

    final CompletableFuture<String> send(long caller, String method, String path, String json) {
        return driver.send(servers.httpPort((int) (caller % Servers.NODES)), method, path, json);
    }

    @Override
    public final CompletionStage<?> operate(long number) throws Exception {
        return operate(number, number);
    }

    @Override
    public final void close() throws IOException {
        driver.close();
        servers.close();
    }

    /** Takes an exclusive lock and releases it. */
    public static final class LockPairs extends Requests {
        private final String session;

        /** Starts the servers and opens a session. */
        public LockPairs() throws IOException, InterruptedException {
            this(new Servers());
        }

        LockPairs(Servers servers) throws IOException {
            super(servers);
            session = openSession(servers);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            String route = "/locks/lock-" + number % KEYS;
            String owner = "worker-" + number;
            return send(caller, "POST", route + "/acquire", acquire(session, owner))
                    .thenCompose(granted -> {
                        try {
                            return send(caller, "POST", route + "/release", release(session, owner, granted));
                        } catch (IOException e) {
                            return CompletableFuture.failedFuture(e);
                        }
                    });
        }
    }

    /** Reads one key. */
    public static final class Reads extends Requests {
        /** Starts the servers and writes the key. */
        public Reads() throws IOException, InterruptedException {
            this(new Servers());
        }

        private Reads(Servers servers) throws IOException {
            super(servers);
            servers.call(0, "POST", "/cache/k", "{\"value\":\"v\"}");
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            return send(caller, "GET", "/cache/k", "");
        }
    }
}
