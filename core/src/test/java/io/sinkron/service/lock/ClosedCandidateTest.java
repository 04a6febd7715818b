package io.sinkron.service.lock;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.node.client.ClientNode;
import io.sinkron.node.client.ClientOptions;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Port;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.service.Calls;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A close between a candidate's grant and its term, where no call of the node lets a simulated one in. */
@Timeout(30)
class ClosedCandidateTest {
    private Election election;

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Test
    void theTermOfACandidateThatWasClosedJustBeforeIsOver() throws Exception {
        NodeId self = ClientIds.of(NodeId.of("c"), 1);
        NodeStatus status = new ClientNode(ClientOptions.of(self, List.of("n1")), new Random(1), 0).status();
        Calls calls = new Calls(
                proxy(Port.class, (proxy, method, arguments) -> status),
                new Callbacks(new SystemPlatform("test"), "test", Runnable::run));
        Grant grant = proxy(Grant.class, (proxy, method, arguments) -> {
            election.close();
            return method.getName().equals("whenLost") ? new CompletableFuture<Void>() : true;
        });
        CompletableFuture<Boolean> isOver = new CompletableFuture<>();
        // The task must not ask the grant, which would close the candidate once more.
        election = new Election(() -> CompletableFuture.completedFuture(grant), calls, "e", term -> {
            term.awaitLoss();
            isOver.complete(true);
        });
        election.start(() -> {});
        assertTrue(isOver.get());
    }
}
