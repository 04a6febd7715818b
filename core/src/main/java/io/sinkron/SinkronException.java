package io.sinkron;

import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A call to the cluster didn't return its result. All failures that the services report are of this family; wrong arguments are {@link IllegalArgumentException}s.
 *
 * <pre>{@code
 * try {
 *     orders.send(order);
 * } catch (SinkronException failed) {
 *     if (failed.effect() == Refusal.Effect.UNKNOWN) { … }  // it may have been sent
 *     if (failed.isRetryable()) { … }                       // a later try may succeed; never on a closed node
 * }
 * }</pre>
 *
 * <p>Serializable.
 */
public class SinkronException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable Refusal refusal;
    private final String code;
    private final Refusal.Effect effect;
    private final boolean isRetryable;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public SinkronException(Refusal refusal) {
        this(refusal, List.of());
    }

    /** Creates the exception of a refusal, with the findings that may be its cause at the end of the message. */
    SinkronException(Refusal refusal, List<Finding> causes) {
        this(refusal, Objects.requireNonNull(refusal, "refusal").detail(), causes);
    }

    /**
     * Creates the exception of a refusal with a message that says more, such as the name of the queue.
     *
     * @param refusal the reason and its details
     * @param message replaces the refusal's text
     * @param causes the node's findings that may have caused the refusal, which are added to the message
     */
    protected SinkronException(Refusal refusal, String message, List<Finding> causes) {
        super(message + describe(causes, message));
        this.refusal = refusal;
        this.code = refusal.code();
        this.effect = refusal.effect();
        this.isRetryable = refusal.isRetryable();
    }

    /** A message that the refusal's text has already is not repeated. */
    private static String describe(List<Finding> causes, String detail) {
        return causes.isEmpty()
                ? ""
                : causes.stream()
                        .map(cause -> "[" + cause.code() + "]"
                                + (detail.contains(cause.message()) ? "" : " " + cause.message()))
                        .collect(Collectors.joining(". ", ". This node finds: ", ""));
    }

    /** The refusal of an exception that came from another process. */
    private record Received(String code, String detail, Effect effect, boolean isRetryable) implements Refusal {}

    /** {@return what happened, with its details} An exception that was serialized has the message alone. */
    public final Refusal refusal() {
        return refusal != null ? refusal : new Received(code, String.valueOf(getMessage()), effect, isRetryable);
    }

    /** {@return a stable name of what happened, such as {@code lock-timeout}} */
    public final String code() {
        return code;
    }

    /** {@return what is known about the call's effect} */
    public final Refusal.Effect effect() {
        return effect;
    }

    /** {@return whether the same call may succeed later} */
    public final boolean isRetryable() {
        return isRetryable;
    }
}
