package io.sinkron.examples.api;

import io.sinkron.NodeId;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.common.Limits;
import io.sinkron.examples.http.HostNames;
import io.sinkron.examples.http.Pending;
import io.sinkron.logging.Log;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.function.Consumer;

/**
 * Reads the events of the other live nodes at their HTTP API: one stream a node, however many clients read them here. A stream that breaks is opened anew by the next
 * {@link #connect}. Events of locks are left out: each node has the same ones. Confined to one thread, except for the events that come in and {@link #present}.
 */
final class PeerEvents {
    private static final Log LOG = Log.of(PeerEvents.class);
    private static final int MAX_EVENT_CHARS = 64 * 1024;

    private final ClusterService cluster;
    private final Consumer<byte[]> events;
    private final PeerAccess access;
    private final Map<NodeId, Stream> streams = new ConcurrentHashMap<>();
    private final PeerClient http;

    /** @param events takes each event as it came, on any thread */
    PeerEvents(ClusterService cluster, PeerAccess access, Consumer<byte[]> events) {
        this.cluster = cluster;
        this.access = access;
        this.http = new PeerClient(access);
        this.events = events;
    }

    /** Opens the streams that are missing, and ends those of nodes that are gone. */
    void connect() {
        Set<NodeId> live = new HashSet<>();
        for (ClusterMember member : cluster.members()) {
            if (MemberApis.canAsk(member, cluster) && !member.id().equals(cluster.self())) {
                live.add(member.id());
                Stream open = streams.get(member.id());
                if (open != null && !open.hasKeys && access.seesKeys()) {
                    open.cancel(); // the token file has gained its first token above a monitor's
                    open = null;
                }
                if (open == null || open.hasEnded) {
                    streams.put(member.id(), new Stream(member));
                }
            }
        }
        streams.entrySet().removeIf(each -> {
            boolean isGone = !live.contains(each.getKey());
            if (isGone) {
                each.getValue().cancel();
            }
            return isGone;
        });
    }

    /** Returns recent events of the other nodes, without those of locks and caches. Every role may see them. */
    byte[] present() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (Stream each : streams.values()) {
            each.recent().forEach(out::writeBytes);
        }
        return out.toByteArray();
    }

    /** Ends all streams. */
    void disconnect() {
        streams.values().forEach(Stream::cancel);
        streams.clear();
    }

    private final class Stream implements Flow.Subscriber<String> {
        private final Pending<?> call;
        private volatile boolean hasEnded;
        private final boolean hasKeys = access.seesKeys();
        private final StringBuilder event = new StringBuilder();
        private volatile Flow.Subscription lines;
        private volatile boolean isCancelled;
        private final ArrayDeque<byte[]> recent = new ArrayDeque<>();

        Stream(ClusterMember member) {
            HttpRequest.Builder request = HttpRequest.newBuilder();
            access.authorization().ifPresent(value -> request.header("Authorization", value));
            HttpResponse.BodyHandler<Void> reader = answer -> {
                if (answer.statusCode() != 200) {
                    LOG.debug("Node {} refuses its events with status {}", member.id(), answer.statusCode());
                    return HttpResponse.BodySubscribers.replacing(null);
                }
                return HttpResponse.BodySubscribers.fromLineSubscriber(this);
            };
            HttpClient client = http.get();
            call = Pending.of(HostNames.resolveAsync(URI.create(access.url(Api.http(member)) + "/events")))
                    .then(url -> Pending.of(client.sendAsync(request.uri(url).build(), reader)));
            call.whenDone((answer, failure) -> hasEnded = true, Runnable::run);
        }

        void cancel() {
            isCancelled = true;
            Flow.Subscription open = lines;
            if (open != null) {
                open.cancel();
            }
            call.cancel();
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            lines = subscription;
            if (isCancelled) {
                subscription.cancel();
            } else {
                subscription.request(Long.MAX_VALUE);
            }
        }

        @Override
        public void onNext(String line) {
            if (!line.isEmpty()) {
                if (!line.startsWith(":") && event.length() + line.length() < MAX_EVENT_CHARS) {
                    event.append(line).append('\n');
                }
            } else if (event.length() > 0) {
                take(event.append('\n').toString());
                event.setLength(0);
            }
        }

        private void take(String text) {
            if (text.startsWith("event: lock\n")) {
                return;
            }
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            if (!EventText.hasKey(bytes)) {
                synchronized (recent) {
                    recent.add(bytes);
                    if (recent.size() > Limits.MAX_RECENT_EVENTS) {
                        recent.removeFirst();
                    }
                }
            }
            events.accept(bytes);
        }

        List<byte[]> recent() {
            synchronized (recent) {
                return List.copyOf(recent);
            }
        }

        @Override
        public void onError(Throwable broken) {
            LOG.debug("A stream of another node's events broke", broken);
        }

        @Override
        public void onComplete() {
            event.setLength(0);
        }
    }
}
