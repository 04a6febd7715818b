package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Refusal;
import io.sinkron.cluster.Settings;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.Rights;
import io.sinkron.machine.lock.LockTable;
import io.sinkron.node.state.AnswerTable;
import io.sinkron.node.state.ReplicatedState;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/**
 * Pins the texts that nodes compare or that snapshots store. If one changed, two releases would disagree on the outcome
 * of a call. Never update this test; improve the message where the exception is built instead.
 */
class ProtocolTextsTest {
    @Test
    void refusalsThatNodesCompareStayTheSame() {
        assertEquals(
                new Refusal.OutcomeUnknown("the answer of the replicated store was not kept"), AnswerTable.NOT_KEPT);
        assertEquals(
                new Refusal.OutcomeUnknown(
                        "a write with this idempotency key was made, and more than 16 others have followed it,"
                                + " so its answer is forgotten; this call had no effect. Read the key"),
                RecentWrites.FORGOTTEN);
        assertEquals(
                new Refusal.Unavailable("this node is stopping: call another one", 1_000),
                Refusal.Unavailable.STOPPING);
        assertEquals("rights", Rights.FIELD);
    }

    @Test
    void refusalsThatSnapshotsStoreStayTheSame() throws IOException {
        assertTexts(
                ReplicatedState.class,
                "the queues have moved to an external store",
                "the command's view or one of its sessions has ended",
                "the cache's memory has moved, or is about to",
                "{} is being changed already",
                "the cluster's own memory still has {} values from before the last move, which are being"
                        + " removed; try again in a few seconds",
                "the cluster has no members yet",
                "the cluster's own store",
                "{} has {} queue(s), such as '{}', which would stay behind: let their messages be"
                        + " consumed, delete the queues, and try again");
        assertTexts(
                LockTable.class,
                "a session needs an id and a ttl of at least 1 ms, not {}",
                "a tick is for an exclusive lock, without upgrade or idempotency key",
                "the lock '{}' is named twice",
                "at least one lock must be named",
                "the owner '{}' waits for the lock '{}' already; let that request end first, or name another owner");
        assertTexts(
                Settings.class,
                "{} must be below {}: change the other one first",
                "{} must not be below {}, or every change of leader would end all leases: change the other one first");
        assertTexts(
                FeatureLevel.class,
                "{} needs the feature level {}, and the cluster has the level {}: once all members run"
                        + " this release, run `sinkron cluster upgrade` or call cluster().upgrade()");
        assertTexts(
                LockTable.class, "maxSessions", "maxLocks", "maxHolds", "maxDepth", "maxWaits", "maxWaitersPerLock");
    }

    /** Looks for whole constants in the class files, where javac keeps a concatenation as one text with placeholders. */
    private static void assertTexts(Class<?> type, String... texts) throws IOException {
        StringBuilder compiled = new StringBuilder();
        for (Class<?> member : type.getNestMembers()) {
            try (InputStream in =
                    type.getResourceAsStream("/" + member.getName().replace('.', '/') + ".class")) {
                compiled.append(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1));
            }
        }
        for (String text : texts) {
            ByteArrayOutputStream constant = new ByteArrayOutputStream();
            new DataOutputStream(constant).writeUTF(text.replace("{}", "\1"));
            assertTrue(compiled.indexOf(constant.toString(StandardCharsets.ISO_8859_1)) >= 0, text);
        }
    }
}
