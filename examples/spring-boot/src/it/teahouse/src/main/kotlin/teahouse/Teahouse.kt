package teahouse

import io.sinkron.Sinkron
import io.sinkron.spring.CurrentLock
import io.sinkron.spring.QueueListener
import io.sinkron.spring.QueueSender
import io.sinkron.spring.WithLock
import java.util.concurrent.BlockingQueue
import java.util.concurrent.LinkedBlockingQueue
import java.util.concurrent.TimeUnit
import java.util.concurrent.atomic.AtomicInteger
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.yield
import org.springframework.boot.ApplicationRunner
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.boot.runApplication
import org.springframework.cache.annotation.Cacheable
import org.springframework.cache.annotation.EnableCaching
import org.springframework.context.annotation.Bean
import org.springframework.context.annotation.Import

data class Blend(val name: String, val grams: Int = 50, val note: String? = null)

open class Shelf {
    open val loads = AtomicInteger()
    open val delivered: BlockingQueue<Blend> = LinkedBlockingQueue()

    @Cacheable("shelves")
    open fun row(name: String): List<Blend> = listOf(Blend(name), Blend(name, 250, "tin")).also { loads.incrementAndGet() }

    @Cacheable("blends")
    open suspend fun blend(name: String): Blend {
        yield()
        loads.incrementAndGet()
        return Blend(name)
    }

    @WithLock("'blend/' + #blend.name")
    open fun weigh(blend: Blend): String = CurrentLock.get().name()

    @QueueListener("deliveries")
    open fun unpack(blend: Blend) {
        delivered.add(blend)
    }
}

/** Checks all three services at each start, and prints one line about it. DevTools starts it again in the same JVM. */
@EnableAutoConfiguration
@EnableCaching
@Import(Shelf::class, Cellar::class)
open class Teahouse {
    @Bean
    open fun checks(shelf: Shelf, cellar: Cellar, node: Sinkron, sender: QueueSender) = ApplicationRunner {
        val start = Integer.getInteger("teahouse.starts", 0) + 1
        System.setProperty("teahouse.starts", start.toString())
        val result = runCatching {
            checkCaches(shelf, "green-$start")
            // An entry of an earlier start must come back as the present class, which equals compares.
            check(shelf.row("green-1")[0] == Blend("green-1"))
            check(shelf.weigh(Blend("white")) == "blend/white")
            sender.send("deliveries", Blend("black-$start", 1_000))
            check(shelf.delivered.poll(60, TimeUnit.SECONDS) == Blend("black-$start", 1_000))
            checkCopies(cellar)
            checkCancellations(node)
        }
        result.exceptionOrNull()?.printStackTrace()
        val loops = Thread.getAllStackTraces().keys.count { it.name == "sinkron-n1" }
        println("START $start: ${result.isSuccess}, $loops loop, ${Blend::class.java.classLoader.javaClass.simpleName}")
    }

    private fun checkCaches(shelf: Shelf, name: String) {
        check(shelf.row(name) == listOf(Blend(name), Blend(name, 250, "tin")))
        check(shelf.row(name) == listOf(Blend(name), Blend(name, 250, "tin")))
        repeat(2) { check(runBlocking { shelf.blend(name) } == Blend(name)) }
        check(shelf.loads.get() == 2) { "${shelf.loads} loads for two keys" }
    }
}

fun main(arguments: Array<String>) {
    runApplication<Teahouse>(*arguments)
}
