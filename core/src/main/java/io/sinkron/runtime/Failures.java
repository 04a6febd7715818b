package io.sinkron.runtime;

import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;

/** Helpers for examining the exceptions with which futures fail. */
@NullMarked
public final class Failures {
    private Failures() {}

    /** Returns why a stage has failed, without the {@link CompletionException} that dependent stages wrap around it. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /** Returns the text of an application's exception, or only its class if the exception's own methods fail. */
    public static String describe(Throwable failure) {
        try {
            return failure.toString();
        } catch (Throwable unprintable) {
            return failure.getClass().getName();
        }
    }

    /** Whether a call was refused because of an overload. The node already reports this as a finding and a metric. */
    public static boolean isOverload(Throwable failure) {
        return cause(failure) instanceof UnavailableException refused
                && refused.refusal() instanceof Refusal.Overloaded;
    }
}
