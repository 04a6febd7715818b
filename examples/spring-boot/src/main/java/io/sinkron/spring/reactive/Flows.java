package io.sinkron.spring.reactive;

import java.util.function.Consumer;
import java.util.function.Function;
import kotlin.Unit;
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
 * ahead and drops its values after an error. Flows are passed as objects, so that the callers load without Kotlin.
 */
@NullMarked
final class Flows {
    private Flows() {}

    /** Adds an element for the flows that are {@linkplain #inheriting collected} within a subscription. */
    static Context inherit(Context subscriber, CoroutineContext element) {
        return subscriber.put(Flows.class, inherited(subscriber).plus(element));
    }

    /** Gives a flow the elements of its subscriber. Spring collects it in a coroutine that has only Reactor's context. */
    static Object inheriting(Object flow) {
        Flow<Object> unlessCancelled = defer(context -> {
            // Either the elements have seen this coroutine before a cancel, or the flow doesn't start.
            JobKt.ensureActive(context);
            return cast(flow);
        });
        return defer(context -> FlowKt.flowOn(unlessCancelled, inherited(subscriber(context))));
    }

    /** Awaits one step before a flow, and runs another if the flow fails or is cancelled. */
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

    private static ContextView subscriber(CoroutineContext context) {
        ReactorContext found = context.get(ReactorContext.Key);
        return found == null ? Context.empty() : found.getContext();
    }

    @SuppressWarnings("unchecked") // the values are only passed on
    private static Flow<Object> cast(Object flow) {
        return (Flow<Object>) flow;
    }
}
