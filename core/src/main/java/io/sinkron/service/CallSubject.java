package io.sinkron.service;

import io.sinkron.Bytes;
import io.sinkron.Finding;
import io.sinkron.Refusal;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The lock, job, queue or cache that a call is about, for use in error messages. Refusals travel between nodes without
 * that name, so the caller's node adds it to the exception's message. A subject lives as long as the call's future, so
 * it holds no reference to a message or cache value, and builds its text only if the call fails. Immutable.
 */
@NullMarked
public final class CallSubject {
    static final CallSubject NONE = new CallSubject("call", () -> "");

    /** The place in a refusal's text where the queue's name belongs. */
    private static final Pattern THE_QUEUE = Pattern.compile("[Tt]he queue(?= (?:is|did|has) )");

    /** Matches a refusal's text if it already says whether the call may have taken effect. */
    private static final Pattern OUTCOME = Pattern.compile(" may | no effect");

    private static final Pattern LINE_BREAKS = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}]");

    private final String action;
    private final Supplier<String> name;

    private CallSubject(String action, Supplier<String> name) {
        this.action = action;
        this.name = name;
    }

    /** Returns the subject of a request for the lock named {@code first} and for {@code others} additional locks. */
    public static CallSubject locks(String first, int others) {
        return new CallSubject(
                "request", () -> "lock '" + first + "'" + (others > 0 ? " and " + others + " more" : ""));
    }

    /** Returns the subject of a call that sends messages to the given queue. */
    public static CallSubject send(String queue) {
        return named("send", "queue", queue);
    }

    private static CallSubject named(String action, String kind, String name) {
        return new CallSubject(action, () -> kind + " '" + name + "'");
    }

    static CallSubject of(Call call) {
        if (call instanceof Call.Queue queue) {
            return queue.request() instanceof QueueRequest.Operate operate
                            && operate.operation() instanceof QueueOp.Enqueue
                    ? send(queue.queue())
                    : named("call", "queue", queue.queue());
        } else if (call instanceof Call.Cache cache) {
            Bytes key = cache.request().key();
            return new CallSubject(
                    "call", () -> CacheKeys.region(key).isEmpty() ? "" : "cache '" + CacheKeys.region(key) + "'");
        }
        return call instanceof Call.Replicate replicate && replicate.command() instanceof LockCommand command
                ? of(command)
                : NONE;
    }

    private static CallSubject of(LockCommand command) {
        if (command instanceof LockCommand.Acquire acquire) {
            return locks(acquire.lock(), 0);
        } else if (command instanceof LockCommand.AcquireAll all && !all.locks().isEmpty()) {
            return locks(all.locks().get(0).lock(), all.locks().size() - 1);
        } else if (command instanceof LockCommand.Release release) {
            return named("release", "lock", release.lock());
        } else if (command instanceof LockCommand.ForceRelease release) {
            return named("release", "lock", release.lock());
        } else if (command instanceof LockCommand.RevokeHold revoke) {
            return named("release", "lock", revoke.lock());
        } else if (command instanceof LockCommand.Downgrade downgrade) {
            return locks(downgrade.lock(), 0);
        } else if (command instanceof LockCommand.ReadLock read) {
            return named("call", "lock", read.lock());
        }
        return command instanceof LockCommand.ReadJob read ? named("call", "job", read.name()) : NONE;
    }

    /**
     * Returns a message that says what failed and for which subject. Except for a full queue, it also says whether the
     * call may have taken effect.
     *
     * @param causes the findings (health problems of the node) that the caller appends to this message. If one of them
     *     already states the refusal's reason, this message omits the reason
     */
    String describe(Refusal refusal, List<Finding> causes) {
        // A name must not be able to forge a line of the application's log.
        String subject = LINE_BREAKS.matcher(name.get()).replaceAll(" ");
        String detail = refusal.detail();
        boolean isUnknown = refusal.effect() == Refusal.Effect.UNKNOWN;
        String outcome = isUnknown ? " may have taken effect" : " had no effect";
        Matcher queue = THE_QUEUE.matcher(detail.replace("Unavailable: ", ""));
        if (subject.startsWith("queue") && queue.find()) {
            String text = capitalized(queue.replaceFirst(Matcher.quoteReplacement(subject)));
            return refusal.code().equals("queue-full")
                    ? text
                    : text + (isUnknown ? ", so the " : ". The ") + action + outcome;
        } else if (isUnknown && OUTCOME.matcher(detail).find()) {
            return capitalized(detail) + (subject.isEmpty() ? "" : " (" + subject + ")");
        }
        String preposition = switch (action) {
            case "send" -> " to ";
            case "release" -> " of ";
            default -> " for ";
        };
        String result = "The " + action
                + (subject.isEmpty() || detail.contains("the " + subject) ? "" : preposition + subject) + outcome;
        boolean isRepeated = refusal instanceof Refusal.Unavailable unavailable
                && causes.stream().anyMatch(cause -> cause.message().startsWith(unavailable.reason()));
        return isRepeated ? result : capitalized(detail) + ". " + result;
    }

    private static String capitalized(String text) {
        return text.isEmpty() ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }
}
