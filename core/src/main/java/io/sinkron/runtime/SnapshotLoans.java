package io.sinkron.runtime;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.wal.BackupFormat;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a snapshot open while backups are reading it, even if the node replaces it with a newer one. The snapshot is
 * <em>lent</em> to each backup, and occupies its disk space until the last backup's stream is closed. Thread-safe.
 */
@NullMarked
public final class SnapshotLoans {
    static final int MAX_OPEN = 4;

    /** The snapshots that backups are reading, with one element for each open backup. */
    private final List<SnapshotContent> lent = new ArrayList<>();

    private final List<SnapshotContent> replaced = new ArrayList<>();

    /** The answer to {@link io.sinkron.node.Call.TakeSnapshot}: a backup, which its receiver must close. */
    public record Loan(InputStream backup) implements Answer {}

    /**
     * Returns a {@link Loan} that streams the snapshot, or a refusal if too many backups are open. Call it in the order
     * of the node's effects, so that it precedes the {@link #close} of the same snapshot.
     */
    synchronized Answer lend(StoredSnapshot snapshot, String cluster, long clockGapMillis) {
        if (lent.size() == MAX_OPEN) {
            return new Refusal.Overloaded("backups", MAX_OPEN);
        }
        lent.add(snapshot.state());
        return new Loan(BackupFormat.stream(snapshot, cluster, clockGapMillis, () -> giveBack(snapshot.state())));
    }

    /** Closes a snapshot that the node has replaced. If backups are reading it, it is closed after the last one. */
    void close(SnapshotContent content) {
        synchronized (this) {
            if (lent.contains(content)) {
                replaced.add(content);
                return;
            }
        }
        content.close();
    }

    private void giveBack(SnapshotContent content) {
        boolean isUnused;
        synchronized (this) {
            lent.remove(content);
            isUnused = !lent.contains(content) && replaced.remove(content);
        }
        if (isUnused) {
            content.close();
        }
    }
}
