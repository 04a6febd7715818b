package recipes

import io.r2dbc.spi.ConnectionFactories
import io.sinkron.Sinkron
import io.sinkron.lock.LockTimeoutException
import io.sinkron.spring.*
import java.util.concurrent.CountDownLatch
import kotlinx.coroutines.*
import kotlinx.coroutines.flow.*
import kotlinx.coroutines.reactor.*
import org.springframework.beans.factory.getBean
import org.springframework.boot.autoconfigure.ImportAutoConfiguration
import org.springframework.cache.annotation.Cacheable
import org.springframework.cache.annotation.EnableCaching
import org.springframework.context.ApplicationContext
import org.springframework.context.annotation.AnnotationConfigApplicationContext
import org.springframework.context.annotation.Bean
import org.springframework.context.annotation.Primary
import org.springframework.jdbc.core.JdbcTemplate
import org.springframework.jdbc.datasource.DataSourceTransactionManager
import org.springframework.jdbc.datasource.DriverManagerDataSource
import org.springframework.r2dbc.connection.R2dbcTransactionManager
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.scheduling.annotation.Scheduled
import org.springframework.transaction.annotation.EnableTransactionManagement
import org.springframework.transaction.annotation.Propagation
import org.springframework.transaction.annotation.Transactional
import org.springframework.transaction.reactive.TransactionalOperator
import org.springframework.transaction.reactive.executeAndAwait
import org.springframework.transaction.support.DefaultTransactionDefinition
import reactor.core.publisher.Flux
import reactor.core.publisher.Mono

private typealias Work = suspend () -> Unit

private val jdbc = JdbcTemplate(DriverManagerDataSource(System.getProperty("jdbc.url")))
private val r2dbc = DatabaseClient.create(ConnectionFactories.get(System.getProperty("r2dbc.url")))

@EnableCaching
@EnableTransactionManagement(proxyTargetClass = true)
class Beans {
    @Bean @Primary fun blocking() = DataSourceTransactionManager(jdbc.dataSource!!)
    @Bean fun reactive() = R2dbcTransactionManager(r2dbc.connectionFactory)
    @Bean fun ledger() = Ledger(jdbc)
    @Bean fun invoices() = Invoices()
    @Bean fun advised() = Advised()

    @Bean
    fun batches(bean: Advised) = Batches { account, cents ->
        mono {
            bean.inTransaction {
                bean.locked("account/$account") {
                    val old = r2dbc.sql("SELECT cents FROM account").map { row -> row.get(0) as Long }.one().awaitSingle()
                    r2dbc.sql("UPDATE account SET cents = ${old + cents}").then().awaitSingleOrNull()
                }
                delay(20)
            }
        }.then()
    }
}

@ImportAutoConfiguration(SinkronAutoConfiguration::class)
class Starter

open class Advised {
    open var jobsWork: Work = {}

    @WithLock("#p0", maxWait = "60s") open suspend fun locked(name: String, work: Work) = work()
    @WithLock("#p0", maxWait = "0") open suspend fun ifFree(name: String) = yield()
    @WithLock("a") @Transactional("reactive") open suspend fun inBoth(work: Work) = work()
    @WithLock("a") @Transactional("reactive") open fun monoInBoth(work: Mono<Void>) = work
    @WithLock("a") open fun <T> lockedFlow(values: Flow<T>) = values
    @WithLock("a") @Transactional("reactive") open fun <T> flowInBoth(values: Flow<T>) = values
    @Transactional("reactive") open suspend fun inTransaction(work: Work) = work()
    @Transactional("reactive") open fun <T> flowInTransaction(values: Flow<T>) = values
    @Transactional("reactive", propagation = Propagation.REQUIRES_NEW) open fun monoInNewTransaction(work: Mono<Void>) = work
    @Transactional("reactive", propagation = Propagation.REQUIRES_NEW) open suspend fun inNewTransaction(work: Work) = work()
    @Transactional("reactive", propagation = Propagation.SUPPORTS) open fun monoSupporting(work: Mono<Void>) = work
    @Transactional("reactive", propagation = Propagation.NOT_SUPPORTED) open suspend fun outsideTransaction(work: Work) = work()
    @WithLock("a") open fun lockedMono(work: Mono<Void>) = work
    @Transactional open fun inJdbcTransaction(work: Runnable) = work.run()
    @RunOnce("a") @Scheduled(fixedRate = 1) open suspend fun job() = jobsWork()
    @Cacheable("prices", key = "'plain'") open suspend fun price(stored: String) = stored
    @Cacheable("prices", key = "'sync'", sync = true) open suspend fun priceOnce(stored: String) = stored
}

