package io.sinkron.spring.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The steps at the end of a transaction, and how their failures reach the caller. */
class TransactionsTest {
    private final DataSourceTransactionManager manager =
            new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    private final List<String> steps = new ArrayList<>();
    private final RuntimeException unwritten = new IllegalStateException("unwritten");
    private final RuntimeException unsent = new IllegalStateException("unsent");

    private void deferFailingSteps() {
        Transaction transaction = Transactions.current();
        transaction.hold(() -> {}, () -> steps.add("unlock"));
        transaction.sendAfterCommit(() -> transaction.fail(unsent), 2);
        transaction.sendAfterCommit(() -> steps.add("send"), 2);
        transaction.afterCacheWrites(() -> steps.add("wake"));
        transaction.participant(this, () -> new Transaction.Participant() {
            @Override
            public void dropValues(long sinceNanos) {}

            @Override
            public void prepare(long beganNanos) {}

            @Override
            public void end() {
                steps.add("write");
                transaction.fail(unwritten);
            }
        });
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                steps.add("afterCommit");
            }

            @Override
            public void afterCompletion(int status) {
                steps.add("afterCompletion");
            }
        });
    }

    private RuntimeException failureOfCommit() {
        return assertThrows(
                IllegalStateException.class,
                () -> new TransactionTemplate(manager).executeWithoutResult(_ -> deferFailingSteps()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFailureReachesTheCallerAfterAllOtherSteps(boolean isBean) {
        if (isBean) {
            Transactions.watch(manager, () -> false, () -> {});
        }
        assertSame(unsent, failureOfCommit());
        assertEquals(List.of(unwritten), List.of(unsent.getSuppressed()));
        assertEquals(List.of("afterCommit", "write", "wake", "send", "unlock", "afterCompletion"), steps);
        assertEquals(Map.of(), TransactionSynchronizationManager.getResourceMap());
    }

    @Test
    void aFailureSkipsNoListenerOfTheManager() {
        Transactions.watch(manager, () -> false, () -> {});
        manager.addListener(new TransactionExecutionListener() {
            @Override
            public void afterCommit(TransactionExecution execution, Throwable failure) {
                steps.add("listener");
            }
        });
        assertSame(unsent, failureOfCommit());
        assertEquals(List.of("afterCompletion", "listener"), steps.subList(5, steps.size()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRollbackThrowsNothingAndSendsNothing(boolean isBean) {
        if (isBean) {
            Transactions.watch(manager, () -> false, () -> {});
        }
        new TransactionTemplate(manager).executeWithoutResult(status -> {
            deferFailingSteps();
            status.setRollbackOnly();
        });
        assertEquals(List.of("write", "unlock", "afterCompletion"), steps);
        assertEquals(Map.of(), TransactionSynchronizationManager.getResourceMap());
    }
}
