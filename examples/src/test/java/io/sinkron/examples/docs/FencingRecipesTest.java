package io.sinkron.examples.docs;

import static io.sinkron.examples.docs.Pause.inThread;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.sync.RedisCommands;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.transport.inmemory.TestCluster;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongUnaryOperator;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the manual's fencing against a holder that has lost its lock, with a real PostgreSQL, Redis and file. */
@Tag("slow")
@Timeout(120)
class FencingRecipesTest {
    private static final String PAGE = "docs/fencing.md";
    private static final String LOCK = "account/7";
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final TestCluster cluster = TestCluster.start(1);
    private final Sinkron later = cluster.node("n1");
    private final Sinkron former = cluster.addClient("former");

    @AfterEach
    void stop() {
        cluster.heal();
        cluster.close();
    }

    /** The tokens of a holder that has paused, and of its successor. */
    private record Tokens(long former, long later) {}

    /** Pauses the former holder's node until its lock has expired, and returns the next token. */
    private long pauseTheHolder() {
        cluster.pause("former");
        try (LockHandle next = later.locks().lock(LOCK, PATIENCE)) {
            return next.fencingToken();
        }
    }

    private Tokens tokens() {
        return new Tokens(former.locks().lock(LOCK, PATIENCE).fencingToken(), pauseTheHolder());
    }

    // SQL

    private static Postgres accounts() {
        Postgres database = Postgres.database();
        database.execute(Manual.block(PAGE, "CREATE TABLE account"));
        database.execute("INSERT INTO account (id, balance) VALUES (7, 100)");
        return database;
    }

