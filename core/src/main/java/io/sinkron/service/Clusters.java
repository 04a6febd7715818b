package io.sinkron.service;

import io.sinkron.CallOptions;
import io.sinkron.CertificateExpiry;
import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.Subscription;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.cluster.NodeStatus.MemberState;
import io.sinkron.cluster.Setting;
import io.sinkron.cluster.Settings;
import io.sinkron.cluster.View;
import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import io.sinkron.common.Release;
import io.sinkron.machine.cache.CacheEffect;
import io.sinkron.machine.cluster.ClusterAnswer;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.cluster.FeatureLevelKeeper;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.group.StoreIdentities;
import io.sinkron.runtime.EventLoop;
import io.sinkron.runtime.Findings;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.SnapshotLoans;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The cluster as this node knows it: reads use the status of the node's last turn; changes go through the node. */
public final class Clusters implements ClusterService {
    /** The timeout for changing a setting that selects a store, because that moves the store's contents. */
    private static final Duration MOVE_TIMEOUT = Duration.ofMinutes(1);

    private static final Duration BACKUP_TIMEOUT = Duration.ofMinutes(10);

    private static final long RETRY_MILLIS = 1_000;

    private final Calls calls;
    private final LocalNode node;
    private final NodeOptions options;

    /** The members as they were last seen, because a view has live nodes only. */
    private final Map<NodeId, Member> lastSeen = new ConcurrentHashMap<>();

    private volatile Ring ring;
    private volatile View ringOf = View.EMPTY;

    public Clusters(Calls calls, LocalNode node, NodeOptions options) {
        this.calls = calls;
        this.node = node;
        this.options = options;
        this.ring = Ring.of(View.EMPTY, options.ringSeed());
    }

    /** See {@link LocalNode#isLoneAndVolatile}. */
    public boolean isLoneAndVolatile() {
        return node.isLoneAndVolatile();
    }

    @Override
    public NodeId self() {
        return options.self();
    }

    @Override
    public List<ClusterMember> members() {
        NodeStatus status = node.status();
        Configuration group = status.group();
        Map<NodeId, String> addresses = group.memberAddresses();
        boolean isViewFresh = status.isLeaseValid(calls.platform().nanos());
        lastSeen.keySet().retainAll(addresses.keySet());
        List<ClusterMember> members = new ArrayList<>(addresses.size());
        addresses.forEach((id, address) -> {
            Optional<Member> live = status.active().member(id);
            live.ifPresent(member -> lastSeen.put(id, member));
            Optional<Member> seen = Optional.ofNullable(lastSeen.get(id));
            members.add(new ClusterMember(
                    id,
                    address,
                    seen.map(Clusters::metadata).orElse(Map.of()),
                    part(id, group),
                    live.isPresent() && (isViewFresh || isHeard(id, status)),
                    status.leader().filter(id::equals).isPresent(),
                    seen.map(Member::release).orElse("")));
        });
        return List.copyOf(members);
    }

    /** Whether a node without a lease has a sign of its own that a member takes part. */
    private static boolean isHeard(NodeId member, NodeStatus status) {
        if (status.memberState() == MemberState.CLIENT) {
            return status.heard().contains(member);
        }
        return !status.silent().contains(member) && !status.hanging().contains(member);
    }

    /** Returns the application's own metadata. */
    private static Map<String, String> metadata(Member member) {
        Map<String, String> own = new TreeMap<>(member.metadata());
        own.remove(Release.METADATA_KEY);
        own.remove(Member.CLOCK_GAP_KEY);
        own.keySet().removeIf(key -> key.startsWith(StoreIdentities.KEY_PREFIX));
        return Collections.unmodifiableMap(own);
    }

    private static ClusterMember.Part part(NodeId id, Configuration group) {
        if (group.isVoter(id)) {
            return ClusterMember.Part.VOTER;
        }
        boolean isWanted =
                group.target().stream().anyMatch(server -> server.id().equals(id));
        return isWanted ? ClusterMember.Part.JOINING : ClusterMember.Part.LEARNER;
    }

