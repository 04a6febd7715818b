package io.sinkron.benchmarks.report;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;

/** Work for three Java clients, one at each of three server processes. */
@NullMarked
public abstract class Clients implements Contender {
    static final Duration MAX_WAIT = Duration.ofSeconds(30);

    final Servers servers;
    final List<Sinkron> clients = new ArrayList<>();

    /** A client chooses its member at random, so this starts clients until each member has one. */
    Clients(Servers servers) throws IOException {
        this.servers = servers;
        Set<NodeId> served = new HashSet<>();
        while (clients.size() < Servers.NODES) {
            Sinkron client = Sinkron.client().servers(servers.addresses()).start();
            client.awaitReady(MAX_WAIT);
            if (served.addAll(client.cluster().status().heard())) {
                clients.add(client);
            } else {
                client.close();
            }
        }
    }

    @Override
    public CompletionStage<?> operate(long number) {
        return operate(number, number);
    }

    @Override
    public abstract CompletionStage<?> operate(long caller, long number);

    @Override
    public void close() throws IOException {
        clients.forEach(Sinkron::halt);
        servers.close();
    }

    /** Threads that take an exclusive lock and release it. Each stays with its client. */
    public static final class LockPairs extends Clients {
        /** Starts the servers and the clients. */
        public LockPairs() throws IOException, InterruptedException {
            super(new Servers(Servers.compared()));
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            Sinkron client = clients.get((int) (caller % clients.size()));
            client.locks().lock("lock-" + number % KEYS, MAX_WAIT).close();
            return DONE;
        }

        @Override
        public boolean isBlocking() {
            return true;
        }
    }
}
