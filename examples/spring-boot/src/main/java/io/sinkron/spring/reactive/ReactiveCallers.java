package io.sinkron.spring.reactive;

import io.sinkron.spring.support.Transactions;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.ReactiveTransactionManager;

/**
 * Finds out whether a blocking method may have been called within a reactive transaction. Such a transaction is stored
 * in Reactor's context, which the method can't see. Thread-safe.
 */
@NullMarked
public final class ReactiveCallers {
    private final boolean hasTransactions;

    public ReactiveCallers(ListableBeanFactory beans) {
        hasTransactions = Transactions.ARE_PRESENT
                && BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                                        beans, ReactiveTransactionManager.class, true, false)
                                .length
                        > 0;
    }

    /** Whether the application has reactive transactions, and this thread runs a Reactor operator or a coroutine. */
    public boolean mayBeInTransaction() {
        return hasTransactions
                && StackWalker.getInstance()
                        .walk(frames ->
                                frames.anyMatch(frame -> Stream.of("reactor.core.publisher.", "kotlin.coroutines.")
                                        .anyMatch(frame.getClassName()::startsWith)));
    }
}
