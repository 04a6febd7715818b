package io.sinkron.transport.inmemory.promise;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.PurgeOptions;
import io.sinkron.queue.QueueSettings;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Draws the arguments of one call by their types. Most are plain, so that the call gets past its first checks; the
 * others are at or past a limit.
 */
final class OddArguments {
    /** Texts that are empty, aren't valid Unicode, have control characters, or are as long as a limit or longer. */
    static final List<String> TEXTS = Stream.concat(
                    Stream.of("", " ", "\0", "a\nb", "{x}", "\uD83D", "x\uDE00", "\uD83D\uDE00", "\uFFFD"),
                    Stream.of(64, 128, 512, 1_024, 12_000)
                            .flatMap(limit -> Stream.of(
                                    "x".repeat(limit),
                                    "x".repeat(limit + 1),
                                    "\u20AC".repeat(limit / 2),
                                    "x" + "\uD83D\uDE00".repeat(limit / 4))))
            .toList();

    private static final List<Long> NUMBERS =
            List.of(Long.MIN_VALUE, -1L, 0L, 2L, 9L, 10L, 1_000L, 1_001L, 1L << 31, 1L << 53, Long.MAX_VALUE);
    private static final List<Duration> TIMES = List.of(
            Duration.ofMillis(-1),
            Duration.ZERO,
            Duration.ofNanos(1),
            Duration.ofSeconds(30),
            Duration.ofMinutes(10),
            Duration.ofHours(1),
            Duration.ofHours(12),
            Duration.ofDays(30),
            Duration.ofDays(30).plusMillis(1),
            Duration.ofSeconds(Long.MAX_VALUE));
    private static final double ODD = 0.25;

    private final Caller caller;
    private final List<String> texts = new ArrayList<>();

    OddArguments(Caller caller) {
        this.caller = caller;
    }

    /** Returns the texts that were drawn, in a form that a report can show. */
    @Override
    public String toString() {
        return texts.stream()
                .map(text -> text.length() + " characters: "
                        + text.chars().limit(3).mapToObj(Integer::toHexString).toList())
                .toList()
                .toString();
    }

    /** Returns whether a text was drawn that has a lone surrogate. */
    boolean hasInvalidText() {
        return texts.stream()
                .flatMapToInt(String::codePoints)
                .anyMatch(point -> Character.getType(point) == Character.SURROGATE);
    }

    /**
     * Draws a value. A type variable stands for text.
     *
     * @throws IllegalArgumentException if the value's own constructor refuses it
     */
    Object of(Type type) {
        if (type instanceof WildcardType wildcard) {
            return of(wildcard.getUpperBounds()[0]);
        }
        if (type instanceof ParameterizedType generic) {
            return of((Class<?>) generic.getRawType(), generic.getActualTypeArguments());
        }
        return type instanceof Class<?> plain ? of(plain, new Type[0]) : text();
    }

    private Object of(Class<?> type, Type[] parameters) {
        if (type == String.class) {
            return text();
        } else if (type == Bytes.class) {
            return Bytes.wrap(new byte[caller.pick(List.of(0, 1, 512, 513, 12_000, 30_000))]);
        } else if (type == boolean.class) {
            return caller.chance(0.5);
        } else if (type == int.class) {
            return smallNumber();
        } else if (type == long.class) {
            return number();
        } else if (type == Duration.class) {
            return time();
        } else if (type.isEnum()) {
            return caller.pick(List.of(type.getEnumConstants()));
        } else if (type == List.class || type == Collection.class) {
            return list(parameters[0]);
        } else if (type == Map.class) {
            Map<Object, Object> map = new LinkedHashMap<>();
            list(parameters[0]).forEach(key -> map.put(key, "value"));
            return map;
        } else if (type == Optional.class) {
            return Optional.empty();
        } else if (type == LockOwner.class) {
            return new LockOwner(text(), text());
        } else if (type == Schedule.class) {
            return Schedule.every(time());
        } else if (type == Message.class) {
            return message(of(parameters[0]));
        }
        if (type == UnaryOperator.class) {
            Object changed = of(parameters[0]);
            return (UnaryOperator<Object>) present -> changed;
        }
        return type.isInterface() ? code(type, parameters) : options(type);
    }

    private Object options(Class<?> type) {
        if (type == CallOptions.class) {
            return new CallOptions(isOdd() ? time() : Caller.TIMEOUT, isOdd() ? Optional.of(text()) : Optional.empty());
        } else if (type == LockRequest.class) {
            LockRequest request = LockRequest.of(text(), caller.pick(List.of(LockMode.values())));
            request = isOdd() ? request.owner(text()).label(text()) : request;
            request = isOdd() ? request.holdAtLeast(time()) : request;
            return isOdd() ? request.maxWait(time()).holdAtMost(time()) : request;
        } else if (type == QueueSettings.class) {
            QueueSettings settings = QueueSettings.defaults().deadLetterQueue(text());
            return isOdd()
                    ? settings.maxDeliveries(smallNumber()).maxLength(number()).retention(time())
                    : settings;
        } else if (type == PurgeOptions.class) {
            return PurgeOptions.defaults().discardRedriven(isOdd());
        } else if (type == PutOptions.class) {
            return isOdd() ? PutOptions.DEFAULT.timeToLive(time()) : PutOptions.DEFAULT;
        } else if (type == ConsumerOptions.class) {
            ConsumerOptions options =
                    ConsumerOptions.defaults().prefetch(smallNumber()).retryDelay(time(), time());
            return isOdd() ? options.rate(smallNumber(), time()) : options;
        }
        throw new AssertionError("teach " + getClass().getSimpleName() + " to draw a " + type.getName());
    }

    private Message<Object> message(Object value) {
        Message<Object> message = Message.of(value);
        message = caller.chance(0.5) ? message.header(text(), text()) : message;
        message = isOdd() ? message.group(text()) : message;
        message = isOdd() ? message.deduplicationId(text()) : message;
        return isOdd() ? message.priority(smallNumber()).delay(time()).timeToLive(time()) : message;
    }

    private List<Object> list(Type element) {
        if (caller.chance(0.03)) {
            return Collections.nCopies(1_001, of(element));
        }
        List<Object> list = new ArrayList<>();
        for (int size = isOdd() ? caller.pick(List.of(0, 3)) : 1; size > 0; size--) {
            list.add(of(element));
        }
        return list;
    }

    /** Returns a function, loader, handler or listener that pauses and returns a plain value. */
    private Object code(Class<?> type, Type[] parameters) {
        boolean isAsynchronous = List.of(parameters).toString().contains(CompletionStage.class.getName());
        return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {type}, (proxy, method, given) -> {
            if (method.getDeclaringClass() == Object.class) {
                return method.invoke(this, given);
            }
            caller.sleep(Duration.ofMillis(1));
            return isAsynchronous ? CompletableFuture.completedFuture("value") : "value";
        });
    }

    private boolean isOdd() {
        return caller.chance(ODD);
    }

    String text() {
        String text = isOdd() ? caller.pick(caller.chance(0.5) ? TEXTS : TEXTS.subList(0, 9)) : "odd";
        texts.add(text);
        return text;
    }

    private long number() {
        return isOdd() ? caller.pick(NUMBERS) : 1;
    }

    private int smallNumber() {
        return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, number()));
    }

    private Duration time() {
        return isOdd() ? caller.pick(TIMES) : Duration.ofSeconds(1);
    }
}
