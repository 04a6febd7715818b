/**
 * Locks, queues and caches for the nodes of a cluster. Applications use the packages that are exported to all. The machines, the wire format and the runtime are for Sinkron's own modules, and
 * may change at any time.
 */
module io.sinkron.core {
    requires static org.jspecify;
    requires org.slf4j;

    exports io.sinkron;
    exports io.sinkron.cache;
    exports io.sinkron.cluster;
    exports io.sinkron.lock;
    exports io.sinkron.queue;
    exports io.sinkron.spi;
    exports io.sinkron.common to
            io.sinkron.redis,
            io.sinkron.spring,
            io.sinkron.transport.inmemory,
            io.sinkron.transport.netty;
    exports io.sinkron.machine.cache to
            io.sinkron.redis,
            io.sinkron.transport.inmemory;
    exports io.sinkron.machine.client to
            io.sinkron.transport.inmemory;
    exports io.sinkron.machine.cluster to
            io.sinkron.transport.inmemory;
    exports io.sinkron.machine.lock to
            io.sinkron.transport.inmemory;
    exports io.sinkron.machine.queue to
            io.sinkron.redis,
            io.sinkron.transport.inmemory;
    exports io.sinkron.machine.raft to
            io.sinkron.transport.inmemory;
    exports io.sinkron.node to
            io.sinkron.transport.inmemory;
    exports io.sinkron.pem to
            io.sinkron.redis,
            io.sinkron.transport.netty;
    exports io.sinkron.node.client to
            io.sinkron.transport.inmemory;
    exports io.sinkron.node.core to
            io.sinkron.transport.inmemory;
    exports io.sinkron.node.state to
            io.sinkron.transport.inmemory;
    exports io.sinkron.runtime to
            io.sinkron.transport.inmemory;
    exports io.sinkron.wal to
            io.sinkron.transport.inmemory;
    exports io.sinkron.wire to
            io.sinkron.redis,
            io.sinkron.transport.inmemory,
            io.sinkron.transport.netty;
}
