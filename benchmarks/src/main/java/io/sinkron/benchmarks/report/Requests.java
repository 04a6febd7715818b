package io.sinkron.benchmarks.report;

import io.sinkron.examples.cli.HttpConnection;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.NullMarked;

/** Work for three standalone servers, over HTTP. */
@NullMarked
public final class Requests {
    private Requests() {}

    /** Opens a session and returns its id as JSON. */
    static String openSession(HttpConnection connection) throws IOException {
        return Servers.member("session", Servers.call(connection, "POST", "/sessions", "{\"ttl_ms\":3600000}"));
    }

    static void lockAndUnlock(HttpConnection connection, String session, String lock, String owner) throws IOException {
        String route = "/locks/" + lock;
        String holder = "{\"session\":" + session + ",\"owner\":\"" + owner + "\",";
        String granted = Servers.call(
                connection, "POST", route + "/acquire", holder + "\"mode\":\"exclusive\",\"wait_ms\":30000}");
        Servers.call(
                connection, "POST", route + "/release", holder + "\"token\":" + Servers.member("token", granted) + "}");
    }

    private abstract static class Callers implements Contender {
        private final Servers servers;
        private final Queue<HttpConnection> idle = new ConcurrentLinkedQueue<>();

        Callers(Servers servers) {
            this.servers = servers;
            for (int i = 0; i < CALLERS; i++) {
                idle.add(servers.connect(i % Servers.NODES));
            }
        }

        abstract void request(HttpConnection connection, long number) throws IOException;

        /** The connections take turns, and so do the servers. */
        @Override
        public CompletionStage<?> operate(long number) throws IOException {
            HttpConnection connection = idle.remove();
            try {
                request(connection, number);
                return DONE;
            } finally {
                idle.add(connection);
            }
        }

        @Override
        public boolean isBlocking() {
            return true;
        }

        @Override
        public void close() throws IOException {
            for (HttpConnection connection : idle) {
                connection.close();
            }
            servers.close();
        }
    }

    /** Takes an exclusive lock and releases it. */
    public static class LockPairs extends Callers {
        private final String session;

        /** Starts the servers and opens a session. */
        public LockPairs() throws IOException, InterruptedException {
            this(new Servers());
        }

        /** Opens a session. Closing the contender closes the servers. */
        LockPairs(Servers servers) throws IOException {
            super(servers);
            try (HttpConnection connection = servers.connect(0)) {
                session = openSession(connection);
            }
        }

        @Override
        void request(HttpConnection connection, long number) throws IOException {
            lockAndUnlock(connection, session, "lock-" + number % KEYS, "worker-" + number);
        }
    }

    /** Lock pairs through a light driver, for comparisons. Callers stay at their server. */
    public static final class ComparedPairs implements Contender {
        private final HttpDriver driver = new HttpDriver();
        private final Servers servers;
        private final String session;

        /** Starts the servers and opens a session. */
        public ComparedPairs() throws IOException, InterruptedException {
            this(new Servers());
        }

        ComparedPairs(Servers servers) throws IOException {
            this.servers = servers;
            try (HttpConnection connection = servers.connect(0)) {
                session = openSession(connection);
            }
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return operate(number, number);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            int port = servers.httpPort((int) (caller % Servers.NODES));
            String route = "/locks/lock-" + number % KEYS;
            String holder = "{\"session\":" + session + ",\"owner\":\"worker-" + number + "\",";
            return driver.post(port, route + "/acquire", holder + "\"mode\":\"exclusive\",\"wait_ms\":30000}")
                    .thenCompose(granted -> {
                        try {
                            String token = Servers.member("token", granted);
                            return driver.post(port, route + "/release", holder + "\"token\":" + token + "}");
                        } catch (IOException e) {
                            return CompletableFuture.failedFuture(e);
                        }
                    });
        }

        @Override
        public void close() throws IOException {
            driver.close();
            servers.close();
        }
    }

    /** Reads one key. */
    public static final class Reads extends Callers {
        /** Starts the servers and writes the key. */
        public Reads() throws IOException, InterruptedException {
            this(new Servers());
        }

        private Reads(Servers servers) throws IOException {
            super(servers);
            try (HttpConnection connection = servers.connect(0)) {
                Servers.call(connection, "POST", "/cache/k", "{\"value\":\"v\"}");
            }
        }

        @Override
        void request(HttpConnection connection, long number) throws IOException {
            Servers.call(connection, "GET", "/cache/k", "");
        }
    }
}
