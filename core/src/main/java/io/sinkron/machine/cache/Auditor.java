package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Timers;
import io.sinkron.common.XxHash64;
import io.sinkron.machine.cache.CacheEffect.Anomaly;
import io.sinkron.machine.cache.CacheMessage.AuditQuery;
import io.sinkron.machine.cache.CacheMessage.AuditReply;
import io.sinkron.machine.cache.CacheMessage.AuditedCopy;
import io.sinkron.machine.cache.Context.Outbox.MemoryUse;
import io.sinkron.machine.cache.SnoopFilter.Holders;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Checks the protocol during operation. The home of a line asks every member for its copy and compares the answers, at
 * any time except during a transaction of the line (Meta's Polaris showed that unmeasured consistency isn't
 * consistent). A contradiction is reported as a {@link CacheEffect.AuditFinding}; {@link AuditJudge} explains the
 * comparison and why there is no false alarm.
 *
 * <p>An audit gives way to other work. It ends without a result when the line is requested, an answer doesn't come in
 * time, a new view is installed, or this node's lease ends. It isn't repeated: the line will be audited again in its
 * turn.
 *
 * <p>Off unless {@link CacheOptions#auditIntervalNanos} is set. Then each round audits {@link CacheOptions#auditLines}
 * of the lines in this home's filter, in random order, each once a lap. Bounded: at most that many audits are under
 * way, and a lap has at most {@link #MAX_LAP} keys. Machine only.
 */
final class Auditor {
    /**
     * The most lines in a lap; if the filter knows more, those whose last request is the oldest. Copying them takes
     * about 1 ms.
     */
    static final int MAX_LAP = 131_072;

    private final Context context;
    private final LineTable counts;
    private final Home home;
    /** By key, at most one of each line. */
    private final Map<Bytes, Audit> audits = new LinkedHashMap<>();
    /** The keys of this lap; the remaining ones come first. */
    private List<Bytes> lap = List.of();

    private int left;
    private long nextAudit = 1;
    private boolean isStarted;

    /** The auditor's view of its home. */
    interface Home {
        /** Whether the line has no transaction. */
        boolean isIdle(Bytes key);

        /** Returns the nodes that may hold the line, as far as the home knows. */
        Holders known(Bytes key);

        /** Returns a copy of at most {@code limit} keys of lines that the home knows. */
        List<Bytes> knownKeys(int limit);

        /** Drops the knowledge about a line because it is wrong, so that the next transaction asks every node. */
        void distrust(Bytes key);
    }

    /** One line's audit. */
    private static final class Audit {
        private final long number;
        private final Bytes key;
        private final int members;
        private final SortedMap<NodeId, AuditedCopy> copies = new TreeMap<>();
        private Timers.Timer<Runnable> timeout;

        private Audit(long number, Bytes key, int members) {
            this.number = number;
            this.key = key;
            this.members = members;
        }
    }

    Auditor(Context context, LineTable counts, Home home) {
        this.context = context;
        this.counts = counts;
        this.home = home;
    }

    /** The number of audits under way. */
    int size() {
        return audits.size();
    }

    /** Enables audits, if they are configured, because a view is active. */
    void viewActive() {
        if (context.options.auditIntervalNanos() > 0 && !isStarted) {
            isStarted = true;
            scheduleRound();
        }
    }

    private void scheduleRound() {
        long interval = context.options.auditIntervalNanos();
        context.timers.schedule(context.now + interval + context.random(interval / 4 + 1), this::round);
    }

    /** Begins audits of the next lines; those still under way count. */
    private void round() {
        scheduleRound();
        if (!maySample()) {
            return;
        }
        if (left == 0) {
            lap = home.knownKeys(MAX_LAP);
            left = lap.size();
        }
        for (int running = audits.size(); running < context.options.auditLines() && left > 0; running++) {
            audit(next());
        }
    }

    /** Returns a random remaining key of the lap (Fisher and Yates, one step at a time). */
    private Bytes next() {
        int at = (int) context.random(left);
        Bytes key = lap.get(at);
        left--;
        lap.set(at, lap.get(left));
        return key;
    }

    private boolean maySample() {
        return context.placement != null && context.isServing;
    }

    /** Audits a line, unless this node isn't its home, or the line is busy. */
    void audit(Bytes key) {
        if (!maySample() || !context.placement.home(key).equals(context.self) || audits.containsKey(key)) {
            return;
        }
        if (!home.isIdle(key)) {
            counts.countInconclusive();
            return;
        }
        Audit audit = new Audit(nextAudit++, key, context.view.members().size());
        audits.put(key, audit);
        audit.timeout =
                context.timers.schedule(context.now + context.options.statesTimeoutNanos(), () -> giveUp(audit));
        for (Member member : context.view.members()) {
            context.outbox.send(member.id(), new AuditQuery(context.epoch(), key, audit.number));
        }
    }

    /** Gives up the line's audit, because the line is requested. */
    void requested(Bytes key) {
        Audit audit = audits.get(key);
        if (audit != null) {
            giveUp(audit);
        }
    }

    /** Gives up all audits, because queries of the old view are no longer answered. */
    void viewInstalled() {
        new ArrayList<>(audits.values()).forEach(this::giveUp);
        lap = List.of();
        left = 0;
    }

    private void giveUp(Audit audit) {
        end(audit);
        counts.countInconclusive();
    }

    private void end(Audit audit) {
        audits.remove(audit.key);
        context.timers.cancel(audit.timeout);
    }

    /** Takes a member's answer; only its first one counts. */
    void answered(NodeId from, AuditReply reply) {
        Audit audit = audits.get(reply.key());
        if (audit == null || audit.number != reply.audit() || audit.copies.putIfAbsent(from, reply.copy()) != null) {
            return;
        }
        if (audit.copies.size() == audit.members) {
            judge(audit);
        }
    }

    private void judge(Audit audit) {
        if (!context.isServing) {
            giveUp(audit);
            return;
        }
        Optional<Anomaly> anomaly = AuditJudge.judge(audit.copies, home.known(audit.key), maySweep(audit));
        if (anomaly.isPresent()) {
            found(audit, anomaly.get(), Optional.empty());
        } else if (AuditJudge.mustBeInMemory(audit.copies.values())) {
            context.outbox.memory(
                    new MemoryOp.GetFenced(audit.key, context.epoch()),
                    new MemoryUse.Audit(context.epoch(), audit.key, audit.number));
        } else {
            coherent(audit);
        }
    }

    /** Takes main memory's value. If main memory refuses, a newer view is active elsewhere. */
    void fetched(MemoryUse.Audit use, MemoryAnswer answer) {
        Audit audit = reading(use);
        if (audit == null) {
            return;
        }
        if (!context.isServing || !(answer instanceof MemoryAnswer.Fetched fetched)) {
            giveUp(audit);
            return;
        }
        AuditedCopy stored = AuditJudge.copy(fetched.value(), context);
        Optional<Anomaly> anomaly = AuditJudge.judge(audit.copies.values(), stored, maySweep(audit));
        if (anomaly.isPresent()) {
            found(audit, anomaly.get(), Optional.of(stored));
        } else {
            coherent(audit);
        }
    }

    /** Gives up the audit, because main memory couldn't be reached. */
    void fetchFailed(MemoryUse.Audit use) {
        Audit audit = reading(use);
        if (audit != null) {
            giveUp(audit);
        }
    }

    private Audit reading(MemoryUse.Audit use) {
        Audit audit = audits.get(use.key());
        return audit != null && audit.number == use.audit() && use.epoch() == context.epoch() ? audit : null;
    }

    /**
     * Keys of a cache's earlier generations may be removed from main memory although copies exist, because no request
     * can reach them any more.
     */
    private static boolean maySweep(Audit audit) {
        return CacheKeys.generation(audit.key) != 0;
    }

    private void coherent(Audit audit) {
        end(audit);
        counts.countAudited();
    }

    private void found(Audit audit, Anomaly anomaly, Optional<AuditedCopy> stored) {
        end(audit);
        counts.countViolation();
        home.distrust(audit.key);
        context.outbox.found(new CacheEffect.AuditFinding(audit.key, anomaly, audit.copies, stored));
    }

    /**
     * Compares the nodes' answers about a line.
     *
     * <p>The answers are of different instants, but all lie within the audit, in which the home grants the line to no
     * node. So no node gains a permission meanwhile (E and M count as one here): a node that has one when it answers
     * has had it since the audit began. If two answers contradict each other, the node that answered later had its copy
     * already when the other answered. So the contradiction was real at that instant and is not a false alarm. A node
     * with E or M may write during the audit, so an owner's version is not compared. The value of a shared copy never
     * changes. Pure.
     */
    static final class AuditJudge {
        private AuditJudge() {}

        /**
         * Returns the first contradiction among the copies, or between them and the home's knowledge.
         *
         * @param copies the copies of every member of the view
         * @param known the possible holders in the home's filter
         * @param maySweep whether main memory may forget the key at any time, because it belongs to a cache that is
         *     emptied as a whole
         */
        static Optional<Anomaly> judge(SortedMap<NodeId, AuditedCopy> copies, Holders known, boolean maySweep) {
            long owners = copies.values().stream().filter(AuditedCopy::isOwner).count();
            long readable =
                    copies.values().stream().filter(AuditedCopy::isReadable).count();
            if (owners > 1) {
                return Optional.of(Anomaly.TWO_OWNERS);
            } else if (owners == 1 && readable > 1) {
                return Optional.of(Anomaly.COPY_BESIDE_OWNER);
            }
            Optional<Anomaly> found = Optional.empty();
            for (AuditedCopy one : copies.values()) {
                for (AuditedCopy other : copies.values()) {
                    found = found.or(() -> judgeValues(one, other, maySweep));
                }
            }
            boolean isKnown = copies.entrySet().stream().allMatch(e -> isAllowed(e.getKey(), e.getValue(), known));
            return found.isPresent() || isKnown ? found : Optional.of(Anomaly.HOLDER_UNKNOWN_TO_HOME);
        }

        private static Optional<Anomaly> judgeValues(AuditedCopy one, AuditedCopy other, boolean maySweep) {
            if (isOneVersionTwoValues(one, other)) {
                return Optional.of(Anomaly.ONE_VERSION_TWO_VALUES);
            }
            boolean areBothShown = one.isReadable() && other.isReadable();
            boolean isOther = one.version() != other.version() && !mayDiffer(one, other, maySweep);
            return areBothShown && isOther ? Optional.of(Anomaly.COPIES_DIFFER) : Optional.empty();
        }

        private static boolean isOneVersionTwoValues(AuditedCopy one, AuditedCopy other) {
            return (one.present() || other.present())
                    && one.hasValue()
                    && other.hasValue()
                    && one.version() == other.version()
                    && one.hash() != other.hash();
        }

        /**
         * Main memory forgets a key some time after it was deleted or has expired. A node that reads the key later gets
         * a higher version, which is absent as well. While keys are swept, a key may be absent at some nodes and
         * present at others.
         */
        private static boolean mayDiffer(AuditedCopy one, AuditedCopy other, boolean maySweep) {
            return !one.present() && !other.present() || maySweep && !(one.present() && other.present());
        }

        private static boolean isAllowed(NodeId node, AuditedCopy copy, Holders known) {
            boolean mayOwn = !known.isNoOwner(node);
            return mayOwn || !copy.isReadable() || !copy.isOwner() && known.isSharer(node);
        }

        /**
         * Whether main memory must have the value of the readable copies, because no node has a newer one. Reading it
         * with the home's epoch as fence is then harmless: while a clean copy is readable, no newer value is on its
         * way.
         */
        static boolean mustBeInMemory(Collection<AuditedCopy> copies) {
            return copies.stream().anyMatch(AuditedCopy::isReadable)
                    && copies.stream().noneMatch(AuditedCopy::dirty);
        }

        /**
         * Returns the first contradiction between clean copies and main memory, which was read after all nodes had
         * answered. An owner may have written since, and its value may have been saved. Version 0 in main memory proves
         * nothing, because memory may have forgotten the key. Nor does an old version of a swept key, because a late
         * write-back may have stored it.
         *
         * @param stored main memory's value, in the form of a node's copy
         */
        static Optional<Anomaly> judge(Collection<AuditedCopy> copies, AuditedCopy stored, boolean maySweep) {
            if (stored.version() == 0) {
                return Optional.empty();
            }
            for (AuditedCopy copy : copies) {
                boolean isOlder = stored.version() < copy.version() && !maySweep;
                boolean isNewer = stored.version() > copy.version() && !copy.isOwner();
                if (copy.isReadable() && (isOlder || isNewer) && !mayDiffer(copy, stored, maySweep)) {
                    return Optional.of(Anomaly.MEMORY_DIFFERS);
                } else if (isOneVersionTwoValues(copy, stored)) {
                    return Optional.of(Anomaly.ONE_VERSION_TWO_VALUES);
                }
            }
            return Optional.empty();
        }

        /** Returns a node's present copy; the line is null if the node has none. */
        static AuditedCopy copy(Line line, Context context) {
            if (line == null || line.value == null) {
                return new AuditedCopy(LineState.I, false, context.isServing, false, 0, 0, 0, 0);
            }
            return new AuditedCopy(
                    context.isServing ? line.state.outside() : LineState.I,
                    line.state.isDirty(),
                    context.isServing,
                    WriteRules.isPresent(line.value, context.clusterMillis()),
                    line.value.version(),
                    hash(line.value, context),
                    line.grantEpoch,
                    line.grantTxn);
        }

        /** Returns main memory's value in the form of a node's copy. */
        static AuditedCopy copy(MemoryValue stored, Context context) {
            boolean isPresent = WriteRules.isPresent(stored, context.clusterMillis());
            return new AuditedCopy(LineState.S, false, true, isPresent, stored.version(), hash(stored, context), 0, 0);
        }

        /** Leaves out an expiry that {@link OutdatedValues} may have changed in some copies. */
        private static long hash(MemoryValue value, Context context) {
            return value.version() < context.outdatedBelow
                    ? XxHash64.hash(value.value().array(), value.deleted() ? 1 : 0)
                    : hash(value);
        }

        /** Returns a hash of a value as readers see it, the same in every JVM. */
        static long hash(MemoryValue value) {
            long seed = value.expiresAtMillis() * 2 + (value.deleted() ? 1 : 0);
            return XxHash64.hash(value.value().array(), seed);
        }
    }
}
