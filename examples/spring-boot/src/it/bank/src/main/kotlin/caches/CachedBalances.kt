package caches

import io.r2dbc.spi.ConnectionFactories
import io.sinkron.spring.SinkronAutoConfiguration
import kotlinx.coroutines.*
import kotlinx.coroutines.reactor.*
import org.springframework.beans.factory.getBean
import org.springframework.boot.autoconfigure.ImportAutoConfiguration
import org.springframework.cache.CacheManager
import org.springframework.cache.annotation.CacheConfig
import org.springframework.cache.annotation.CacheEvict
import org.springframework.cache.annotation.CachePut
import org.springframework.cache.annotation.Cacheable
import org.springframework.cache.annotation.EnableCaching
import org.springframework.context.annotation.AnnotationConfigApplicationContext
import org.springframework.context.annotation.Bean
import org.springframework.r2dbc.connection.R2dbcTransactionManager
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.transaction.annotation.EnableTransactionManagement
import org.springframework.transaction.annotation.Isolation
import org.springframework.transaction.annotation.Transactional

private typealias Work = suspend () -> Unit

private val r2dbc = DatabaseClient.create(ConnectionFactories.get(System.getProperty("r2dbc.url")))

private fun select() = r2dbc.sql("SELECT cents FROM account").map { row -> row.get(0) as Long }.one()

private fun update(cents: Long) = r2dbc.sql("UPDATE account SET cents = $cents").then().thenReturn(cents)

@EnableCaching(proxyTargetClass = true)
@EnableTransactionManagement(proxyTargetClass = true)
class Beans {
    @Bean fun transactions() = R2dbcTransactionManager(r2dbc.connectionFactory)
    @Bean fun balances() = Balances()
}

@ImportAutoConfiguration(SinkronAutoConfiguration::class)
class Starter

@CacheConfig(cacheNames = ["balances"])
open class Balances {
    @Cacheable(key = "'ann'") open fun readMono() = select()
    @CachePut(key = "'ann'") open fun putMono(cents: Long) = update(cents)
    @CacheEvict(key = "'ann'") open fun evictMono(cents: Long) = update(cents)
    @Cacheable(key = "'ann'") open suspend fun read(): Long = select().awaitSingle()
    @CachePut(key = "'ann'") open suspend fun put(cents: Long): Long = update(cents).awaitSingle()
    @CacheEvict(key = "'ann'") open suspend fun evict(cents: Long): Long = update(cents).awaitSingle()

    @Transactional open suspend fun writing(work: Work) = work()
    @Transactional(readOnly = true, isolation = Isolation.REPEATABLE_READ) open suspend fun inSnapshot(work: Work) = work()
}

private class Calls(val read: suspend () -> Long, val put: suspend (Long) -> Long, val evict: suspend (Long) -> Long)

/** Runs some work as another caller, who is in no transaction. */
private suspend fun <T> elsewhere(work: suspend () -> T) = CoroutineScope(Dispatchers.IO).async { work() }.await()

/** Uses a cache in R2DBC's transactions, with Reactor and with coroutines. R2dbcCachesIT checks what this prints. */
fun main(): Unit = AnnotationConfigApplicationContext(Beans::class.java, Starter::class.java).use { app ->
    val bean = app.getBean<Balances>()
    val cache = app.getBean<CacheManager>().getCache("balances")!!
    val styles = mapOf(
        "Mono" to Calls({ bean.readMono().awaitSingle() }, { bean.putMono(it).awaitSingle() }, { bean.evictMono(it).awaitSingle() }),
        "suspend" to Calls({ bean.read() }, { bean.put(it) }, { bean.evict(it) }),
    )
    runBlocking {
        r2dbc.sql("CREATE TABLE account AS SELECT 100::bigint AS cents").then().awaitSingleOrNull()
        for ((style, calls) in styles) {
            suspend fun show(name: String, scenario: suspend MutableList<Long>.() -> Unit) {
                calls.evict(100)
                val seen = mutableListOf<Long>().apply { scenario() }
                println("RESULT $style, $name: $seen, then ${elsewhere { cache.get("ann")?.get() }} in the cache")
            }

            // Each list has what the transaction reads, what another caller reads, and what the transaction reads again.
            suspend fun MutableList<Long>.readAround() = addAll(listOf(calls.read(), elsewhere(calls.read), calls.read()))

            show("committed put") { bean.writing { calls.put(200); readAround() } }
            show("rolled-back put") { runCatching { bean.writing { calls.put(200); readAround(); error("undo") } } }
            show("committed eviction") { bean.writing { calls.evict(200); readAround() } }
            show("rolled-back load") {
                runCatching { bean.writing { update(200).awaitSingle(); add(calls.read()); add(elsewhere(calls.read)); error("undo") } }
            }
            show("read-only load") { bean.inSnapshot { add(calls.read()) } }
            show("old snapshot") {
                bean.inSnapshot { select().awaitSingle(); elsewhere { calls.evict(200) }; add(calls.read()) }
            }
        }
    }
}
