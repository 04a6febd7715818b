package io.sinkron.spring;

import io.sinkron.SinkronException;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.spring.KeptHistory.Change;
import io.sinkron.spring.RandomDatabaseTest.Habit;
import io.sinkron.spring.RandomDatabaseTest.Run;
import io.sinkron.spring.SharedDatabase.Article;
import io.sinkron.spring.SharedDatabase.Instance;
import io.sinkron.spring.SharedDatabase.Tallies;
import io.sinkron.spring.SharedDatabase.Tally;
import jakarta.persistence.EntityManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.springframework.cache.Cache;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** One request of {@link RandomDatabaseTest}: a few random calls at one instance, through either JPA or JDBC. */
final class RandomRequest implements Runnable {
    /** What a request can do with a key, if the run has the habit. */
    private record Action(Habit habit, BiConsumer<RandomRequest, String> call) {}

    private static final List<Action> ACTIONS = List.of(
            new Action(Habit.LOADS, RandomRequest::load),
            new Action(Habit.LOADS, RandomRequest::read),
            new Action(Habit.PUTS, RandomRequest::put),
            new Action(Habit.EVICTIONS, RandomRequest::evict),
            new Action(Habit.ONLY_COPIES, RandomRequest::useKept),
            new Action(Habit.LOCKS, RandomRequest::readTally),
            new Action(Habit.LOCKS, RandomRequest::increment),
            new Action(Habit.LOCKS, RandomRequest::increment),
            new Action(Habit.TRANSACTIONS, RandomRequest::inNewTransaction),
            new Action(Habit.SAVEPOINTS, RandomRequest::atSavepoint));

    private final Run run;
    private final Random random;
    private final Interleaving steps;
    private final Instance at;
    private final boolean isInView;
    private final boolean usesJpa;
    private final EntityManager entities;

    /** The open transaction of this request that has incremented each tally. */
    private final Map<String, Scope> incrementers = new HashMap<>();

    private Scope transaction;
    private int depth;

    /** When the request's {@code EntityManager} or transaction began, if it has one. */
    private int sourceBegan = KeptHistory.NEVER;

    /** A transaction, with its changes of the cache that has only copies. */
    private static final class Scope {
        final List<Change> changes = new ArrayList<>();
        boolean hasCommitted;
    }

    RandomRequest(Run run, Instance at, Random random) {
        this.run = run;
        this.random = random;
        this.steps = run.steps();
        this.at = at;
        this.isInView = run.has(Habit.OPEN_IN_VIEW) && random.nextInt(4) > 0;
        this.usesJpa = isInView || random.nextBoolean();
        this.entities = SharedEntityManagerCreator.createSharedEntityManager(run.database().entities);
    }

    @Override
    public void run() {
        int began = steps.note(at + (usesJpa ? ", JPA" : ", JDBC") + (isInView ? ", open-in-view" : ""));
        // This is what Spring's OpenEntityManagerInViewInterceptor does.
        try (EntityManager view = isInView ? run.database().entities.createEntityManager() : null) {
            if (isInView) {
                sourceBegan = began;
                TransactionSynchronizationManager.bindResource(run.database().entities, new EntityManagerHolder(view));
                // A controller often checks first that an entity exists.
                run.keys().stream().filter(_ -> random.nextBoolean()).forEach(this::read);
            }
            actions();
        } catch (RuntimeException failed) {
            steps.note("fails: " + failed);
            boolean isOfCluster = failed instanceof SinkronException || failed.getCause() instanceof SinkronException;
            if (!isConflict(failed) && !(isOfCluster && run.hasFault())) {
                run.failures().add(failed);
            }
        } finally {
            run.writers().values().removeIf(this::equals);
        }
    }

    /** Returns whether the database has refused a write from an old snapshot. H2 then also forgets the savepoints. */
    private static boolean isConflict(Throwable failure) {
        return switch (failure) {
            case null -> false;
            case SQLException refusal -> "40001".equals(refusal.getSQLState());
            case TransactionSystemException rollback -> isConflict(rollback.getOriginalException());
            default -> isConflict(failure.getCause());
        };
    }

