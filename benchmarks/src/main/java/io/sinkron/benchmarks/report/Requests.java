package io.sinkron.benchmarks.report;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Work for three standalone servers, over HTTP. */
@NullMarked
public final class Requests {
    private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private Requests() {}

    /** Opens a session and returns its id as JSON. */
    static String openSession(HttpConnection connection) throws IOException {
        return HttpConnection.member("session", connection.call("POST /sessions", "{\"ttl_ms\":3600000}"));
    }

    static void lockAndUnlock(HttpConnection connection, String session, String lock, String owner) throws IOException {
        String route = "POST /locks/" + lock;
        String holder = "{\"session\":" + session + ",\"owner\":\"" + owner + "\",";
        String granted = connection.call(route + "/acquire", holder + "\"mode\":\"exclusive\",\"wait_ms\":30000}");
        connection.call(route + "/release", holder + "\"token\":" + HttpConnection.member("token", granted) + "}");
    }

    private abstract static class Callers implements Contender {
        private final Servers servers;
        private final Queue<HttpConnection> idle = new ConcurrentLinkedQueue<>();
        private long preparedNanos = System.nanoTime();

        Callers(Servers servers) throws IOException {
            this.servers = servers;
            connect();
        }

        private void connect() throws IOException {
            disconnect();
            for (int i = 0; i < CALLERS; i++) {
                idle.add(servers.connect(i % Servers.NODES));
            }
        }

        private void disconnect() throws IOException {
            while (!idle.isEmpty()) {
                idle.remove().close();
            }
        }

        /** The servers close idle connections, for example while another contender warms up. */
        @Override
        public boolean prepare(long first) {
            if (System.nanoTime() - preparedNanos > MAX_IDLE_NANOS) {
                try {
                    connect();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            preparedNanos = System.nanoTime();
            return false;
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
            disconnect();
            servers.close();
        }
    }

    /** Takes an exclusive lock and releases it. */
    public static final class LockPairs extends Callers {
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

    /** Reads one key. */
    public static final class Reads extends Callers {
        /** Starts the servers and writes the key. */
        public Reads() throws IOException, InterruptedException {
            this(new Servers());
        }

        private Reads(Servers servers) throws IOException {
            super(servers);
            try (HttpConnection connection = servers.connect(0)) {
                connection.call("POST /cache/k", "{\"value\":\"v\"}");
            }
        }

        @Override
        void request(HttpConnection connection, long number) throws IOException {
            connection.call("GET /cache/k", "");
        }
    }
}
