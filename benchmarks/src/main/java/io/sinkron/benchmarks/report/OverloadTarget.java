package io.sinkron.benchmarks.report;

import java.io.Closeable;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;

/** Three server processes with a client at each, for the part {@code overload}. No method blocks. */
@NullMarked
public interface OverloadTarget extends Closeable {
    /** The time in which a call must succeed. A system whose calls have deadlines is given this one. */
    Duration TIMEOUT = Duration.ofSeconds(5);

    /** Takes a lock that no other call uses. The stage ends with the grant, and the release follows by itself. */
    CompletionStage<?> lock(int client, long number);

    /** Makes one call of the load. */
    default CompletionStage<?> call(int client, long number) {
        return lock(client, number);
    }
}
