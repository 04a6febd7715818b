package recipes

import io.sinkron.spring.WithLock
import java.util.concurrent.CopyOnWriteArrayList
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.asFlow
import kotlinx.coroutines.flow.onEach

/** Work on each element of a locked flow. */
open class Invoices {
    open val paid: MutableList<Int> = CopyOnWriteArrayList()

    @WithLock("invoices")
    open fun payAll(): Flow<Int> = unpaid().onEach { invoice -> pay(invoice) }

    private fun unpaid() = (1..20).filter { it !in paid }.asFlow()

    private suspend fun pay(invoice: Int) {
        delay(5)
        paid += invoice
    }
}
