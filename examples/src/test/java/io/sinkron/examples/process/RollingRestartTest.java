package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.ApiCaller.Answer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The leader and then another server get SIGTERM and start again, while clients call. */
@Tag("long")
class RollingRestartTest {
    private static final int ROUNDS_BETWEEN = 4;

    @TempDir
    private Path directory;

    private final Queue<String> failures = new ConcurrentLinkedQueue<>();

    /** A client of one server, which pauses while that one is away. */
    private class Client extends Thread {
        private final ApiCaller node;
        private final String name;
        private final ReadWriteLock isServing = new ReentrantReadWriteLock(true);
        private final AtomicInteger rounds = new AtomicInteger();
        private volatile boolean isOver;

        Client(ApiCaller node, int index) {
            super("client-" + index);
            this.node = node;
            this.name = "x" + index;
        }

        @Override
        public void run() {
            String session = "";
            while (!isOver) {
                Lock calling = isServing.readLock();
                calling.lock();
                try {
                    session = session.isEmpty()
                            ? call("/sessions", "{'ttl_ms':600000}", 201)
                                    .path("session")
                                    .asString()
                            : session;
                    round(session, rounds.incrementAndGet());
                } catch (RuntimeException | AssertionError failure) {
                    failures.add(name + ": " + failure);
                    return;
                } finally {
                    calling.unlock();
                }
            }
        }

        private void round(String session, int number) {
            String queue = "/queues/" + name + number % 8;
            call(queue + "/enqueue", "{'messages':[{'body':'m'}]}", 201);
            List<String> receipts = new ArrayList<>();
            call(queue + "/dequeue", "{'max':10}", 200)
                    .path("messages")
                    .forEach(message ->
                            receipts.add("'" + message.path("receipt").asString() + "'"));
            if (!receipts.isEmpty()) {
                call(queue + "/ack", "{'receipts':[" + String.join(",", receipts) + "]}", 200);
            }
            call("/cache/shared" + number % 8, "{'value':'v'}", 200);
            String lock = "/locks/" + name + number % 8;
            JsonNode granted = call(lock + "/acquire", "{'session':'" + session + "','mode':'exclusive'}", 200);
            call(
                    lock + "/release",
                    "{'session':'" + session + "','token':"
                            + granted.path("token").asLong() + "}",
                    200);
        }

        JsonNode call(String path, String body, int status) {
            return node.call("POST", path, body).is(status).body();
        }

        void awaitRounds() throws InterruptedException {
            int before = rounds.get();
            while (isAlive() && rounds.get() < before + ROUNDS_BETWEEN) {
                sleep(5);
            }
        }
    }

    /** A client that calls the servers in turn, also the one that is away, and tries a failed call once more at the next one. */
    private final class RetryingClient extends Client {
        private final ServerProcesses servers;
        private int calls;
        private int retries;

        RetryingClient(ServerProcesses servers) {
            super(servers.node(0), ServerProcesses.COUNT);
            this.servers = servers;
        }

        @Override
        JsonNode call(String path, String body, int status) {
            int first = calls++ % ServerProcesses.COUNT;
            String key = "call-" + calls;
            try {
                Answer answer = servers.node(first).call("POST", path, body, "Idempotency-Key", key);
                if (answer.status() == status) {
                    return answer.body();
                }
            } catch (CompletionException noAnswer) {
                if (noAnswer.getCause() instanceof AssertionError wrongAnswer) {
                    throw wrongAnswer;
                }
            }
            retries++;
            return servers.node((first + 1) % ServerProcesses.COUNT)
                    .call("POST", path, body, "Idempotency-Key", key)
                    .is(status)
                    .body();
        }
    }

    /** Calls at the other servers succeed at the first try, without an idempotency key. A call at the restarting server succeeds at the latest when it is retried once at another one. */
    @Test
    void noCallFailsAtTheOthersOrTwice() throws Exception {
        try (ServerProcesses servers = new ServerProcesses(directory)) {
            List<Client> clients = new ArrayList<>();
            for (int i = 0; i < ServerProcesses.COUNT; i++) {
                clients.add(new Client(servers.node(i), i));
            }
            RetryingClient retrying = new RetryingClient(servers);
            clients.add(retrying);
            clients.forEach(Thread::start);
            int leader = servers.leader(0);
            for (int i : List.of(leader, (leader + 1) % ServerProcesses.COUNT)) {
                for (Client client : clients) {
                    client.awaitRounds();
                }
                clients.get(i).isServing.writeLock().lock();
                servers.stop(i);
                servers.restart(i);
                clients.get(i).isServing.writeLock().unlock();
            }
            for (Client client : clients) {
                client.awaitRounds();
                client.isOver = true;
                client.join();
                assertTrue(client.rounds.get() > 0);
            }
            assertEquals(List.of(), List.copyOf(failures));
            assertTrue(retrying.retries > 0, "no call met a server that was away");
        }
    }
}
