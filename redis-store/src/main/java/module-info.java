/** Queues and the cache's main memory in Redis, over Lettuce. Netty because Lettuce shows its futures and TLS contexts, and finds names with its resolver. */
module io.sinkron.redis {
    requires transitive io.sinkron.core;
    requires static org.jspecify;
    requires io.netty.buffer;
    requires io.netty.common;
    requires io.netty.handler;
    requires io.netty.resolver;
    requires io.netty.resolver.dns;
    requires io.netty.transport;
    requires lettuce.core;
    requires org.slf4j;

    exports io.sinkron.redis;
}
