package io.sinkron.transport.inmemory.promise;

import io.sinkron.Codec;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;

/** Counts in a setting of one queue from all processes, so that a change that undoes another shows. */
final class Reconfiguring implements Activity {
    private final Run run;
    private long begun;
    private long done;

    /** Whether a write without an answer may take effect after later ones. */
    private boolean hasUnknown;

    private int open;

    Reconfiguring(Run run) {
        this.run = run;
    }

    @Override
    public void begin(Caller caller) {
        MessageQueue<String> queue = caller.node().queue("tuned", Codec.utf8());
        caller.repeat("tuner", 1_500, () -> {
            long before = done;
            boolean[] hasRead = new boolean[1];
            begun++;
            // The lock, the read, the write and the release may each take their time.
            Ending<QueueSettings> ending = caller.unrepeatable()
                    .patiently(
                            Duration.ofSeconds(20),
                            () -> queue.reconfigure(settings -> {
                                // A caller that has not ended has died, or has lost its lock.
                                hasUnknown |= open++ > 0 && !run.isCalm();
                                hasRead[0] = true;
                                return settings.maxLength(settings.maxLength() + 1);
                            }));
            open -= hasRead[0] ? 1 : 0;
            hasUnknown |= hasRead[0] && ending.isUnknown();
            if (ending.isDone()) {
                done++;
                long count = ending.value().maxLength();
                run.check(
                        Promise.RECONFIGURE,
                        count <= begun && (count > before || hasUnknown),
                        () -> "the count is " + count + " after " + before + " of " + begun + " changes were done");
            }
        });
    }
}
