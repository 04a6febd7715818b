package io.sinkron.transport.inmemory.combined;

import io.sinkron.queue.Message;
import java.time.Duration;

/** One message of a run, from its send through all queues. Its value begins with its number. */
final class Job {
    final int number;
    final String queue;
    final Message<String> message;

    /** Whether {@code sendLatest} has sent it. */
    final boolean isVersion;

    /** Whether handlers postpone it for as long as its tenant is throttled. */
    final boolean isThrottled;

    /** Its id in its first queue; empty until its send has stored it. */
    String id = "";

    /** It must not begin in its first queue before this time. */
    Duration due;

    /** Since when it must not begin in its first queue; null while it may. */
    Duration forbiddenSince;

    /** The rule that forbids it. */
    Rule forbiddenBy = Rule.NOTHING_BEGINS_WRONGLY;

    /** The latest version of its key, if that is another one. */
    Job successor;

    boolean isDone;
    boolean isAcknowledged;

    /** Whether a failure or a redrive may have taken it to another queue. */
    boolean mayHaveMoved;

    /**
     * The queue to which a redrive has moved it, as its caller sees it: it counts as there while it waits for room. Empty
     * once a handler or another redrive may have taken it further.
     */
    String redrivenTo = "";

    /** How often a handler has begun it. */
    int begins;

    /** Whether something may have removed it that is allowed to. */
    boolean mayBeGone;

    Job(int number, String queue, Message<String> message, boolean isVersion, boolean isThrottled) {
        this.number = number;
        this.queue = queue;
        this.message = message;
        this.isVersion = isVersion;
        this.isThrottled = isThrottled;
    }

    boolean mayBeIn(String name) {
        return redrivenTo.isEmpty() ? queue.equals(name) || mayHaveMoved : redrivenTo.equals(name);
    }

    /** Whether a message of this queue and id is the one that was sent, and no moved copy. */
    boolean isOriginal(String name, String itsId) {
        return queue.equals(name) && (id.isEmpty() || id.equals(itsId));
    }

    void forbid(Rule rule, Duration now) {
        if (forbiddenSince == null) {
            forbiddenSince = now;
            forbiddenBy = rule;
        }
    }

    @Override
    public String toString() {
        return (isVersion ? "version " : "message ") + number + " of " + queue + " (group '" + message.group()
                + "', priority " + message.priority() + ")";
    }
}