/** Cancels and retries the recipes of this package and other locked functions. CoroutinesIT checks what they print. */
private class Scenarios(private val app: ApplicationContext) {
    private val bean = app.getBean<Advised>()
    private val locks = app.getBean<Sinkron>().locks().administration()

    fun run() {
        mapOf<String, suspend (Work) -> Unit>(
            "function" to { bean.locked("a", it) },
            "unconfined" to { withContext(Dispatchers.Unconfined) { bean.locked("a", it) } },
            "child" to { bean.locked("a") { coroutineScope { launch { it() } } } },
            "transactional" to { bean.inBoth(it) },
            "inner transaction" to { bean.locked("a") { bean.inTransaction(it) } },
            "outer transaction" to { bean.inTransaction { bean.locked("a", it) } },
            "inner lock" to { bean.locked("a") { bean.locked("b", it) } },
            "flow" to { bean.lockedFlow(it.asFlow()).collect() },
            "transactional flow" to { bean.flowInBoth(it.asFlow()).collect() },
            "inner flow" to { bean.locked("a") { bean.flowInTransaction(it.asFlow()).collect() } },
            "job" to { bean.jobsWork = it; bean.job() },
        ).forEach { (name, call) -> show("cancelled $name") { duringCleanUp(call) { state() } } }

        show("forced release") { duringCleanUp({ bean.locked("a", it) }) { locks.forceRelease("a"); state() } }
        show("late cancel") { lateCancel() }
        show("cancel before a statement") { cancelBeforeStatement(bean::monoInBoth) }
        show("the same with REQUIRES_NEW") { cancelBeforeStatement { bean.lockedMono(bean.monoInNewTransaction(it)) } }
        show("the same with SUPPORTS") { cancelBeforeStatement { bean.monoInBoth(bean.monoSupporting(Mono.empty()).then(it)) } }
        show("shielded from a cancel") {
            val (began, mayEnd) = List(2) { Job() }
            val elsewhere = mono { began.complete(); mayEnd.join() }
            val call = bean.monoInBoth(elsewhere.then(r2dbc.sql("UPDATE account SET cents = 0").then())).cache().subscribe()
            began.join()
            call.dispose()
            mayEnd.complete()
            bean.locked("a") {}
            balance()
        }
        show("cancel in a new transaction") { cancelInNewTransaction(bean::monoInBoth) }
        show("the same in a coroutine") { cancelInNewTransaction { work -> mono { bean.inBoth { work.awaitSingleOrNull() } }.then() } }
        show("cancel of a joined call") { cancelOfJoinedCall() }
        show("distinct sets of context keys") {
            val keys = mutableSetOf<Set<Any>>()
            repeat(2) {
                bean.inTransaction {
                    keys.add(currentCoroutineContext()[ReactorContext]!!.context.stream().toList().map { it.key }.toSet())
                }
            }
            keys.size
        }
        show("cancelled wait") { cancelledWait() }
        show("detached coroutine") { detachedCoroutine() }
        show("completed calls") { List(30) { state() }.toSet() }
        show("JDBC in a coroutine") {
            twoDeposits { cents ->
                bean.locked("account/ann") {
                    withContext(Dispatchers.IO) { bean.inJdbcTransaction { Ledger(jdbc).add("ann", cents) } }
                }
            }
        }
        show("JDBC in a Mono") { twoDeposits { Ledger.Teller(app.getBean<Ledger>()).deposit("ann", it).awaitSingleOrNull() } }
        show("batch") {
            app.getBean<Batches>().bookAll("ann", Flux.just(1L, 2L, 3L, 4L)).awaitSingleOrNull()
            balance()
        }
        show("payments") {
            List(2) { launch { app.getBean<Invoices>().payAll().collect() } }.joinAll()
            app.getBean<Invoices>().paid.size
        }
        show("retried flow") { retriedFlow() }
        show("failing flows") {
            val rows = flow { emit("a"); emit("b"); error("bad row") }
            val flows = listOf(bean.flowInTransaction(rows), bean.lockedFlow(rows), bean.flowInBoth(rows))
            List(30) { flows[it % 3].catch { failure -> emit("${failure.message}") }.toList() }.toSet()
        }
        show("rolled-back loads") {
            runCatching { bean.inTransaction { error(bean.price("new") + bean.priceOnce("new")) } }
            listOf(bean.price("old"), bean.priceOnce("old"))
        }

        // These come last, because Spring leaks the inner connections.
        val manager = app.getBean<R2dbcTransactionManager>()
        val requiresNew = TransactionalOperator.create(manager, DefaultTransactionDefinition(Propagation.REQUIRES_NEW.value()))
        mapOf<String, suspend (Work) -> Unit>(
            "function" to { bean.inBoth(it) },
            "flow" to { bean.flowInBoth(it.asFlow()).collect() },
            "operator" to { work -> TransactionalOperator.create(manager).executeAndAwait { bean.locked("a", work) } },
        ).forEach { (name, outer) ->
            show("inner timeouts of the $name") {
                listOf(
                    innerTimeout(outer) { bean.inNewTransaction(it) },
                    innerTimeout(outer) { work -> requiresNew.executeAndAwait { work() } },
                )
            }
        }
    }

