package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client of one environment is given the addresses of another. */
@Tag("slow")
class WrongClusterNameTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String REASON = "another cluster than 'staging'; check this client's cluster name";

    private static UnavailableException failure(Sinkron client, Duration wait) {
        return assertThrows(UnavailableException.class, () -> client.awaitReady(wait));
    }

    @Test
    void awaitReadySaysSoBeforeAndAfterTheClientGivesUp() throws Exception {
        String members = "n1=127.0.0.1:" + FreePorts.next();
        try (Sinkron member = Sinkron.builder()
                        .cluster("production")
                        .node("n1")
                        .members(members)
                        .transport(NettyTransport.create())
                        .volatileLog()
                        .start();
                Sinkron client =
                        Sinkron.client().cluster("staging").servers(members).start()) {
            member.awaitReady(PATIENCE);
            Node.await(
                    "a short wait has the reason",
                    () -> failure(client, Duration.ZERO).getMessage().contains(REASON));
            UnavailableException stopped = failure(client, PATIENCE);
            assertTrue(stopped.getMessage().contains(REASON), stopped.getMessage());
            assertFalse(stopped.getMessage().contains("restart"), stopped.getMessage());
            assertEquals(new Refusal.Closed(), stopped.refusal());
        }
    }
}