    private static HikariDataSource pool(Postgres database, boolean isAutoCommit) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(database.url());
        pool.setAutoCommit(isAutoCommit);
        pool.setMaximumPoolSize(2);
        return pool;
    }

    private static Class<?> sqlRecipe() {
        return Manual.load(Manual.block(PAGE, "static void update("));
    }

    private static Future<?> update(Class<?> recipe, Sinkron node, DataSource pool, LongUnaryOperator change) {
        return inThread(() -> Manual.call(recipe, "update", node, pool, 7L, change));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void sqlRejectsAWriteBetweenTheNextHoldersReadAndWrite(boolean isAutoCommit) throws Exception {
        Postgres database = accounts();
        Class<?> recipe = sqlRecipe();
        try (HikariDataSource pool = pool(database, isAutoCommit)) {
            Pause first = new Pause();
            Future<?> late = update(recipe, former, pool, balance -> first.then(balance + 10));
            first.awaitReached();
            pauseTheHolder();
            Pause second = new Pause();
            Future<?> valid = update(recipe, later, pool, balance -> second.then(balance + 20));
            second.awaitReached();
            cluster.heal();

            first.end();
            assertInstanceOf(
                    IllegalStateException.class,
                    assertThrows(ExecutionException.class, late::get).getCause());
            second.end();
            valid.get();
        }
        assertEquals(120, database.number("SELECT balance FROM account"));
    }

    @Test
    void sqlServesSharedHoldersInAnyOrder() throws Exception {
        LockRequest shared = LockRequest.shared(LOCK).maxWait(PATIENCE);
        try (Connection connection = accounts().connect();
                PreparedStatement query = connection.prepareStatement(Manual.block(PAGE, "SELECT balance"));
                LockHandle first = former.locks().lock(shared);
                LockHandle second = later.locks().lock(shared)) {
            // The exclusive holders' statement would tell the first reader that its lock is lost.
            Class<?> recipe = sqlRecipe();
            String storing = "UPDATE account SET lock_token = ? WHERE lock_token <= ? RETURNING balance";
            Manual.call(recipe, "fenced", connection, storing, twice(second));
            assertThrows(
                    IllegalStateException.class,
                    () -> Manual.call(recipe, "fenced", connection, storing, twice(first)));

            for (LockHandle reader : List.of(second, first)) {
                query.setLong(1, 7);
                ResultSet row = query.executeQuery();
                assertTrue(row.next() && reader.isValid());
                assertEquals(100, row.getLong(1));
            }
        }
    }

    private static long[] twice(LockHandle lock) {
        return new long[] {lock.fencingToken(), lock.fencingToken()};
    }

    @Test
    void sqlEndsTheTransactionOfAPausedHolder() throws Exception {
        Postgres database = accounts();
        Class<?> recipe = sqlRecipe();
        String onlyHere = "CURRENT_USER IN DATABASE "
                + database.column("SELECT current_database()").get(0);
        database.execute(
                Manual.block(PAGE, "ALTER ROLE").replace("shop", onlyHere).replace("30s", "2s"));
        long token = tokens().former();
        try (Connection paused = database.connect();
                HikariDataSource pool = pool(database, true)) {
            paused.setAutoCommit(false);
            paused.createStatement().execute("UPDATE account SET balance = 110, lock_token = " + token);

            update(recipe, later, pool, balance -> balance + 20).get(30, TimeUnit.SECONDS);
            assertThrows(SQLException.class, paused::commit);
        }
        assertEquals(120, database.number("SELECT balance FROM account"));
    }

    // Redis

    @Test
    void redisRejectsAWriteBetweenTheNextHoldersReadAndWrite() throws Exception {
        String read = Manual.block(PAGE, "-- Reads");
        String write = Manual.block(PAGE, "-- Writes");
        try (LocalRedis server = LocalRedis.start();
                RedisClient client = RedisClient.create(server.uri())) {
            RedisCommands<String, String> redis = client.connect().sync();
            Tokens tokens = tokens();
            assertNull(eval(redis, read, tokens.former()));
            eval(redis, write, tokens.former(), "100");

            assertEquals("100", eval(redis, read, tokens.later()));
            assertLockLost(() -> eval(redis, write, tokens.former(), "110"));
            assertLockLost(() -> eval(redis, read, tokens.former()));
            eval(redis, write, tokens.later(), "120");
            assertLockLost(() -> eval(redis, write, tokens.former(), "110"));
            assertEquals("120", eval(redis, read, tokens.later()));
        }
    }

    private static String eval(RedisCommands<String, String> redis, String script, long token, String... value) {
        String[] keys = {"{account/7}:data", "{account/7}:token"};
        return value.length == 0
                ? redis.eval(script, ScriptOutputType.VALUE, keys, Long.toString(token))
                : redis.eval(script, ScriptOutputType.STATUS, keys, Long.toString(token), value[0]);
    }

    private static void assertLockLost(Executable call) {
        String message =
                assertThrows(RedisCommandExecutionException.class, call).getMessage();
        assertTrue(message.startsWith("LOCKLOST"), message);
    }

    // FencingGuard

    private static Object startServer(Path directory) throws Exception {
        return Manual.load(Manual.block(PAGE, "class FencedFile"))
                .getConstructor(Path.class)
                .newInstance(directory.resolve("data"));
    }

    @Test
    void aSlowWriteDoesNotOverwriteTheNextHoldersFile(@TempDir Path directory) throws Exception {
        Object server = startServer(directory);
        Tokens tokens = tokens();
        Pause pause = new Pause();
        Future<?> slow = inThread(() -> Manual.call(server, "write", tokens.former(), new SlowText(pause, "former")));
        pause.awaitReached();

        Future<?> next = inThread(() -> Manual.call(server, "write", tokens.later(), "later"));
        assertThrows(TimeoutException.class, () -> next.get(500, TimeUnit.MILLISECONDS));
        pause.end();
        slow.get();
        next.get();
        assertEquals("later", Manual.call(startServer(directory), "read", tokens.later()));
    }

    @Test
    void aRestartedServerStillRejectsTheFormerHolder(@TempDir Path directory) throws Exception {
        Tokens tokens = tokens();
        Object server = startServer(directory);
        Manual.call(server, "write", tokens.former(), "two\nlines");
        assertEquals("two\nlines", Manual.call(server, "read", tokens.later()));

        Object restarted = startServer(directory);
        assertThrows(IllegalStateException.class, () -> Manual.call(restarted, "write", tokens.former(), "late"));
        assertEquals("two\nlines", Manual.call(restarted, "read", tokens.later()));
    }

    /** Pauses a write after the guard has admitted it. */
    private record SlowText(Pause pause, String text) implements CharSequence {
        @Override
        public String toString() {
            return pause.then(text);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public char charAt(int index) {
            return text.charAt(index);
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }
    }
}
