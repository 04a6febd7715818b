package teahouse

import io.sinkron.Sinkron
import io.sinkron.lock.LockRequest
import java.time.Duration
import kotlinx.coroutines.future.await
import kotlinx.coroutines.future.future
import kotlinx.coroutines.supervisorScope

// The recipe of docs/frameworks.md.
suspend fun <T : Any> withAccount(node: Sinkron, account: Int, work: suspend (token: Long) -> T): T = supervisorScope {
    val request = LockRequest.exclusive("account/$account").maxWait(Duration.ofSeconds(5))
    node.locks().withLockAsync(request) { lock -> future { work(lock.fencingToken()) } }.await()
}
