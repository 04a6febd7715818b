package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.common.InvariantViolation;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Surrounds the calls of one external store, which may be the application's code. An exception fails only its own call,
 * and a call that doesn't end becomes a finding. Such a call is neither failed nor repeated, because the store may
 * still perform it. Thread-safe.
 */
@NullMarked
final class StoreCallTracker {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final ServiceKind service;
    private final LongSupplier clock;

    /** The calls that haven't ended, the oldest first. The node's limits on its calls of a store bound their number. */
    private final Set<OpenCall> open = new LinkedHashSet<>();

    /** Not a record, because two calls may begin at the same time. */
    private static final class OpenCall {
        private final long sinceNanos;

        OpenCall(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    StoreCallTracker(ServiceKind service, LongSupplier clock) {
        this.service = service;
        this.clock = clock;
    }

    /** Makes a call. It counts as open before the store gets it, so that a store that blocks is noticed too. */
    <T> CompletionStage<T> call(Supplier<CompletionStage<T>> operation) {
        OpenCall call = begin();
        CompletionStage<T> stage = attempt(operation);
        stage.whenComplete((answer, error) -> end(call));
        return stage;
    }

    private static <T> CompletionStage<T> attempt(Supplier<CompletionStage<T>> operation) {
        try {
            return Objects.requireNonNull(operation.get(), "the store returned null instead of a stage");
        } catch (Throwable failure) {
            if (failure instanceof InvariantViolation || ErrorGuard.isOutOfMemory(failure)) {
                throw failure;
            }
            return CompletableFuture.failedFuture(failure);
        }
    }

    private synchronized OpenCall begin() {
        OpenCall call = new OpenCall(clock.getAsLong());
        open.add(call);
        return call;
    }

    private synchronized void end(OpenCall call) {
        open.remove(call);
    }

    /** Returns a finding if the oldest call has been open for too long. */
    synchronized Optional<Finding> finding(long now) {
        if (open.isEmpty() || now - open.iterator().next().sinceNanos <= PATIENCE.toNanos()) {
            return Optional.empty();
        }
        String name = service.name().toLowerCase(Locale.ROOT);
        String message = "a call of the external store for " + name + " has neither succeeded nor failed for more than "
                + PATIENCE.toSeconds() + " s, and the work that depends on it is waiting";
        return Optional.of(FindingCode.STORE_HANGS.finding(name, message).withServices(Set.of(service)));
    }
}
