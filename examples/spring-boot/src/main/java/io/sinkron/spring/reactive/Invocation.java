package io.sinkron.spring.reactive;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Flux;

/**
 * A call of a reactive method that advice has intercepted. It proceeds once for each subscription, on any thread.
 *
 * @param proceeding runs the remaining advice and the method's body
 */
@NullMarked
public record Invocation(MethodInvocation call, ResultKind kind, MethodInterceptor proceeding) {
    Flux<Object> proceed() {
        try {
            // Use a copy for each subscription, because Spring's invocation can proceed only once.
            MethodInvocation copy = ((ProxyMethodInvocation) call).invocableClone();
            return Results.toFlux(call.getMethod(), proceeding.invoke(copy));
        } catch (Throwable failed) {
            return Flux.error(failed);
        }
    }
}
