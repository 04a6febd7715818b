package teahouse

import io.sinkron.Sinkron
import io.sinkron.lock.LockRequest
import java.time.Duration
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.future.await
import kotlinx.coroutines.withContext

// The recipe of docs/recipes.md.
suspend fun withAccount(node: Sinkron, account: Int, work: suspend (token: Long) -> Unit) {
    val request = LockRequest.exclusive("account/$account").maxWait(Duration.ofSeconds(5))
    val lock = node.locks().lockAsync(request).await()
    try {
        work(lock.fencingToken())
    } finally {
        withContext(NonCancellable) { lock.closeAsync().await() }
    }
}
