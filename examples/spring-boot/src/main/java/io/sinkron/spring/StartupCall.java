package io.sinkron.spring;

import io.sinkron.IndeterminateException;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.logging.Log;
import io.sinkron.runtime.SystemPlatform;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * A call that sets up a queue while the application starts, and that is safe to repeat.
 *
 * @param purpose completes the log's message "Could not ..."
 */
@NullMarked
record StartupCall(String purpose, Runnable call) {
    private static final Log LOG = Log.of(StartupCall.class);
    private static final Duration PAUSE = Duration.ofMillis(200);

    /**
     * Makes the call, and repeats it after a temporary failure, such as an election or another instance that is slow
     * with the same queue. If the cluster is required, startup waits for that until {@code sinkron.ready-timeout} has
     * passed. Otherwise the application starts, and the call is repeated in the background.
     */
    void run(Sinkron node, SinkronProperties properties) {
        long began = System.nanoTime();
        while (properties.required() || node.cluster().isReady(ServiceKind.QUEUES)) {
            try {
                call.run();
                return;
            } catch (SinkronException failure) {
                if (!properties.required() && (isTemporary(failure) || failure instanceof UnavailableException)) {
                    break;
                }
                boolean isOver = Duration.ofNanos(System.nanoTime() - began).compareTo(properties.readyTimeout()) > 0;
                if (isOver || !isTemporary(failure) || Thread.currentThread().isInterrupted()) {
                    throw failure;
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
        runLater(Duration.ZERO);
    }

    private void runLater(Duration delay) {
        SystemPlatform.runLater(delay, () -> {
            try {
                call.run();
            } catch (SinkronException failure) {
                if (isTemporary(failure)) {
                    runLater(PAUSE);
                } else {
                    LOG.warn("Could not {}: {}", purpose, failure.getMessage());
                }
            }
        });
    }

    private static boolean isTemporary(SinkronException failure) {
        return failure instanceof IndeterminateException
                || (failure instanceof UnavailableException && failure.isRetryable())
                || failure instanceof LockTimeoutException
                || failure instanceof SessionExpiredException;
    }
}
