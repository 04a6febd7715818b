package recipes;

import io.sinkron.spring.WithLock;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Blocking work in a reactive application. */
public class Ledger {
    private final JdbcTemplate database;

    public Ledger(JdbcTemplate database) {
        this.database = database;
    }

    @WithLock(value = "'account/' + #account", maxWait = "60s")
    @Transactional
    public void add(String account, long cents) {
        long balance = database.queryForObject("SELECT cents FROM account WHERE id = ?", Long.class, account);
        database.update("UPDATE account SET cents = ? WHERE id = ?", balance + cents, account);
    }

    public record Teller(Ledger ledger) {
        public Mono<Void> deposit(String account, long cents) {
            // ledger.add has @WithLock and @Transactional.
            return Mono.fromRunnable(() -> ledger.add(account, cents)).subscribeOn(Schedulers.boundedElastic()).then();
        }
    }
}