    /** Adds a cent, and gives up on a blocked inner transaction. Returns what the next holder of the lock reads. */
    private suspend fun innerTimeout(outer: suspend (Work) -> Unit, inner: suspend (Work) -> Unit): Long? {
        var seen: Long? = null
        until { connections("wait_event_type = 'Lock'") == 0 }
        jdbc.dataSource!!.connection.use { other ->
            other.createStatement().execute("SELECT pg_advisory_lock(2)")
            coroutineScope {
                val next = launch(start = CoroutineStart.LAZY) { bean.locked("a") { seen = balance() } }
                outer {
                    next.start()
                    r2dbc.sql("UPDATE account SET cents = cents + 1").then().awaitSingleOrNull()
                    coroutineScope {
                        val call = launch { inner { r2dbc.sql("SELECT pg_advisory_xact_lock(2)").then().awaitSingleOrNull() } }
                        until { connections("wait_event_type = 'Lock'") == 1 }
                        call.cancel()
                    }
                }
            }
        }
        return seen
    }

    private fun show(name: String, scenario: suspend CoroutineScope.() -> Any?) = runBlocking(Dispatchers.Default) {
        jdbc.update("UPDATE account SET cents = 100")
        println("RESULT $name: ${withTimeout(60_000, scenario)}")
        // No scenario may leave its lock behind.
        bean.locked("a") {}
    }

    private suspend fun state() = try {
        bean.ifFree("a")
        "free"
    } catch (busy: LockTimeoutException) {
        "held"
    }

    private fun balance() = jdbc.queryForObject("SELECT cents FROM account", Long::class.java)

    private fun connections(condition: String) =
        jdbc.queryForList("SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND $condition").size

    private suspend fun until(condition: () -> Boolean) {
        while (!condition()) delay(5)
    }

    /** Cancels a call, and looks at its lock after any rollback, while its finally block hangs. */
    private suspend fun CoroutineScope.duringCleanUp(call: suspend (Work) -> Unit, look: suspend () -> String): String {
        val (began, cleansUp, mayEnd) = List(3) { Job() }
        val caller = launch {
            call {
                try {
                    began.complete()
                    awaitCancellation()
                } finally {
                    cleansUp.complete()
                    withContext(NonCancellable) { mayEnd.join() }
                }
            }
        }
        began.join()
        caller.cancelAndJoin()
        cleansUp.join()
        until { connections("state = 'idle in transaction'") == 0 }
        return look().also { mayEnd.complete() }
    }

    /** A flow blocks before it first suspends, so its cancel arrives after the locked function has ended. */
    private suspend fun CoroutineScope.lateCancel(): String {
        fun blocking(work: Work) = flow<Unit> {
            coroutineScope {
                launch(Dispatchers.Default) { work() }
                Thread.sleep(500)
            }
        }
        return duringCleanUp({ bean.locked("a") { bean.flowInTransaction(blocking(it)).collect() } }) { state() }
    }

