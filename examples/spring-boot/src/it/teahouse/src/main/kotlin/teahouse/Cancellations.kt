package teahouse

import io.sinkron.Sinkron
import java.time.Duration
import java.util.concurrent.atomic.AtomicIntegerArray
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.delay
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeoutOrNull

private const val ACCOUNTS = 20
private val PATIENCE = Duration.ofSeconds(20)

/** Cancels the manual's [withAccount] at each of its stages. No lock may stay held, and none may end too early. */
fun checkCancellations(node: Sinkron) {
    cancelBetweenGrantAndResumption(node)
    cancelWaiterAndHolder(node)
    failTheWork(node)
    cancelByTimeouts(node)
}

private fun Sinkron.isHeld(account: Int) = locks().administration().status("account/$account").holders().isNotEmpty()

/** Throws if the lock stays held. A cancelled call releases it in the background. */
private fun Sinkron.awaitFree(account: Int) = locks().lock("account/$account", PATIENCE).close()

/** The dispatcher has one thread, and that is busy until the coroutine has been cancelled. */
private fun cancelBetweenGrantAndResumption(node: Sinkron) = runBlocking {
    val waiter = launch(start = CoroutineStart.UNDISPATCHED) { withAccount(node, 0) {} }
    val end = System.nanoTime() + PATIENCE.toNanos()
    while (!node.isHeld(0) && !waiter.isCompleted && System.nanoTime() < end) Thread.sleep(5)
    // Gives the grant time to reach the future.
    Thread.sleep(300)
    waiter.cancelAndJoin()
    node.awaitFree(0)
}

private fun cancelWaiterAndHolder(node: Sinkron) = runBlocking(Dispatchers.Default) {
    val first = CompletableDeferred<Long>()
    val holder = launch {
        withAccount(node, 0) { token ->
            try {
                first.complete(token)
                awaitCancellation()
            } finally {
                withContext(NonCancellable) { delay(200) }
                check(node.isHeld(0)) { "the lock ended before the work's cleanup" }
            }
        }
    }
    val earlier = first.await()
    launch(start = CoroutineStart.UNDISPATCHED) { withAccount(node, 0) { error("the lock is held") } }.cancelAndJoin()
    holder.cancelAndJoin()
    withAccount(node, 0) { token -> check(token > earlier) }
}

private fun failTheWork(node: Sinkron) = runBlocking {
    val failure = runCatching { withAccount(node, 0) { throw ArithmeticException() } }.exceptionOrNull()
    check(failure is ArithmeticException && !node.isHeld(0)) { "the work ended with $failure" }
}

private fun cancelByTimeouts(node: Sinkron) = runBlocking(Dispatchers.Default) {
    val working = AtomicIntegerArray(ACCOUNTS)
    (0 until 10 * ACCOUNTS).map { call ->
        val account = call / 10
        delay(2)
        launch {
            withTimeoutOrNull(1L + call % 7) {
                withAccount(node, account) {
                    try {
                        check(working.incrementAndGet(account) == 1) { "two holders of account $account" }
                        delay(3)
                    } finally {
                        working.decrementAndGet(account)
                    }
                }
            }
        }
    }.joinAll()
    repeat(ACCOUNTS, node::awaitFree)
}
