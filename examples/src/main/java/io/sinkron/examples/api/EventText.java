package io.sinkron.examples.api;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.cluster.NodeStatus.StateUse;
import io.sinkron.cluster.View;
import io.sinkron.common.CacheKeys;
import io.sinkron.examples.json.JsonWriter;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Writes what happens at a node as server-sent events: {@code event:} is one of six words, {@code data:} one JSON object.
 *
 * @param node where it happens
 * @param atMillis when, by that machine's wall clock
 */
record EventText(String node, long atMillis) {
    private static final String MEMBER = "member";
    private static final String CACHE = "cache";
    private static final byte[] CACHE_LINE = ("event: " + CACHE + "\n").getBytes(StandardCharsets.US_ASCII);

    /** Marks current state, as opposed to a new event. */
    private static final Consumer<JsonWriter> INITIAL = w -> w.flag("initial", true);

    /** At this moment. */
    static EventText now(String node) {
        return new EventText(node, System.currentTimeMillis());
    }

    /** Returns whether an event, of this node or another, is about a key of a cache. */
    static boolean hasKey(byte[] event) {
        return Arrays.mismatch(event, CACHE_LINE) == CACHE_LINE.length;
    }

    private byte[] event(String type, Consumer<JsonWriter> about) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(192);
        out.writeBytes(("event: " + type + "\ndata: ").getBytes(StandardCharsets.US_ASCII));
        // A JSON text in one line: line feeds in names are escaped.
        out.writeBytes(JsonWriter.object(w -> {
            w.integer("at_ms", atMillis).text("node", node);
            about.accept(w);
        }));
        out.writeBytes("\n\n".getBytes(StandardCharsets.US_ASCII));
        return out.toByteArray();
    }

    private byte[] member(String what, Consumer<JsonWriter> more) {
        return event(MEMBER, w -> more.accept(w.text("what", what)));
    }

    /** Tells a slow reader how many events it has missed. */
    byte[] lost(long count) {
        return member("events-lost", w -> w.integer("lost", count));
    }

    /** Returns the leader and the live nodes, for a new reader. */
    byte[] initial(NodeStatus status) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(leader(status.leader(), status.term(), INITIAL));
        out.writeBytes(view(status.active(), true, INITIAL));
        return out.toByteArray();
    }

    private byte[] leader(Optional<NodeId> leader, long term, Consumer<JsonWriter> more) {
        return event(
                "leader",
                w -> more.accept(
                        w.text("leader", leader.map(NodeId::value).orElse(null)).integer("term", term)));
    }

    private byte[] view(View view, boolean active, Consumer<JsonWriter> more) {
        List<String> live =
                view.members().stream().map(each -> each.id().value()).toList();
        return event(
                "view",
                w -> more.accept(
                        w.integer("epoch", view.epoch()).flag("active", active).texts("live", live)));
    }

    byte[] of(NodeEvent event) {
        return switch (event) {
            case NodeEvent.LockChanged lock ->
                event(
                        "lock",
                        w -> w.text("lock", lock.lock())
                                .text("session", lock.session())
                                .text("owner", lock.owner())
                                .text("what", lock.what()));
            case NodeEvent.LineInvalidated line ->
                event(CACHE, w -> key(w, line.key()).text("what", "invalidated"));
            case NodeEvent.KeyChanged key ->
                event(CACHE, w -> key(w, key.key()).text("what", "changed").integer("version", key.version()));
            case NodeEvent.LineIncoherent line ->
                event(CACHE, w -> key(w, line.key()).text("what", "incoherent").text("detail", line.finding()));
            case NodeEvent.QueueMoved moved ->
                event(
                        "queue",
                        w -> w.text("queue", moved.queue())
                                .text("what", "moved")
                                .text("owner", moved.owner().value())
                                .integer("epoch", moved.epoch()));
            case NodeEvent.LeaderChanged changed -> leader(changed.leader(), changed.term(), w -> {});
            case NodeEvent.ViewChanged changed -> view(changed.view(), changed.active(), w -> {});
            case NodeEvent.LeaseGained _ -> member("lease-gained", w -> {});
            case NodeEvent.LeaseLost _ -> member("lease-lost", w -> {});
            case NodeEvent.MembersChanged changed ->
                member(
                        "members-changed",
                        w -> w.texts(
                                "members",
                                changed.group().memberAddresses().keySet().stream()
                                        .map(NodeId::value)
                                        .toList()));
            case NodeEvent.Removed _ -> member("removed", w -> {});
            case NodeEvent.SnapshotTaken taken ->
                member(
                        taken.bytes() == 0 ? "snapshot-installed" : "snapshot-taken",
                        w -> w.integer("index", taken.index()).integer("bytes", taken.bytes()));
            case NodeEvent.SnapshotFailed failed -> member("snapshot-failed", w -> w.text("detail", failed.reason()));
            case NodeEvent.SnapshotRefused refused ->
                member(
                        "snapshot-refused",
                        w -> w.text("member", refused.follower().value()).text("detail", refused.reason()));
            case NodeEvent.StateFilling filling -> {
                StateUse use = filling.use();
                yield member(
                        use.isFull() ? "state-full" : "state-filling",
                        w -> w.integer("bytes", use.bytes()).integer("budget_bytes", use.budgetBytes()));
            }
            case NodeEvent.IdsForgotten forgotten ->
                member(
                        "ids-forgotten",
                        w -> w.integer("count", forgotten.count())
                                .integer("remembered_ms", forgotten.remembered().toMillis()));
            case NodeEvent.DiskRoom room ->
                member(
                        room.bytes() < room.heapBytes() ? "disk-filling" : "disk-has-room",
                        w -> w.integer("bytes", room.bytes()));
            case NodeEvent.MemberTooSmall small ->
                member("member-too-small", w -> w.text("member", small.member().value()));
            case NodeEvent.SettingChanged changed ->
                member(
                        "setting-changed",
                        w -> w.text("detail", changed.setting().label() + " = " + changed.after()));
            case NodeEvent.LockForced forced -> member("lock-forced", w -> w.text("detail", forced.lock()));
            case NodeEvent.SessionExpired expired ->
                member("session-expired", w -> w.text("detail", expired.session()));
            case NodeEvent.Connected connected ->
                member(
                        "connected",
                        w -> w.text("member", connected.member().value()).text("detail", connected.address()));
            case NodeEvent.Disconnected left ->
                member(
                        "disconnected",
                        w -> w.text("member", left.member().value()).text("detail", left.reason()));
            case NodeEvent.ClientDropped dropped ->
                member("client-dropped", w -> w.text("detail", dropped.address() + ": " + dropped.reason()));
            case NodeEvent.SettingsDiffer differ ->
                member("settings-differ", w -> w.texts("differences", differ.differences()));
        };
    }

    private static JsonWriter key(JsonWriter out, Bytes line) {
        String name = CacheKeys.region(line);
        out.text("key", (name.isEmpty() ? line : CacheKeys.visible(line)).asUtf8());
        return name.isEmpty() ? out : out.text("cache", name);
    }
}
