package bank;

import io.sinkron.SinkronException;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import reactor.core.publisher.Mono;

@RestController
class AccountRoutes {
    private final Accounts accounts;

    AccountRoutes(Accounts accounts) {
        this.accounts = accounts;
    }

    @PostMapping("/accounts/{account}/deposit/{cents}")
    Mono<String> deposit(@PathVariable String account, @PathVariable long cents) {
        return accounts.deposit(account, cents).map(String::valueOf);
    }

    @PostMapping("/statements")
    Mono<Void> statements() {
        return accounts.writeStatements();
    }

    @RestControllerAdvice
    static class Failures {
        @ExceptionHandler
        @ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
        String failed(SinkronException failure) {
            return failure.getClass().getSimpleName();
        }
    }
}