    @Override
    public CompletableFuture<List<ClusterMember>> reconfigureAsync(MembershipChange change, CallOptions callOptions) {
        return Calls.checked(() -> {
            change.voters().values().forEach(Clusters::checkAddress);
            change.learners().values().forEach(Clusters::checkAddress);
            return calls.call((id, deadline) -> new Call.Reconfigure(id, deadline, change), callOptions, answer -> {
                Refusals.expect(answer, ClusterAnswer.MembersChanged.class);
                return members();
            });
        });
    }

    private static void checkAddress(String address) {
        Arguments.bytes("address", address, 0, Limits.MAX_ADDRESS_BYTES);
    }

    @Override
    public CompletableFuture<NodeId> transferLeadershipAsync(Optional<NodeId> to, CallOptions callOptions) {
        return Calls.checked(() -> calls.call(
                (id, deadline) -> new Call.TransferLeadership(id, deadline, to),
                callOptions,
                answer -> Refusals.expect(answer, ClusterAnswer.LeaderIs.class).leader()));
    }

    @Override
    public Settings settings() {
        return node.status().settings();
    }

    @Override
    public CompletableFuture<Settings> setAsync(String name, long value, CallOptions callOptions) {
        return Calls.checked(() -> {
            ClusterCommand change = change(name, value);
            return calls.call(Request.replicate(change), callOptions, answer -> {
                Refusals.expect(answer, LockAnswer.Done.class);
                return settings();
            });
        });
    }

    private static ClusterCommand change(String name, long value) {
        Setting setting = Setting.named(name)
                .orElseThrow(() -> Arguments.bad(
                        "name",
                        "there is no setting '" + name + "'; the settings are "
                                + Arrays.stream(Setting.values())
                                        .map(Setting::label)
                                        .toList()));
        try {
            return new ClusterCommand.ChangeSetting(setting, value);
        } catch (IllegalArgumentException e) {
            throw Arguments.bad(name, e.getMessage());
        }
    }

    @Override
    public CompletableFuture<Integer> upgradeAsync(CallOptions callOptions) {
        return Calls.checked(() -> {
            NodeStatus status = node.status();
            if (status.level() < options.level()) {
                checkAllKnow(options.level(), status);
            }
            return calls.call(
                    Request.replicate(new ClusterCommand.RaiseLevel(options.level())), callOptions, answer -> {
                        Refusals.expect(answer, LockAnswer.Done.class);
                        return node.status().level();
                    });
        });
    }

    private void checkAllKnow(int level, NodeStatus status) {
        List<String> reasons = reasonsNotReady();
        if (!reasons.isEmpty()) {
            throw unavailable("cannot raise the feature level until this node is ready, because its"
                    + " list of members may be out of date: " + String.join(", ", reasons));
        }
        for (NodeId member : status.group().memberAddresses().keySet()) {
            int known = FeatureLevelKeeper.levelOf(member, status.active());
            if (known == 0) {
                throw unavailable("member " + member + " is down, so its release is unknown: start or remove it");
            }
            if (known < level) {
                throw Arguments.bad(
                        "level",
                        "member " + member + " knows feature levels up to " + known + ", not " + level
                                + ": start this release on it first");
            }
        }
    }

    private static RuntimeException unavailable(String reason) {
        return Refusals.exception(new Refusal.Unavailable(reason, RETRY_MILLIS));
    }

