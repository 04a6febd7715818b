package io.sinkron.redis;

import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.contract.MemoryStoreContract;
import io.sinkron.spi.contract.Relay;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** The contract on a real Redis, with a prefix for each test. */
@Tag("slow")
class RedisMemoryStoreContractTest extends MemoryStoreContract {
    private final RedisOptions options = RedisProcess.OPTIONS.withPrefix("memory-" + UUID.randomUUID());
    private final List<RedisStores> connected = new ArrayList<>();

    @Override
    protected MemoryStore open() throws IOException {
        return connect(SharedRedis.uri(), options);
    }

    @Override
    protected MemoryStore openThrough(Relay relay) throws IOException {
        URI server = URI.create(SharedRedis.uri());
        return connect("redis://127.0.0.1:" + relay.forwardTo(server.getHost(), server.getPort()), options);
    }

    private MemoryStore connect(String uri, RedisOptions chosen) throws IOException {
        RedisStores stores = RedisStores.connect(uri, chosen);
        connected.add(stores);
        return stores.memoryStore();
    }

    @AfterEach
    void disconnect() {
        connected.forEach(RedisStores::close);
    }
}
