package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import org.junit.jupiter.api.Test;

/** The expected names are those of 0.6.0, whose nodes may share a queue with this release. */
class OwnNamesTest {
    @Test
    void aLockEndsWithTheQueuesNameOrWithItsHash() {
        assertEquals("sinkron:rate:orders", OwnNames.lock("rate", "orders"));
        assertEquals("sinkron:rate:18d4bc274fe12b23", OwnNames.lock("rate", "q".repeat(512)));
    }

    @Test
    void theLastMessageOfAKeyIsRecordedForEachQueue() {
        assertEquals(CacheKeys.unnamed(Bytes.utf8("sinkron:latest:f4f95cfb44ca775:k")), OwnNames.latest("orders", "k"));
    }
}
