package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.InnoDbServer;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.TransactionDefinition;

/** MySQL's default isolation level is REPEATABLE READ, and lets a transaction update a row that it can't see. */
@Tag("slow")
class StaleEntitiesOnMySqlTest extends StaleEntitiesTest {
    @Override
    String url() throws Exception {
        return InnoDbServer.MYSQL.database();
    }

    @Test
    void anOldSnapshotFailsTheWriteEvenOfAnEntityThatIsLoadedOrRefreshedUnderTheLock() {
        List<Consumer<Wallet>> changes = List.of(
                wallet -> wallet.cents++,
                wallet -> {
                    database.refresh(wallet);
                    wallet.cents++;
                },
                wallet -> wallet.tags.add("new"));
        for (Consumer<Wallet> change : changes) {
            String message = assertRefused(() -> inSnapshot(() -> {
                previousHolder(change);
                locked.run(id, () -> change.accept(wallet()));
            }));
            assertTrue(message.contains("READ_COMMITTED"), message);
        }
        assertEquals(List.of(2L, 1), stored(wallet -> List.of(wallet.cents, wallet.tags.size())));

        inSnapshot(() -> locked.run(
                id,
                () -> changes.forEach(change -> {
                    change.accept(wallet());
                    database.flush();
                })));
        assertEquals(List.of(4L, 2), stored(wallet -> List.of(wallet.cents, wallet.tags.size())));
    }

    private void inSnapshot(Runnable work) {
        transaction(TransactionDefinition.ISOLATION_DEFAULT).executeWithoutResult(status -> {
            database.createQuery("select count(*) from wallet", Long.class).getSingleResult();
            work.run();
        });
    }
}
