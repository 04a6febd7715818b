package io.sinkron.transport.inmemory.promise;

import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.Durability;
import java.util.Set;
import java.util.TreeSet;

/** The named caches of a run. The cluster doesn't list them, so an application must remember their names. */
final class Caches implements Activity {
    private final Run run;
    private final Set<String> names = new TreeSet<>();

    Caches(Run run) {
        this.run = run;
    }

    /** Remembers a cache, and gives it the weakest durability that loses no write in this run. */
    <K, V> CacheConfig.Builder<K, V> config(CacheConfig.Builder<K, V> builder, String name) {
        names.add(name);
        boolean losesOneAtATime = run.isOrderly() || run.has(Habit.DYING_MEMBERS);
        return builder.durability(losesOneAtATime ? Durability.BACKED_UP : Durability.WRITE_THROUGH);
    }

    /** Forgets a cache that its user has destroyed. */
    void destroyed(String name) {
        names.remove(name);
    }

    @Override
    public void begin(Caller caller) {}

    /** Destroys each cache, as a tool does that doesn't know its codecs. */
    @Override
    public void clear(Caller caller) {
        for (String name : names) {
            caller.insist(Promise.NOTHING_LEFT, () -> {
                caller.node().cache(name, Codec.bytes(), Codec.bytes()).destroy();
                return null;
            });
        }
    }
}
