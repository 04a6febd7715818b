package io.sinkron.spring;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/** Spring's reactive transactions without a database. A test decides when a commit or a rollback ends. */
final class FakeReactiveTransactions extends AbstractReactiveTransactionManager {
    private static final long serialVersionUID = 1L;

    /** Each commit and rollback that has begun. */
    final transient List<String> ends = new CopyOnWriteArrayList<>();

    transient volatile Mono<Void> ending = Mono.empty();

    @Override
    protected Object doGetTransaction(TransactionSynchronizationManager manager) {
        return manager.isActualTransactionActive();
    }

    @Override
    protected boolean isExistingTransaction(Object transaction) {
        return (Boolean) transaction;
    }

    @Override
    protected Mono<Void> doBegin(
            TransactionSynchronizationManager manager, Object transaction, TransactionDefinition definition) {
        return Mono.empty();
    }

    @Override
    protected Mono<Void> doCommit(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
        return end("commit");
    }

    @Override
    protected Mono<Void> doRollback(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
        return end("rollback");
    }

    @Override
    protected Mono<Void> doSetRollbackOnly(
            TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
        return Mono.empty();
    }

    private Mono<Void> end(String how) {
        return Mono.defer(() -> {
            Mono<Void> present = ending;
            ends.add(how);
            return present;
        });
    }
}
