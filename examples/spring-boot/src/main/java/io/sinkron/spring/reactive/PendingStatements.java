package io.sinkron.spring.reactive;

import java.util.Collection;
import org.jspecify.annotations.NullMarked;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Keeps a rollback from overtaking a statement of its own transaction.
 *
 * <p>When a locked, transactional method is cancelled, Spring sends the rollback from the cancelling thread. Meanwhile,
 * the connection's event loop may be sending the method's next statement. If that statement arrives after the rollback,
 * the database auto-commits it, possibly after the lock has been released. A round trip before the rollback prevents
 * this, because the event loop reads the answer only after it has sent the statement. R2DBC is called by reflection,
 * because this module doesn't depend on it.
 */
@NullMarked
final class PendingStatements {
    private static final String HOLDER = "org.springframework.r2dbc.connection.ConnectionHolder";

    private PendingStatements() {}

    /** Makes a round trip on each R2DBC connection among a transaction's resources. The result never fails. */
    static Mono<Void> await(Collection<Object> resources) {
        return Flux.fromArray(resources.toArray())
                .filter(resource -> resource.getClass().getName().equals(HOLDER))
                .concatMap(holder -> Mono.fromCallable(() -> validate(holder))
                        .flatMapMany(Flux::from)
                        .onErrorComplete())
                .then();
    }

    private static Publisher<?> validate(Object holder) throws ReflectiveOperationException {
        ClassLoader loader = holder.getClass().getClassLoader();
        Class<?> depth = loader.loadClass("io.r2dbc.spi.ValidationDepth");
        Object connection = holder.getClass().getMethod("getConnection").invoke(holder);
        return (Publisher<?>) loader.loadClass("io.r2dbc.spi.Connection")
                .getMethod("validate", depth)
                .invoke(connection, depth.getField("REMOTE").get(null));
    }
}
