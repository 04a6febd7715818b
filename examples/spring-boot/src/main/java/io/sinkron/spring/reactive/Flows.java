package io.sinkron.spring.reactive;

import java.util.function.Consumer;
import java.util.function.Function;
import kotlin.Unit;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlin.coroutines.EmptyCoroutineContext;
import kotlinx.coroutines.JobKt;
import kotlinx.coroutines.flow.Flow;
import kotlinx.coroutines.flow.FlowKt;
import kotlinx.coroutines.reactor.MonoKt;
import kotlinx.coroutines.reactor.ReactorContext;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Adds steps to a {@code Flow} without converting it to a {@code Flux} and back. That would add a buffer, which reads
 * ahead and drops its values after an error. Flows are passed as objects, so that the calling classes can be loaded
 * without Kotlin.
 */
@NullMarked
final class Flows {
    private Flows() {}

    /**
     * Stores a coroutine context element in a subscriber's context, from which {@link #inheriting} passes it to flows.
     */
    static Context inherit(Context subscriber, CoroutineContext element) {
        return subscriber.put(Flows.class, inherited(subscriber).plus(element));
    }

    /**
     * Makes a flow run with the coroutine context elements that {@link #inherit} has stored for its subscriber. Spring
     * itself collects the flow in a coroutine that has only Reactor's context.
     */
    static Object inheriting(Object flow) {
        Flow<Object> unlessCancelled = defer(context -> {
            // Don't start the flow after a cancel, because CoroutineWatch may not have seen this coroutine in time to
            // keep the lock for it.
            JobKt.ensureActive(context);
            return cast(flow);
        });
        return defer(context -> FlowKt.flowOn(unlessCancelled, inherited(subscriber(context))));
    }

    /**
     * Returns a flow that awaits {@code first} before it starts, and calls {@code onFailure} if it fails or is
     * cancelled.
     */
    static Object between(Mono<?> first, Object flow, Consumer<ContextView> onFailure) {
        Flow<Object> started = FlowKt.onStart(
                cast(flow), (collector, next) -> MonoKt.awaitSingleOrNull(first.thenReturn(Unit.INSTANCE), next));
        return FlowKt.onCompletion(started, (collector, failure, next) -> {
            if (failure != null) {
                onFailure.accept(subscriber(next.getContext()));
            }
            return Unit.INSTANCE;
        });
    }

    private static Flow<Object> defer(Function<CoroutineContext, Flow<Object>> flows) {
        return FlowKt.flow((collector, next) -> FlowKt.emitAll(collector, flows.apply(next.getContext()), next));
    }

    private static CoroutineContext inherited(ContextView subscriber) {
        return subscriber.<CoroutineContext>getOrEmpty(Flows.class).orElse(EmptyCoroutineContext.INSTANCE);
    }

    /** Returns Reactor's context of the coroutine that a continuation belongs to. */
    static ContextView caller(Object continuation) {
        return subscriber(((Continuation<?>) continuation).getContext());
    }

    private static ContextView subscriber(CoroutineContext context) {
        ReactorContext found = context.get(ReactorContext.Key);
        return found == null ? Context.empty() : found.getContext();
    }

    @SuppressWarnings("unchecked") // the values are only passed on
    private static Flow<Object> cast(Object flow) {
        return (Flow<Object>) flow;
    }
}
