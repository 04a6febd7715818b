package io.sinkron.simulation;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.cache.BulkResult;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Records cache calls in the simulation's journal as the application made them, such as {@code prices.put("apples",
 * 101)}. The node's internal calls are unsuitable for that: their keys and values are bytes, one API call can make
 * several of them, and a cache hit makes none. Not thread-safe.
 */
@NullMarked
final class CacheCalls {
    private static final Pattern TOLD =
            Pattern.compile("add|get|put|replace|remove|compute|merge|invalidateAll|destroy");

    private final Function<String, Consumer<String>> journal;
    private final IdentityHashMap<Object, Object> proxies = new IdentityHashMap<>();
    private final List<Open> open = new ArrayList<>();

    private record Open(CompletableFuture<?> future, Consumer<@Nullable Object> end) {}

    /**
     * Creates a recorder.
     *
     * @param journal records the start of a call, and returns the consumer that records its outcome
     */
    CacheCalls(Function<String, Consumer<String>> journal) {
        this.journal = journal;
    }

    /**
     * Returns a proxy of a cache, or of its counters, that records the reads and writes under this name. The same
     * object always gets the same proxy.
     */
    Object telling(Class<?> type, Object cache, String shownName) {
        return proxies.computeIfAbsent(
                cache,
                _ -> Proxy.newProxyInstance(
                        type.getClassLoader(),
                        new Class<?>[] {type},
                        (proxy, method, arguments) -> call(cache, shownName, proxy, method, arguments)));
    }

    /**
     * Records the outcomes of the asynchronous calls that have completed. It polls, because attaching a stage to their
     * futures would change the course of the simulation.
     */
    void poll() {
        for (Iterator<Open> calls = open.iterator(); calls.hasNext(); ) {
            Open call = calls.next();
            if (call.future().isDone()) {
                calls.remove();
                call.end().accept(resultOf(call.future()));
            }
        }
    }

    private static @Nullable Object resultOf(CompletableFuture<?> done) {
        try {
            return done.getNow(null);
        } catch (CompletionException failed) {
            return failed.getCause();
        } catch (CancellationException cancelled) {
            return cancelled;
        }
    }

    @SuppressWarnings("ReferenceEquality") // a cache is equal to itself alone
    private @Nullable Object call(
            Object cache, String shownName, Object proxy, Method method, Object @Nullable [] given) throws Throwable {
        Object[] arguments = given == null ? new Object[0] : given;
        if (method.getName().equals("equals")) {
            return proxy == arguments[0];
        }
        Consumer<@Nullable Object> end =
                TOLD.matcher(method.getName()).lookingAt() ? begin(shownName, method, arguments) : _ -> {};
        Object result;
        try {
            result = method.invoke(cache, arguments);
        } catch (InvocationTargetException failed) {
            end.accept(failed.getCause());
            throw Objects.requireNonNull(failed.getCause());
        }
        if (result instanceof CompletableFuture<?> future) {
            open.add(new Open(future, end));
        } else {
            end.accept(result);
        }
        return result;
    }

    private Consumer<@Nullable Object> begin(String shownName, Method method, Object[] arguments) {
        String name = method.getName();
        String shown = Stream.of(arguments)
                .filter(one -> !(one instanceof CallOptions || one instanceof PutOptions || one instanceof ReadMode))
                .map(CacheCalls::text)
                .collect(Collectors.joining(", "));
        Consumer<String> end = journal.apply(shownName + "." + name + "(" + shown + ")");
        // Don't show the version that a put returns, because a reader would mistake it for a value.
        boolean isVersion = name.startsWith("put") && !name.startsWith("putIfAbsent");
        return result -> {
            if (result instanceof Throwable failure) {
                end.accept(Wording.of(failure));
            } else if (result instanceof BulkResult<?, ?> bulk) {
                String failures = bulk.isComplete()
                        ? ""
                        : " failed: " + text(bulk.failures().keySet());
                end.accept(((isVersion ? "" : text(bulk.results())) + failures).strip());
            } else {
                end.accept(isVersion || result == null ? "" : text(result));
            }
        };
    }

    private static String text(@Nullable Object value) {
        if (value instanceof Optional<?> optional) {
            return optional.map(CacheCalls::text).orElse("nothing");
        }
        if (value instanceof OptionalLong version) {
            return String.valueOf(version.isPresent());
        }
        if (value instanceof CacheEntry<?> entry) {
            return text(entry.value()) + (entry.isStale() ? " (may be stale)" : "");
        }
        if (value instanceof Map.Entry<?, ?> entry) {
            return text(entry.getKey()) + "=" + text(entry.getValue());
        }
        if (value instanceof Map<?, ?> map) {
            return text(map.entrySet());
        }
        if (value instanceof Collection<?> values) {
            return Wording.shortened(values.stream().map(CacheCalls::text).collect(Collectors.joining(", ", "[", "]")));
        }
        if (value instanceof byte[] bytes) {
            return text(Bytes.wrap(bytes));
        }
        if (value instanceof Bytes bytes) {
            return Wording.text(bytes);
        }
        if (value instanceof String string) {
            return '"' + Wording.shortened(string) + '"';
        }
        return value != null && value.getClass().isHidden() ? "…" : Wording.shortened(String.valueOf(value));
    }
}
