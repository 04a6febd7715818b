package io.sinkron.redis;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisURI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The order of the steps that make a connection ready. */
class RedisDialerTest {
    /** This thread ends the handshake, and leaves a step to a busy loop, as a thread of Lettuce can. */
    @Test
    void theFirstCommandWaitsForWhatTheHandshakeHasLeftToTheLoop() throws Exception {
        RedisDialer dialer =
                new RedisDialer(ClientOptions.create(), FreshNames.ofThisMachine(), new RedisBuffers(System::nanoTime));
        CompletableFuture<Boolean> loopGoesOn = new CompletableFuture<>();
        AtomicBoolean isActive = new AtomicBoolean();
        try {
            CompletableFuture<String> answer = dialer.connect(
                    RedisURI.create(SharedRedis.uri()),
                    (client, uri) -> {
                        var connection = client.connect(uri);
                        dialer.loop().execute(() -> isActive.set(loopGoesOn.join()));
                        return CompletableFuture.completedFuture(connection);
                    },
                    connection -> {
                        assertTrue(isActive.get(), "the command comes before the connection is active");
                        return connection.async().ping();
                    });
            loopGoesOn.complete(true);
            assertEquals("PONG", answer.get(10, SECONDS));
        } finally {
            loopGoesOn.complete(true);
            dialer.close();
        }
    }
}
