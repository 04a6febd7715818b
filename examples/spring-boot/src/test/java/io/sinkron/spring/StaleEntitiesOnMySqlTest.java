package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.InnoDbServer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.hibernate.jpa.HibernateHints;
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
        // Hibernate rewrites such a list as a whole if it has rows.
        inTransaction(() -> wallet().tags.add("old"));
        List<Consumer<Wallet>> changes = List.of(
                wallet -> wallet.cents++,
                wallet -> {
                    database.refresh(wallet);
                    wallet.cents++;
                },
                wallet -> wallet.tags.add("new"),
                wallet -> wallet.pots.merge("a", 1L, Long::sum),
                wallet -> Collections.swap(wallet.steps, 0, 1));
        for (Consumer<Wallet> change : changes) {
            String message = assertRefused(() -> inSnapshot(() -> {
                previousHolder(change);
                locked.run(id, () -> change.accept(wallet()));
            }));
            assertTrue(message.contains("READ_COMMITTED"), message);
        }
        assertEquals(List.of(2L, 2), stored(wallet -> List.of(wallet.cents, wallet.tags.size())));

        inSnapshot(() -> locked.run(
                id,
                () -> changes.forEach(change -> {
                    change.accept(wallet());
                    database.flush();
                })));
        assertEquals(List.of(4L, 3), stored(wallet -> List.of(wallet.cents, wallet.tags.size())));
    }

    @Test
    void anOldSnapshotKeepsThePreviousHoldersElementsAndChildren() {
        inSnapshot(() -> {
            previousHolder(wallet -> wallet.tags.add("theirs"));
            locked.run(id, () -> wallet().tags.add("mine"));
        });
        assertEquals(Set.of("theirs", "mine"), stored(wallet -> Set.copyOf(wallet.tags)));

        storePlaylistWithOneSuggestion();
        assertRefused(() -> inSnapshot(() -> {
            previousHolder(_ -> suggestions().add(new Track()));
            locked.run(id, () -> suggestions().removeFirst());
        }));
        inTransaction(() -> assertEquals(2, suggestions().size()));
    }

    @Test
    void anOldSnapshotFailsTheReplacementOfAnElementThatIsGone() {
        LongConsumer befriendOnly = key -> {
            wallet().friends.clear();
            wallet().friends.add(database.find(Wallet.class, key));
        };
        inTransaction(() -> befriendOnly.accept(id));
        inTransaction(() -> open(id + 2));
        assertRefused(() -> inSnapshot(() -> {
            previousHolder(_ -> befriendOnly.accept(id + 1));
            locked.run(id, () -> befriendOnly.accept(id + 2));
        }));
        inSnapshot(() -> locked.run(id, () -> befriendOnly.accept(id + 2)));
        assertEquals(
                List.of(id + 2),
                stored(wallet ->
                        wallet.friends.stream().map(friend -> friend.id).toList()));
    }

    /** A locking read of a collection would lock the gap into which both transactions insert. */
    @Test
    void additionsToTheCollectionsOfNeighboursDoNotWaitForEachOther() {
        assertIndependent(key -> {
            Wallet wallet = database.find(Wallet.class, key);
            wallet.tags.add("first");
            wallet.friends.add(wallet);
            wallet.pots.put(key == id ? "z" : "0", 1L);
        });
    }

    @Test
    void theComparisonDoesNotLockTheRowsThatAnEntityRefersTo() {
        inTransaction(() -> {
            Customer customer = visibleCustomer(id);
            Branch branch = new Branch();
            branch.hall = id;
            database.persist(branch);
            for (long key : List.of(id, id + 1)) {
                Invoice invoice = new Invoice();
                invoice.id = key;
                invoice.customer = customer;
                invoice.agent = customer;
                invoice.referrer = customer;
                invoice.branch = branch;
                database.persist(invoice);
            }
        });
        assertIndependent(key -> database.find(Invoice.class, key).cents++);
    }

    /** Commits a change under a second lock while the same change under the first is flushed but not committed. */
    private void assertIndependent(LongConsumer change) {
        inSnapshot(() -> locked.run(id, () -> {
            change.accept(id);
            database.flush();
            Apps.inThread(() -> {
                        inSnapshot(() -> locked.run(id + 1, () -> change.accept(id + 1)));
                        return true;
                    })
                    .orTimeout(20, TimeUnit.SECONDS)
                    .join();
        }));
    }

    @Test
    void aCallerMayStreamRowsWhileItCallsALockedMethod() {
        List<Long> seen = new ArrayList<>();
        inTransaction(() -> {
            try (Stream<Wallet> wallets = database.createQuery("from wallet where id >= " + id, Wallet.class)
                    .setHint(HibernateHints.HINT_FETCH_SIZE, Integer.MIN_VALUE)
                    .getResultStream()) {
                wallets.forEach(wallet -> locked.run(wallet.id, () -> seen.add(wallet.id)));
            }
            wallet().cents++;
        });
        assertEquals(List.of(id, id + 1), seen);
        assertEquals(1, (long) stored(wallet -> wallet.cents));
    }

    private void inSnapshot(Runnable work) {
        transaction(TransactionDefinition.ISOLATION_DEFAULT).executeWithoutResult(status -> {
            database.createQuery("select count(*) from wallet", Long.class).getSingleResult();
            work.run();
        });
    }
}