    @Override
    public CompletableFuture<InputStream> openBackupAsync(CallOptions callOptions) {
        if (node.status().memberState() == MemberState.CLIENT) {
            return CompletableFuture.failedFuture(
                    Arguments.bad("", "a client has no replicated state: take the backup at a member"));
        }
        Operation<InputStream> backup = calls.beginGrant(callOptions, Duration.ZERO, EventLoop::close);
        // Any linearizable read makes this node apply all that was acknowledged before.
        Request read = Request.replicate(new LockCommand.ReadLocks("", "", 1));
        Runnable take = () -> backup.endWith(backup.ask(
                        read,
                        CallOptions.DEFAULT.timeout().toNanos(),
                        answer -> Refusals.expect(answer, LockAnswer.class))
                .thenCompose(applied -> backup.ask(
                        Call.TakeSnapshot::new,
                        Long.MAX_VALUE,
                        answer -> Refusals.expect(answer, SnapshotLoans.Loan.class)
                                .backup())));
        // A node writes a cache entry back when it has this age; as much again is for the write itself.
        long writeBackNanos = 2 * options.cache().flushAgeNanos();
        // With an external store, only that store's own backup needs the wait, so it must not use up a short timeout.
        if (settings().is(Setting.EXTERNAL_MEMORY) && writeBackNanos > backup.leftNanos() / 10) {
            writeBackNanos = 0;
        }
        if (node.whenStopped().isDone()) {
            take.run();
        } else {
            calls.platform().after(Math.min(writeBackNanos, backup.leftNanos()), take);
        }
        return backup.future();
    }

    @Override
    public InputStream openBackup() {
        return Blocking.join(() -> openBackupAsync(CallOptions.DEFAULT.within(BACKUP_TIMEOUT)));
    }

    @Override
    public NodeStatus status() {
        return node.status();
    }

    /** Returns the ring of the active view. */
    public synchronized Ring ring() {
        View active = node.status().active();
        if (active.epoch() != ringOf.epoch()) {
            ring = Ring.of(active, options.ringSeed());
            ringOf = active;
        }
        return ring;
    }

    @Override
    public boolean isReady() {
        return reasonsNotReady().isEmpty();
    }

    @Override
    public List<String> reasonsNotReady() {
        return Findings.reasonsNotReady(findings());
    }

    @Override
    public List<Finding> findings() {
        return node.findings();
    }

    @Override
    public List<ConnectedClient> clients() {
        return node.clients();
    }

    @Override
    public List<CertificateExpiry> certificates() {
        return node.certificates();
    }

    @Override
    public Subscription subscribe(Consumer<NodeEvent> listener) {
        return node.subscribe(event -> {
            if (!(event instanceof NodeEvent.KeyChanged change && change.version() == CacheEffect.Changed.DROPPED)) {
                listener.accept(event);
            }
        });
    }

    // Blocking forms

    @Override
    public List<ClusterMember> reconfigure(MembershipChange change) {
        return Blocking.join(() -> reconfigureAsync(change, PATIENT));
    }

    @Override
    public List<ClusterMember> addVoter(String id, String address) {
        return Blocking.join(() -> reconfigureAsync(MembershipChange.addVoter(NodeId.of(id), address), PATIENT));
    }

    @Override
    public List<ClusterMember> addLearner(String id, String address) {
        return Blocking.join(() -> reconfigureAsync(MembershipChange.addLearner(NodeId.of(id), address), PATIENT));
    }

    @Override
    public List<ClusterMember> remove(String id) {
        return Blocking.join(() -> reconfigureAsync(MembershipChange.remove(NodeId.of(id)), PATIENT));
    }

    @Override
    public List<ClusterMember> replace(String old, String id, String address) {
        return Blocking.join(
                () -> reconfigureAsync(MembershipChange.replace(NodeId.of(old), NodeId.of(id), address), PATIENT));
    }

    @Override
    public NodeId transferLeadership() {
        return Blocking.join(() -> transferLeadershipAsync(Optional.empty(), CallOptions.DEFAULT));
    }

    @Override
    public NodeId transferLeadership(String id) {
        return Blocking.join(() -> transferLeadershipAsync(Optional.of(NodeId.of(id)), CallOptions.DEFAULT));
    }

    @Override
    public int upgrade() {
        return Blocking.join(() -> upgradeAsync(CallOptions.DEFAULT));
    }

    @Override
    public Settings set(String name, long value) {
        return Blocking.join(() -> setAsync(name, value, CallOptions.DEFAULT.within(MOVE_TIMEOUT)));
    }
}
