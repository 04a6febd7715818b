package io.sinkron.runtime;

import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;

/** The failures of stages. */
@NullMarked
public final class Failures {
    private Failures() {}

    /** Returns why a stage has failed, without the {@link CompletionException} that dependent stages wrap around it. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /** Whether a call was refused because of an overload, which the node reports as a finding and a metric. */
    public static boolean isOverload(Throwable failure) {
        return cause(failure) instanceof UnavailableException refused
                && refused.refusal() instanceof Refusal.Overloaded;
    }
}
