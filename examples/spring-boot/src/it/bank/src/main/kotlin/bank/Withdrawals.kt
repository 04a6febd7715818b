package bank

import io.sinkron.lock.LockMode
import io.sinkron.spring.QueueListener
import io.sinkron.spring.ReactiveCurrentLock
import io.sinkron.spring.RunOnce
import io.sinkron.spring.WithLock
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.reactor.awaitSingle
import org.springframework.messaging.handler.annotation.Header
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.r2dbc.core.await
import org.springframework.r2dbc.core.awaitOne
import org.springframework.r2dbc.core.flow
import org.springframework.scheduling.annotation.Scheduled
import org.springframework.stereotype.Service
import org.springframework.transaction.annotation.Transactional
import org.springframework.web.bind.annotation.PathVariable
import org.springframework.web.bind.annotation.PostMapping
import org.springframework.web.bind.annotation.RestController

@Service
open class Withdrawals(private val database: DatabaseClient) {
    @WithLock("'account/' + #account")
    @Transactional
    open suspend fun withdraw(account: String, cents: Long): Long {
        val balance = balance(account) - cents
        setBalance(account, balance)
        record(account, -cents, ReactiveCurrentLock.get().awaitSingle().fencingToken())
        return balance
    }

    /** Each line names the lock that is held while it is emitted. */
    @WithLock("'account/' + #account", mode = LockMode.SHARED)
    @Transactional(readOnly = true)
    open fun history(account: String): Flow<String> =
        database.sql("SELECT cents FROM entry WHERE account = $1 ORDER BY id")
            .bind(0, account)
            .map { row -> row.get(0) as Long }
            .flow()
            .map { cents -> "$cents under ${ReactiveCurrentLock.get().awaitSingle().name()}" }

    @WithLock("'account/' + #account")
    open suspend fun lockName(account: String): String = ReactiveCurrentLock.get().awaitSingle().name()

    /** Fails, and so is retried, until the account exists. */
    @QueueListener("gifts", retryDelay = "100ms", maxRetryDelay = "100ms")
    @WithLock("'account/' + #account")
    @Transactional
    open suspend fun setGift(account: String, @Header("cents") cents: Long) {
        balance(account)
        setBalance(account, cents)
    }

    @Scheduled(cron = "0 0 3 * * *", zone = "UTC")
    @RunOnce("totals", untilDone = true)
    @Transactional
    open suspend fun writeTotal() {
        database.sql("INSERT INTO total SELECT current_date, sum(cents) FROM account ON CONFLICT DO NOTHING").await()
    }

    private suspend fun balance(account: String): Long =
        database.sql("SELECT cents FROM account WHERE id = $1").bind(0, account).map { row -> row.get(0) as Long }.awaitOne()

    private suspend fun setBalance(account: String, cents: Long) =
        database.sql("UPDATE account SET cents = $2 WHERE id = $1").bind(0, account).bind(1, cents).await()

    private suspend fun record(account: String, cents: Long, token: Long) =
        database.sql("INSERT INTO entry (account, cents, token) VALUES ($1, $2, $3)")
            .bind(0, account)
            .bind(1, cents)
            .bind(2, token)
            .await()
}

@RestController
class WithdrawalRoutes(private val withdrawals: Withdrawals) {
    @PostMapping("/accounts/{account}/withdraw/{cents}")
    suspend fun withdraw(@PathVariable account: String, @PathVariable cents: Long): String =
        withdrawals.withdraw(account, cents).toString()

    @PostMapping("/accounts/{account}/history")
    suspend fun history(@PathVariable account: String): String = withdrawals.history(account).toList().toString()

    @PostMapping("/accounts/{account}/lock")
    suspend fun lockName(@PathVariable account: String): String = withdrawals.lockName(account)

    @PostMapping("/totals")
    suspend fun totals() = withdrawals.writeTotal()
}
