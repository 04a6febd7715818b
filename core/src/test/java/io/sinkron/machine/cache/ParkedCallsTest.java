package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.sinkron.Bytes;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ParkedCallsTest {
    private static final Bytes KEY = Bytes.utf8("k");

    private final ParkedCalls parked = new ParkedCalls();

    private PendingCall park(CacheRequest request) {
        PendingCall call = new PendingCall(parked.size(), request);
        parked.add(call);
        return call;
    }

    private static CacheRequest write(Bytes key) {
        return new CacheRequest.Delete(key, CacheRequest.ANY_VERSION, Durability.BACKED_UP, Optional.empty());
    }

    @Test
    void aKeysWritesLeaveInOrderWithoutThoseThatHaveEnded() {
        park(new CacheRequest.Get(KEY));
        park(write(Bytes.utf8("other")));
        PendingCall first = park(write(KEY));
        PendingCall expired = park(write(KEY));
        PendingCall last = park(write(KEY));
        expired.queue.remove(expired);
        assertSame(first, parked.pollWrite(KEY));
        assertSame(last, parked.pollWrite(KEY));
        assertNull(parked.pollWrite(KEY));
        assertEquals(2, parked.size());
    }
}
