package io.sinkron.redis;

/** A Redis of each kind for all tests that only need one, for as long as the JVM runs; each test takes a prefix or a queue of its own. */
final class SharedRedis {
    private static final RedisProcess REDIS =
            kept(RedisProcess.withoutFunctions().map(RedisProcess::startBinary).orElseGet(RedisProcess::start));
    private static final String NEWEST = RedisProcess.installed()
            .map(RedisProcess::startBinary)
            .map(SharedRedis::kept)
            .orElse(REDIS)
            .uri();

    private SharedRedis() {}

    /** Returns a Redis that runs the queues as scripts, if this machine has one. */
    static String uri() {
        return REDIS.uri();
    }

    /** The one that is installed on this machine, if there is one: from version 7 on, it has functions. */
    static String newestUri() {
        return NEWEST;
    }

    static RedisProcess process() {
        return REDIS;
    }

    private static RedisProcess kept(RedisProcess redis) {
        Runtime.getRuntime().addShutdownHook(new Thread(redis::close));
        return redis;
    }
}
