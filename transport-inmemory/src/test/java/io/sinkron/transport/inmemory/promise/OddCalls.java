package io.sinkron.transport.inmemory.promise;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.cache.BulkResult;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.common.XxHash64;
import io.sinkron.lock.ClusterSemaphore;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueService;
import io.sinkron.service.ClientQueues;
import io.sinkron.service.ClientSessions;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/**
 * Calls any method of the services with {@link OddArguments}. It finds the methods by reflection, so a new one is
 * called without a change here. A call must work or be refused with a documented exception; the simulator fails the run
 * if a node can't apply what reaches its log.
 */
final class OddCalls implements Activity {
    /** The types of results that get a call of their own. */
    private static final List<Class<?>> RESULTS =
            List.of(LockHandle.class, LockSession.class, ClusterSemaphore.class, Delivery.class);
    /** Methods that wait until another thread acts, take the future of another call, or change all later calls. */
    private static final Set<String> LEFT_OUT = Set.of("giveBack", "whenOver", "observeSends");
    /** Methods that take any text: they cut and mend a reason, or don't use the text in this call. */
    private static final Set<String> LENIENT = Set.of("reject", "rejectAsync", "nackAsync");

    private static final Duration PATIENCE = Duration.ofMillis(300);
    private static final Map<Class<?>, List<Method>> METHODS = new ConcurrentHashMap<>();

    private final Run run;
    private final Caches caches;

    /** The keys under which calls of {@code sendLatest} may have left an id. Their quiet times may be days. */
    private final Set<Bytes> latest = new TreeSet<>();

    OddCalls(Run run, Caches caches) {
        this.run = run;
        this.caches = caches;
    }

    @Override
    public void begin(Caller caller) {
        caller.repeat(
                "odd-caller",
                300,
                () -> caller.tolerant().patiently(Duration.ofSeconds(30), () -> {
                    callService(caller);
                    return null;
                }));
    }

    private void callService(Caller caller) {
        Sinkron node = caller.node();
        OddArguments name = new OddArguments(caller);
        switch (caller.random().nextInt(11)) {
            case 0, 1 -> call(caller, LockService.class, node.locks());
            case 2 -> call(caller, LockAdministration.class, node.locks().administration());
            case 3 -> call(caller, ClientSessions.class, node.internals().clientSessions());
            case 4 -> call(caller, QueueService.class, node.queues());
            case 5 -> call(caller, ClientQueues.class, node.internals().clientQueues());
            case 6, 7, 8 -> call(caller, MessageQueue.class, node.queue(name.text(), Codec.utf8()));
            default -> {
                String cache = name.text();
                call(
                        caller,
                        CoherentCache.class,
                        node.cache(
                                caches.config(CacheConfig.builder(cache), cache).build()));
            }
        }
    }

    private static List<Method> methods(Class<?> type) {
        return Stream.of(type.getMethods())
                .filter(method -> !Modifier.isStatic(method.getModifiers()) && !LEFT_OUT.contains(method.getName()))
                .sorted(Comparator.comparing(Method::toString))
                .toList();
    }

    private void call(Caller caller, Class<?> type, Object target) {
        Method method = caller.pick(METHODS.computeIfAbsent(type, OddCalls::methods));
        OddArguments arguments = new OddArguments(caller);
        Ending<Object> ending = caller.interruptAfter(PATIENCE, Duration.ZERO, () -> {
            Object[] values = Stream.of(method.getGenericParameterTypes())
                    .map(arguments::of)
                    .toArray();
            if (method.getName().startsWith("sendLatest")
                    && values[0] instanceof String key
                    && !arguments.hasInvalidText()) {
                noteLatest((MessageQueue<?>) target, key);
            }
            try {
                return finish(method.invoke(target, values));
            } catch (InvocationTargetException | ExecutionException failed) {
                throw documented(method, arguments, failed.getCause());
            }
        });
        if (arguments.hasInvalidText() && !LENIENT.contains(method.getName())) {
            boolean isRefused = !ending.isDone()
                    || (ending.value() instanceof BulkResult<?, ?> bulk
                            && !bulk.failures().isEmpty());
            run.check(Promise.BAD_ARGUMENTS, isRefused, () -> method + " takes a lone surrogate: " + arguments);
        }
        use(caller, ending.value());
    }

    private void noteLatest(MessageQueue<?> queue, String key) {
        if (Bytes.utf8(key).size() <= 128) {
            latest.add(Bytes.utf8("sinkron:latest:" + Long.toHexString(XxHash64.hash(queue.name(), 0)) + ":" + key));
        }
    }

    /** An id outlives its queue, as the guarantees say. It must have an end, which is too far to wait for. */
    @Override
    public void clear(Caller caller) {
        CoherentCache<Bytes, Bytes> unnamed = caller.node().cache();
        for (Bytes key : latest) {
            caller.insist(Promise.NOTHING_LEFT, () -> unnamed.getEntry(key)).ifPresent(id -> {
                run.check(Promise.NOTHING_LEFT, id.expiresAtMillis() > 0, () -> key + " stays for ever");
                caller.insist(Promise.NOTHING_LEFT, () -> unnamed.remove(key));
            });
        }
    }

    private static Object finish(Object result) throws InterruptedException, ExecutionException {
        if (!(result instanceof CompletableFuture<?> future)) {
            return result;
        }
        try {
            return future.get();
        } catch (InterruptedException tooLong) {
            future.cancel(false);
            return future.get();
        }
    }

    private RuntimeException documented(Method method, OddArguments arguments, Throwable failure) {
        boolean isDocumented = failure instanceof SinkronException || failure instanceof IllegalArgumentException;
        run.check(Promise.BAD_ARGUMENTS, isDocumented, () -> method + " throws " + failure + " for " + arguments);
        return isDocumented ? (RuntimeException) failure : new CancellationException();
    }

    /** Makes a call on a result, and closes it if it is a handle, a session or a subscription. */
    private void use(Caller caller, Object result) {
        if (result instanceof Optional<?> optional) {
            optional.ifPresent(value -> use(caller, value));
        } else if (result instanceof List<?> list && !list.isEmpty()) {
            use(caller, list.get(0));
        }
        RESULTS.stream().filter(type -> type.isInstance(result)).forEach(type -> call(caller, type, result));
        if (result instanceof AutoCloseable open) {
            caller.tolerant().patiently(Duration.ofSeconds(30), () -> {
                open.close();
                return null;
            });
        }
    }
}
