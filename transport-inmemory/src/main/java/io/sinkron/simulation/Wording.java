package io.sinkron.simulation;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.lock.LockMode;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Puts a client's calls to its node, and their answers, into words. Calls that the library makes for itself, such as
 * keeping a session alive, have none.
 */
final class Wording {
    private static final int LONGEST = 60;

    private Wording() {}

    /** Describes a call; empty if it is not a client's. */
    static Optional<String> of(Call call) {
        if (call instanceof Call.Replicate replicate && replicate.command() instanceof LockCommand command) {
            return of(command);
        }
        if (call instanceof Call.Queue queue) {
            return of(queue.request()).map(what -> what + " '" + queue.queue() + "'");
        }
        return call instanceof Call.Cache cache ? of(cache.request()) : Optional.empty();
    }

    private static Optional<String> of(LockCommand command) {
        if (command instanceof LockCommand.Acquire acquire) {
            String mode = acquire.mode() == LockMode.SHARED ? " shared" : "";
            return Optional.of("lock '" + acquire.lock() + "'" + mode);
        }
        if (command instanceof LockCommand.AcquireAll acquire) {
            return Optional.of("lock " + join(acquire.locks(), wanted -> "'" + wanted.lock() + "'"));
        }
        return command instanceof LockCommand.Release release
                ? Optional.of("release '" + release.lock() + "'")
                : command instanceof LockCommand.CloseGrant ? Optional.of("release") : Optional.empty();
    }

    private static Optional<String> of(QueueRequest request) {
        if (request instanceof QueueRequest.Dequeue) {
            return Optional.of("receive from");
        }
        if (!(request instanceof QueueRequest.Operate operate)) {
            return Optional.empty();
        }
        QueueOp operation = operate.operation();
        if (operation instanceof QueueOp.Enqueue enqueue) {
            return Optional.of("send " + join(enqueue.messages(), message -> text(message.body())) + " to");
        }
        return operation instanceof QueueOp.Ack
                ? Optional.of("acknowledge in")
                : operation instanceof QueueOp.Nack ? Optional.of("give back to") : Optional.empty();
    }

    private static Optional<String> of(CacheRequest request) {
        String key = "'" + text(request.key()) + "'";
        if (request instanceof CacheRequest.Get) {
            return Optional.of("get " + key);
        }
        if (request instanceof CacheRequest.Put put) {
            return Optional.of("put " + key + " = " + text(put.value()));
        }
        return request instanceof CacheRequest.Delete
                ? Optional.of("remove " + key)
                : request instanceof CacheRequest.Update ? Optional.of("update " + key) : Optional.empty();
    }

    /** Describes an answer; empty for a plain success. */
    static String of(Answer answer) {
        if (answer instanceof Refusal refusal) {
            return shortened(refusal.detail().lines().findFirst().orElse(refusal.code()));
        }
        if (answer instanceof LockAnswer.Granted granted) {
            return "token " + granted.token();
        }
        if (answer instanceof LockAnswer.GrantedAll granted && !granted.locks().isEmpty()) {
            return "token " + granted.locks().get(0).token();
        }
        if (answer instanceof QueueAnswer.Received received) {
            return received.deliveries().isEmpty()
                    ? "nothing"
                    : join(received.deliveries(), delivery -> text(delivery.body()) + again(delivery.deliveries()));
        }
        if (answer instanceof QueueAnswer.Acked acked) {
            return acked.stale().isEmpty() ? "" : "too late: it was delivered again";
        }
        return answer instanceof CacheAnswer.Value value ? text(value.value()) : "";
    }

    private static String again(int deliveries) {
        return deliveries > 1 ? " (delivery " + deliveries + ")" : "";
    }

    private static <T> String join(List<T> parts, Function<T, String> words) {
        return shortened(parts.stream().map(words).collect(Collectors.joining(", ")));
    }

    private static String shortened(String text) {
        return text.length() <= LONGEST ? text : text.substring(0, LONGEST - 1) + "…";
    }

    /** Bytes as the text that they most probably are, or as a number. */
    static String text(Bytes bytes) {
        String text = bytes.asUtf8();
        int printable = text.length();
        while (printable > 0 && text.charAt(printable - 1) >= ' ' && text.charAt(printable - 1) != '\uFFFD') {
            printable--;
        }
        if (printable == 0) {
            return shortened(text);
        }
        if (bytes.size() == Long.BYTES) {
            return Long.toString(bytes.buffer().getLong());
        }
        // The key of a named cache ends with the user's key.
        return printable < text.length() ? shortened(text.substring(printable)) : bytes.size() + " bytes";
    }
}