    /** Another thread cancels while the connection's event loop is preparing the next statement. */
    private suspend fun cancelBeforeStatement(method: (Mono<Void>) -> Mono<Void>): Long? {
        val (prepares, isCancelled) = List(2) { CountDownLatch(1) }
        val update = r2dbc.sql("UPDATE account SET cents = $1").bind(0, 0L).filter { statement, next ->
            prepares.countDown()
            isCancelled.await()
            // A statement that has passed the driver's last check for a cancel is sent in any case.
            Flux.from(next.execute(statement)).flatMap { it.rowsUpdated }.subscribe()
            Mono.never<io.r2dbc.spi.Result>()
        }
        val call = method(r2dbc.sql("SELECT pg_sleep(0.1)").then().then(update.then())).subscribe()
        prepares.await()
        call.dispose()
        isCancelled.countDown()
        bean.locked("a") {}
        until { connections("application_name = 'r2dbc-postgresql'") == 0 }
        return balance()
    }

    /** The outer transaction must roll back and free its lock although the inner one's statement is still waiting. */
    private suspend fun cancelInNewTransaction(method: (Mono<Void>) -> Mono<Void>): Long? {
        jdbc.dataSource!!.connection.use { other ->
            other.createStatement().execute("SELECT pg_advisory_lock(1)")
            val inner = bean.monoInNewTransaction(r2dbc.sql("SELECT pg_advisory_xact_lock(1)").then())
            val call = method(r2dbc.sql("UPDATE account SET cents = 0").then().then(inner)).subscribe()
            until { connections("wait_event_type = 'Lock'") == 1 }
            call.dispose()
            bean.locked("a") {}
        }
        return balance()
    }

    /** Spring still commits the outer transaction, which was suspended at the cancel, so that must keep its lock. */
    private suspend fun CoroutineScope.cancelOfJoinedCall(): String {
        val beforeCommit = async(start = CoroutineStart.LAZY) { state() }
        bean.inTransaction {
            bean.locked("a") {}
            coroutineScope {
                val began = Job()
                val call = launch { bean.inTransaction { bean.outsideTransaction { began.complete(); awaitCancellation() } } }
                began.join()
                call.cancel()
            }
            delay(500)
            beforeCommit.join()
        }
        return beforeCommit.await()
    }

    private suspend fun CoroutineScope.cancelledWait(): String {
        var outcome = "never ran"
        bean.locked("a") {
            val waiter = launch { bean.locked("a") { outcome = "ran" } }
            until { locks.status("a").waiters().isNotEmpty() }
            waiter.cancelAndJoin()
            until { locks.status("a").waiters().isEmpty() }
        }
        bean.locked("a") {}
        return outcome
    }

    private suspend fun CoroutineScope.detachedCoroutine(): String {
        val detached = CompletableDeferred<Job>()
        val caller = launch {
            bean.locked("a") {
                CoroutineScope(currentCoroutineContext().minusKey(Job)).launch {
                    detached.complete(coroutineContext.job)
                    awaitCancellation()
                }
                awaitCancellation()
            }
        }
        val job = detached.await()
        caller.cancelAndJoin()
        bean.locked("a") {}
        return if (job.isActive) "outlives the lock" else "ended"
    }

    /** The first caller gives up after its read, while its update waits for the row. */
    private suspend fun CoroutineScope.twoDeposits(deposit: suspend (Long) -> Unit): Long? {
        fun blocked() = connections("wait_event_type = 'Lock'")
        val second = jdbc.dataSource!!.connection.use { other ->
            other.autoCommit = false
            other.createStatement().execute("SELECT * FROM account FOR UPDATE")
            val first = launch { deposit(20) }
            until { blocked() == 1 }
            first.cancelAndJoin()
            launch { deposit(10) }.also { until { blocked() + locks.status("account/ann").waiters().size == 2 } }
        }
        second.join()
        return balance()
    }

    /** The second attempt loses the lock before its commit. */
    private suspend fun retriedFlow(): String {
        var attempts = 0
        val change = flow<Unit> {
            check(++attempts > 1) { "conflict" }
            r2dbc.sql("UPDATE account SET cents = 0").then().awaitSingleOrNull()
            val lock = ReactiveCurrentLock.get().awaitSingle()
            withContext(Dispatchers.IO) { locks.forceRelease("a") }
            until { !lock.isValid }
        }
        val failure = runCatching { bean.locked("a") { bean.flowInTransaction(change).retry(1).collect() } }
        return "${failure.exceptionOrNull()?.javaClass?.simpleName}, ${balance()}"
    }
}

fun main() {
    jdbc.execute("CREATE TABLE account AS SELECT 'ann' AS id, 100::bigint AS cents")
    AnnotationConfigApplicationContext(Beans::class.java, Starter::class.java).use { Scenarios(it).run() }
}
