package io.sinkron.node.log;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.node.Call;
import io.sinkron.node.Outputs;
import io.sinkron.spi.StoredSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Holds the calls that are waiting for a snapshot to be written, such as backups. Their deadlines need no timer,
 * because lease renewals wake the event loop several times a second, and it calls {@link #answer} each time. Uses no
 * threads, clocks or I/O.
 */
@NullMarked
public final class SnapshotCalls {
    private static final int MAX_WAITING = 16;
    private static final long RETRY_MILLIS = 1_000;

    private final Outputs outputs;
    private final List<Waiting> waiting = new ArrayList<>();

    private record Waiting(Call.TakeSnapshot call, long index) {}

    public SnapshotCalls(Outputs outputs) {
        this.outputs = outputs;
    }

    /**
     * Registers a call that needs a snapshot at this log index or a later one. Refuses it if too many calls are
     * waiting.
     */
    public void call(Call.TakeSnapshot call, long index) {
        if (waiting.size() == MAX_WAITING) {
            outputs.complete(call.id(), new Refusal.Overloaded("backups", MAX_WAITING));
        } else {
            waiting.add(new Waiting(call, index));
        }
    }

    /**
     * Completes the calls for which the latest snapshot is recent enough, and fails those whose deadline has passed.
     * Returns whether any calls are still waiting.
     */
    public boolean answer(Optional<StoredSnapshot> latest, long now) {
        if (waiting.isEmpty()) {
            return false;
        }
        latest.ifPresent(
                snapshot -> end(each -> each.index() <= snapshot.index(), new Call.TakeSnapshot.Taken(snapshot)));
        end(
                each -> now - each.call().deadlineNanos() >= 0,
                new Refusal.Unavailable(
                        "the snapshot was not written in time; give the backup a longer timeout", RETRY_MILLIS));
        return !waiting.isEmpty();
    }

    /** Ends all calls, because the snapshot could not be written. */
    public void failed(String reason) {
        end(each -> true, new Refusal.Unavailable("this node cannot write a snapshot: " + reason, RETRY_MILLIS));
    }

    private void end(Predicate<Waiting> which, Answer answer) {
        waiting.stream()
                .filter(which)
                .forEach(each -> outputs.complete(each.call().id(), answer));
        waiting.removeIf(which);
    }
}
