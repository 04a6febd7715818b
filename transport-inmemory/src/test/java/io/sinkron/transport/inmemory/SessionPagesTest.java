package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.BadRequestException;
import io.sinkron.CallOptions;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.SessionStatus;
import io.sinkron.service.ClientSessions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SessionPagesTest {
    private static List<String> page(Sinkron node, String after, int limit) {
        return node.locks().administration().sessionsAsync(after, limit, CallOptions.DEFAULT).join().stream()
                .map(SessionStatus::session)
                .toList();
    }

    private static ClientSessions openThree(Sinkron node) {
        ClientSessions sessions = node.internals().clientSessions();
        List.of("c", "a", "b")
                .forEach(id -> sessions.openAsync(id, Duration.ofMinutes(5), "", CallOptions.DEFAULT)
                        .join());
        return sessions;
    }

    @Test
    void membersAndClientsListTheSamePages() {
        try (TestCluster cluster = TestCluster.start(1)) {
            Sinkron member = cluster.node(cluster.names().get(0));
            openThree(member);
            for (Sinkron node : List.of(member, cluster.addClient("client"))) {
                assertEquals(List.of("a", "b"), page(node, "", 2));
                assertEquals(List.of("c"), page(node, "b", 2));
                assertEquals(List.of(), page(node, "c", 2));
                assertInstanceOf(
                        BadRequestException.class,
                        assertThrows(CompletionException.class, () -> page(node, "", 0))
                                .getCause());
            }
        }
    }

    @Test
    void aPageWithManyHoldsEndsEarly() {
        try (Sinkron node = Sinkron.inMemory()) {
            ClientSessions sessions = openThree(node);
            for (int from = 0; from <= 40_000; from += 1_000) {
                List<LockRequest> locks = IntStream.range(from, from + 1_000)
                        .mapToObj(i -> LockRequest.exclusive("l" + i))
                        .toList();
                sessions.acquireAllAsync("a", locks, CallOptions.DEFAULT).join();
            }
            assertEquals(List.of("a", "b"), page(node, "", 3));
            assertEquals(List.of("c"), page(node, "b", 3));
        }
    }
}
