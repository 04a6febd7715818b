package io.sinkron.spring.reactive;

import io.sinkron.spring.support.Transactions;
import java.lang.reflect.Method;
import java.util.Optional;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcutAdvisor;
import org.springframework.core.KotlinDetector;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Connects a {@link ReactiveTransaction} to Spring's reactive transactions. Does nothing without spring-tx or Reactor.
 */
@NullMarked
public final class ReactiveTransactions {
    private static final boolean ARE_PRESENT = Transactions.ARE_PRESENT
            && ClassUtils.isPresent("reactor.core.publisher.Mono", ReactiveTransactions.class.getClassLoader());

    private ReactiveTransactions() {}

    /**
     * Lets the reactive transactions that a proxy begins keep the locks around them. This takes advice directly within
     * Spring's own, because a listener of the transaction manager doesn't see Reactor's context.
     */
    public static void watch(Advised proxy) {
        if (ARE_PRESENT) {
            Present.watch(proxy);
        }
    }

    /** Emits the subscriber's transaction, which then keeps the locks around it. */
    static Mono<Optional<ReactiveTransaction>> join() {
        return ARE_PRESENT ? Present.join().singleOptional() : Mono.just(Optional.empty());
    }

    /** Loaded only beside spring-tx and Reactor. */
    private static final class Present {
        static void watch(Advised proxy) {
            Advisor[] advisors = proxy.getAdvisors();
            for (int i = advisors.length - 1; i >= 0; i--) {
                if (advisors[i].getAdvice() instanceof TransactionInterceptor springs
                        && springs.getTransactionAttributeSource() != null
                        && proxy.getTargetClass() != null) {
                    Joining joining = new Joining(springs.getTransactionAttributeSource());
                    if (AopUtils.canApply(joining.getPointcut(), proxy.getTargetClass())) {
                        proxy.addAdvisor(i + 1, joining);
                    }
                    return;
                }
            }
        }

        static Mono<ReactiveTransaction> join() {
            // Spring cancels its subscriber before it ends a transaction, and a cancelled sink emits nothing. So no
            // lock goes to a synchronization that was registered too late to hear of the end.
            return Mono.deferContextual(context -> TransactionContextManager.currentContext()
                    .onErrorComplete(NoTransactionException.class)
                    .flatMap(springs -> Mono.<ReactiveTransaction>create(sink -> sink.success(bind(springs))))
                    .doOnNext(transaction -> transaction.keepEnclosing(context)));
        }

        private static @Nullable ReactiveTransaction bind(TransactionContext springs) {
            // Concurrent calls within one transaction share this context, which is not thread-safe.
            synchronized (springs) {
                TransactionSynchronizationManager manager = new TransactionSynchronizationManager(springs);
                if (!manager.isActualTransactionActive() || !manager.isSynchronizationActive()) {
                    return null;
                }
                for (TransactionSynchronization registered : manager.getSynchronizations()) {
                    if (registered instanceof Binding binding) {
                        return binding.transaction();
                    }
                }
                Binding binding = new Binding(new ReactiveTransaction());
                manager.registerSynchronization(binding);
                return binding.transaction();
            }
        }
    }

    /** Wraps only the results of reactive transactions. A wrapped {@code Flow} would lose its collector's context. */
    private static final class Joining extends StaticMethodMatcherPointcutAdvisor {
        private static final long serialVersionUID = 1L;

        private final transient TransactionAttributeSource attributes;

        Joining(TransactionAttributeSource attributes) {
            super((MethodInterceptor) Joining::advise);
            this.attributes = attributes;
        }

        @Override
        public boolean matches(Method method, Class<?> beanClass) {
            boolean isReactive = ResultKind.of(method).isReactive()
                    || KotlinDetector.isSuspendingFunction(method)
                    || method.getReturnType() == org.reactivestreams.Publisher.class;
            return isReactive && attributes.getTransactionAttribute(method, beanClass) != null;
        }

        private static @Nullable Object advise(MethodInvocation call) throws Throwable {
            Object result = call.proceed();
            if (BlockingTransaction.surrounds(call)) {
                return result;
            }
            Mono<?> joined = Mono.deferContextual(
                    context -> HeldLock.innermost(context).isPresent() ? Present.join() : Mono.empty());
            if (result instanceof Mono<?> one) {
                return joined.then(one);
            } else if (result instanceof Flux<?> many) {
                return joined.thenMany(many);
            } else if (result != null && ResultKind.of(call.getMethod()) == ResultKind.FLOW) {
                return Results.fromFlux(ResultKind.FLOW, joined.thenMany(Results.toFlux(call.getMethod(), result)));
            }
            return result;
        }
    }

    /** Reads what Spring notes on the thread when a method's transaction manager is not reactive. */
    private static final class BlockingTransaction extends TransactionAspectSupport {
        /** Whether the thread's innermost transaction is that of this call, and not that of a caller. */
        static boolean surrounds(MethodInvocation call) {
            TransactionInfo innermost = currentTransactionInfo();
            Object bean = call.getThis();
            return innermost != null
                    && bean != null
                    && ClassUtils.getQualifiedMethodName(call.getMethod(), AopUtils.getTargetClass(bean))
                            .equals(innermost.getJoinpointIdentification());
        }
    }

    private record Binding(ReactiveTransaction transaction) implements TransactionSynchronization {
        @Override
        public Mono<Void> beforeCommit(boolean isReadOnly) {
            return isReadOnly ? Mono.empty() : Mono.fromRunnable(transaction::beforeCommit);
        }

        @Override
        public Mono<Void> afterCompletion(int status) {
            return Mono.defer(() -> Hold.await(transaction.end()));
        }
    }
}
