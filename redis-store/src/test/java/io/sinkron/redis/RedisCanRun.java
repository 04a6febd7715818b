package io.sinkron.redis;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Skips the tests of this module where their Redis doesn't run, or is older than they need, as on Windows. */
public final class RedisCanRun implements ExecutionCondition {
    private static final Optional<String> OBSTACLE = obstacle().map(RedisCanRun::announce);

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        return OBSTACLE.map(ConditionEvaluationResult::disabled)
                .orElseGet(() -> ConditionEvaluationResult.enabled("Redis runs"));
    }

    private static Optional<String> obstacle() {
        try (RedisProcess redis = RedisProcess.start()) {
            boolean isOld = redis.command("INFO", "server").matches("(?s).*redis_version:([1-5]|6[.][01])[.].*");
            return isOld ? Optional.of("it is older than 6.2") : Optional.empty();
        } catch (RuntimeException | ExceptionInInitializerError e) {
            return Optional.of(
                    String.valueOf(e.getCause() == null ? e : e.getCause()).strip());
        }
    }

    private static String announce(String obstacle) {
        String message = "The tests of the Redis store are skipped, as their Redis can't be used here: " + obstacle
                + ". Name another server with \"-Dsinkron.redis.server=PATH\".";
        // The build sends System.err to a file, and prints no reason for a skip.
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8).println(message);
        return message;
    }
}
