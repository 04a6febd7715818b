package io.sinkron.machine.queue;

import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.QueueStoreForgettingContract;
import io.sinkron.spi.contract.TableQueueStore;

class QueueTablesForgettingContractTest extends QueueStoreForgettingContract {
    private final TableQueueStore store = new TableQueueStore();

    @Override
    protected QueueStore store() {
        return store;
    }

    @Override
    protected void advance(long millis) {
        store.advance(millis);
    }

    @Override
    protected long kept() {
        return store.bytes();
    }
}
