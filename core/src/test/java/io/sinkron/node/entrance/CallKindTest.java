package io.sinkron.node.entrance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.node.Call;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CallKindTest {
    @Test
    void anUpdateIsAWriteUnlessItOnlyReservesItsKey() {
        assertEquals(CallKind.WRITE, kindOf((present, millis) -> {
            throw new AssertionError("must not run");
        }));
        assertEquals(CallKind.EXEMPT, kindOf(new Updater.Reserve()));
    }

    private static CallKind kindOf(Updater updater) {
        CacheRequest update =
                new CacheRequest.Update(Bytes.utf8("key"), updater, 100, Durability.BACKED_UP, Optional.empty());
        return CallKind.of(new Call.Cache(1, 0, update));
    }
}
