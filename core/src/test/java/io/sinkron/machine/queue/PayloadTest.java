package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a stored message keeps in memory. */
class PayloadTest {
    @Test
    void aBodyDoesNotKeepTheCommandThatBroughtIt() {
        Bytes body = Bytes.slice(new byte[1 << 20], 10, 100);
        assertEquals(100, new Payload(body, Map.of()).body().sharedBuffer().array().length);
    }
}
