package io.sinkron.service.cache;

import io.sinkron.CallOptions;
import io.sinkron.Subscription;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeEvent.KeyChanged;
import io.sinkron.cluster.View;
import io.sinkron.common.CacheKeys;
import io.sinkron.logging.Log;
import io.sinkron.machine.cache.CacheEffect;
import io.sinkron.machine.cache.CacheRequest.Listen;
import io.sinkron.runtime.Events;
import io.sinkron.service.Calls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Tells the cluster which caches this node listens to, and hands what comes in to each. No member keeps the changes for
 * a client that moves, and a member that comes or goes may leave some untold. The listeners learn of such a gap once it
 * is over, so that what they read then is complete. Thread-safe.
 */
public final class ChangeFeed {
    private static final Log LOG = Log.of(ChangeFeed.class);

    /** The time for an announcement to reach all members, with one repetition, and for earlier writes to end. */
    private static final long SETTLE_NANOS = 300_000_000;

    private final Calls calls;
    private final LineCalls lines;
    private final Map<String, Sink> sinks = new HashMap<>();
    private Subscription subscription;
    private long lost;
    private View members = View.EMPTY;

    public ChangeFeed(Calls calls, LineCalls lines) {
        this.calls = calls;
        this.lines = lines;
    }

    /** Receives the changes of a cache, on the node's thread for events. */
    interface Sink {
        void changed(KeyChanged change);

        /** So many events, of whichever cache, were lost. */
        void missed(long events);
    }

    /** Registers a receiver of a cache's changes. */
    synchronized void listen(String cache, Sink sink) {
        if (sinks.put(cache, sink) != null) {
            return;
        }
        if (cache.isEmpty() && calls.rights().isPresent()) {
            // Deferred, because the thread that delivers the events needs this monitor.
            LOG.deferred()
                    .warn("Listeners of the unnamed cache get no events at a client that is limited to a service;"
                            + " use a named cache");
        }
        if (subscription == null) {
            lost = 0;
            members = calls.port().status().active();
            subscription = calls.port().subscribe((Events.OfCaches) this::event);
        }
        announce();
    }

    /** Removes the receiver of a cache's changes. */
    synchronized void unlisten(String cache) {
        if (sinks.remove(cache) == null) {
            return;
        }
        announce();
        if (sinks.isEmpty()) {
            subscription.close();
            subscription = null;
        }
    }

    private CompletableFuture<?> announce() {
        return lines.inside(new Listen(Set.copyOf(sinks.keySet())), CallOptions.DEFAULT, Function.identity())
                .whenComplete((answer, error) -> {
                    if (error != null) {
                        LOG.warn(
                                "Could not register this node's cache listeners with the cluster, so they may miss events",
                                error);
                    }
                });
    }

    private void event(NodeEvent event) {
        Sink sink = null;
        long missed;
        synchronized (this) {
            long now = subscription == null ? lost : subscription.lost();
            missed = now - lost;
            lost = now;
            if (missed > 0) {
                long events = missed;
                sinks.values().forEach(each -> each.missed(events));
            }
            if (event instanceof KeyChanged change) {
                sink = sinks.get(CacheKeys.region(change.key()));
            } else if (event instanceof NodeEvent.Connected && !sinks.isEmpty()) {
                List<Sink> deaf = List.copyOf(sinks.values());
                announce().whenComplete((answer, error) -> tellOfGap(deaf));
            } else if (event instanceof NodeEvent.ViewChanged view && view.active() && hasOtherMembers(view.view())) {
                tellOfGap(List.copyOf(sinks.values()));
            }
        }
        if (sink != null && ((KeyChanged) event).version() == CacheEffect.Changed.DROPPED) {
            sink.missed(1);
        } else if (sink != null) {
            sink.changed((KeyChanged) event);
        }
    }

    /** Takes a new view; returns whether a member has come, gone or restarted. A first view follows no gap. */
    private boolean hasOtherMembers(View next) {
        View before = members;
        members = next;
        return !before.members().isEmpty()
                && (before.members().size() != next.members().size()
                        || !before.members().stream().allMatch(member -> next.has(member.id(), member.incarnation())));
    }

    private void tellOfGap(List<Sink> deaf) {
        calls.platform().after(SETTLE_NANOS, () -> deaf.forEach(sink -> sink.missed(1)));
    }
}