    private void actions() {
        List<Action> possible =
                ACTIONS.stream().filter(action -> run.has(action.habit)).toList();
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            pick(possible).call.accept(this, pick(run.keys()));
            steps.hold("has returned");
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    // The database

    private Long read(String key) {
        steps.hold("reads " + key);
        Long cents = usesJpa ? entities.find(Article.class, key).cents : run.row(key);
        steps.hold("has read " + key + " = " + cents);
        return cents;
    }

    /** Claims a row until the commit, and returns false if the database would make this request wait for it. */
    private boolean claim(String key) {
        Object writer = transaction != null ? transaction : this;
        return run.writers().computeIfAbsent(key, _ -> writer).equals(writer);
    }

    /** Updates a claimed row, in the current transaction, in a new one, or without one. Null deletes its price. */
    private Long write(String key, Long cents) {
        steps.hold("writes " + key + " = " + cents);
        Runnable update = () -> {
            if (usesJpa) {
                entities.find(Article.class, key).cents = cents;
                entities.flush();
            } else {
                run.database().sql.update("UPDATE article SET cents = ? WHERE id = ?", cents, key);
            }
        };
        if (transaction == null && (usesJpa || random.nextBoolean())) {
            template().executeWithoutResult(_ -> update.run());
        } else {
            update.run();
        }
        run.writers().remove(key, this);
        steps.hold("has written");
        return cents;
    }

    private TransactionTemplate template() {
        return new TransactionTemplate(at.app().getBean(usesJpa ? "jpa" : "jdbc", PlatformTransactionManager.class));
    }

    private void inNewTransaction(String key) {
        if (depth >= 2) {
            load(key);
            return;
        }
        TransactionTemplate template = template();
        template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        if (random.nextBoolean()) {
            template.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
        }
        Scope outer = transaction;
        Scope own = new Scope();
        int outerBegan = sourceBegan;
        int began = steps.note("begins a transaction, isolation " + template.getIsolationLevel());
        boolean hasFailed = true;
        try {
            template.executeWithoutResult(status -> {
                transaction = own;
                sourceBegan = outer == null ? Math.min(outerBegan, began) : began;
                depth++;
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        own.hasCommitted = true;
                        run.writers().values().removeIf(own::equals);
                        steps.hold("has committed");
                    }
                });
                try {
                    actions();
                } finally {
                    depth--;
                }
                if (random.nextInt(4) == 0) {
                    steps.note("rolls back");
                    status.setRollbackOnly();
                }
            });
            hasFailed = false;
        } finally {
            transaction = outer;
            sourceBegan = outerBegan;
            incrementers.values().removeIf(own::equals);
            run.writers().values().removeIf(own::equals);
            int ended = steps.note("has ended its transaction");
            for (Change change : own.hasCommitted ? own.changes : List.<Change>of()) {
                run.kept().add(change.endedAt(ended, hasFailed));
            }
        }
    }

    /** JPA has no savepoints, because a rollback would leave the entities changed. */
    private void atSavepoint(String key) {
        if (usesJpa || transaction == null || depth >= 3) {
            inNewTransaction(key);
            return;
        }
        TransactionTemplate template = template();
        template.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
        int before = transaction.changes.size();
        steps.note("sets a savepoint");
        depth++;
        template.executeWithoutResult(status -> {
            actions();
            if (random.nextBoolean()) {
                steps.note("rolls back to the savepoint");
                transaction.changes.subList(before, transaction.changes.size()).clear();
                status.setRollbackOnly();
            }
        });
        depth--;
    }

    // Locked increments

    private void readTally(String key) {
        steps.hold("has read the tally " + key + " = " + entities.find(Tally.class, key).total);
    }

    private void increment(String key) {
        // An inner transaction would re-enter the outer one's lock, and then wait for its row.
        if (!usesJpa || (transaction != null && incrementers.computeIfAbsent(key, _ -> transaction) != transaction)) {
            return;
        }
        if (random.nextBoolean()) {
            readTally(key);
        }
        Runnable work = () -> template().executeWithoutResult(_ -> {
            steps.hold("increments the tally " + key + " from " + entities.find(Tally.class, key).total++);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    run.increments().merge(key, status == STATUS_COMMITTED ? 1L : 0L, Long::sum);
                }
            });
        });
        try {
            at.app().getBean(Tallies.class).locked(key, work);
        } catch (LockTimeoutException _) {
            steps.note("finds the tally " + key + " locked");
        }
    }

    // The cache of rows

    private void load(String key) {
        Supplier<Long> source = () -> read(key);
        // A held request may have the lock of a synchronized load, so let only one in at a time.
        boolean maySync = !at.route().isJCache() && run.writers().putIfAbsent("load of " + key, this) == null;
        int way = random.nextInt(maySync ? 4 : 2);
        steps.note("loads " + key + " in way " + way);
        switch (way) {
            case 2 -> at.shop().once(key, source);
            case 3 -> at.cache("prices").get(key, source::get);
            default -> at.shop().price(key, source);
        }
    }

    private void put(String key) {
        Supplier<Long> source =
                random.nextInt(4) > 0 && claim(key) ? () -> write(key, run.newValue()) : () -> read(key);
        int way = random.nextInt(3);
        steps.note("puts " + key + " in way " + way);
        if (way == 0 && transaction != null) {
            at.cache("prices").put(key, source.get());
        } else if (way == 1 && transaction == null && !at.route().isJCache()) {
            at.shop()
                    .refreshLater(key, () -> CompletableFuture.completedFuture(source.get()))
                    .join();
        } else {
            at.shop().refresh(key, source);
        }
    }

    private void evict(String key) {
        Long cents = random.nextInt(3) == 0 ? null : run.newValue();
        Runnable work = claim(key) ? () -> write(key, cents) : () -> {};
        int way = random.nextInt(8);
        steps.note("evicts " + key + " in way " + way);
        switch (way) {
            case 0 -> at.shop().changeAll(work);
            case 1, 2 -> {
                work.run();
                at.cache("prices").evict(key);
            }
            default -> at.shop().change(key, work);
        }
    }

    // The cache of only copies

    private void useKept(String key) {
        Cache kept = at.cache("kept");
        long value = run.newValue();
        Runnable work = () -> steps.hold("is in its method");
        switch (random.nextInt(8)) {
            case 0, 1 -> change(key, value, () -> at.shop().keep(key, value, work));
            case 2 -> change(key, value, () -> kept.put(key, value));
            case 3 -> change(key, null, () -> at.shop().forget(key, work));
            case 4 -> change(key, null, () -> kept.evict(key));
            case 5 -> putIfAbsent(key, value);
            default ->
                at.shop().kept(key, () -> {
                    run.kept().loaded(key, value, Math.min(sourceBegan, steps.note("loads " + key + " = " + value)));
                    work.run();
                    return value;
                });
        }
    }

    private void change(String key, Long value, Runnable call) {
        Change change = new Change(key, value, steps.note("keeps " + key + " = " + value), 0, true);
        if (transaction != null) {
            call.run();
            transaction.changes.add(change);
            return;
        }
        boolean hasFailed = true;
        try {
            call.run();
            hasFailed = false;
        } finally {
            run.kept().add(change.endedAt(steps.note("has ended its change"), hasFailed));
        }
    }

    private void putIfAbsent(String key, long value) {
        // After its transaction's own eviction, the put waits for the commit, unless a decorator holds that eviction.
        boolean isImmediate = transaction == null
                || transaction.changes.stream().noneMatch(own -> own.key().equals(key));
        int began = steps.note("keeps " + key + " = " + value + " if absent");
        Change change = new Change(key, value, began, 0, isImmediate);
        try {
            if (at.cache("kept").putIfAbsent(key, value) == null) {
                run.kept().add(change.endedAt(steps.note("was the first"), false));
                if (transaction != null) {
                    // The commit writes it again if the transaction has changed the key before.
                    transaction.changes.add(new Change(key, value, change.began(), 0, false));
                }
            }
        } catch (SinkronException failed) {
            run.kept().add(change.endedAt(steps.note("may have stored it"), true));
            throw failed;
        }
    }
}
