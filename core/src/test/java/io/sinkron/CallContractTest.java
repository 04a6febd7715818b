package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.lock.JobAdministration;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.PurgeOptions;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import io.sinkron.service.ClientQueues;
import io.sinkron.service.ClientSessions;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Walks over all methods of the services: each refuses a wrong argument by its name and limit, and none of a closed node says that a retry helps. */
@Timeout(60)
class CallContractTest {
    private static final int TOO_MANY = 1_001;

    /** The calls that a node answers without the cluster, also when it is closed, and those that end something. */
    private static final Set<String> LOCAL = Set.of(
            "administration",
            "asLock",
            "asReadWriteLock",
            "certificates",
            "clients",
            "close",
            "config",
            "elect",
            "findings",
            "getIfLocal",
            "giveBack",
            "isReady",
            "jobs",
            "leader",
            "listen",
            "members",
            "name",
            "observeSends",
            "reasonsNotReady",
            "self",
            "semaphore",
            "settings",
            "statistics",
            "status",
            "subscribe",
            "tolerableFailures",
            "whenOpen");

    /** Arguments that may have any value: what doesn't exist is no mistake of the caller's, and a long reason is cut. */
    private static final Set<String> ANY = Set.of("session", "token", "fencingToken", "tick", "reason");

    private Sinkron node;

    @BeforeEach
    void start() {
        node = Sinkron.inMemory();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Map<Class<?>, Object> services() {
        return Map.of(
                LockService.class,
                node.locks(),
                ClientSessions.class,
                node.internals().clientSessions(),
                LockAdministration.class,
                node.locks().administration(),
                JobAdministration.class,
                node.locks().jobs(),
                QueueService.class,
                node.queues(),
                ClientQueues.class,
                node.internals().clientQueues(),
                MessageQueue.class,
                node.queue("orders", Codec.bytes()),
                CoherentCache.class,
                node.cache("pages", Codec.bytes(), Codec.bytes()),
                ClusterService.class,
                node.cluster());
    }

    private static List<Method> methods(Class<?> service) {
        return Arrays.stream(service.getMethods())
                .filter(method -> !Modifier.isStatic(method.getModifiers()))
                .sorted(Comparator.comparing(Method::toString))
                .toList();
    }

    /** An argument that every method takes. */
    private static Object right(Parameter parameter) {
        Class<?> type = parameter.getType();
        if (type == String.class) {
            return switch (parameter.getName()) {
                case "id" -> "n2";
                case "old", "to" -> "n1";
                case "address" -> "127.0.0.1:7401";
                case "after", "prefix" -> "";
                case "session" ->
                    parameter.getDeclaringExecutable().getDeclaringClass() == ClientQueues.class ? "" : "a";
                default -> parameter.getDeclaringExecutable().getName().startsWith("set") ? "maxHolds" : "a";
            };
        } else if (type == Object.class) {
            return new byte[] {1};
        } else if (type == Collection.class) {
            return List.of(new byte[] {1});
        } else if (type == Map.class) {
            return Map.of(new byte[] {1}, new byte[] {1});
        } else if (type == List.class) {
            return List.of(element(parameter));
        } else if (type == int.class) {
            return 1;
        } else if (type == long.class) {
            return 1L;
        }
        Map<Class<?>, Object> others = new IdentityHashMap<>();
        others.put(boolean.class, false);
        others.put(byte[].class, new byte[] {1});
        others.put(Bytes.class, Bytes.utf8("a"));
        others.put(Duration.class, Duration.ofSeconds(1));
        others.put(CallOptions.class, CallOptions.DEFAULT);
        others.put(PutOptions.class, PutOptions.DEFAULT);
        others.put(PurgeOptions.class, PurgeOptions.defaults().discardRedriven(true));
        others.put(ConsumerOptions.class, ConsumerOptions.defaults());
        others.put(QueueSettings.class, QueueSettings.defaults());
        others.put(LockRequest.class, LockRequest.exclusive("a"));
        others.put(LockOwner.class, new LockOwner("a", "a"));
        others.put(Message.class, Message.of(new byte[] {1}));
        others.put(MembershipChange.class, MembershipChange.addVoter(NodeId.of("n2"), "127.0.0.1:7401"));
        others.put(MessageState.class, MessageState.READY);
        others.put(Durability.class, Durability.BACKED_UP);
        others.put(ReadMode.class, ReadMode.STRICT);
        others.put(Optional.class, Optional.empty());
        if (others.containsKey(type)) {
            return others.get(type);
        }
        if (type.isInterface()) {
            return Proxy.newProxyInstance(
                    type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> null);
        }
        throw new AssertionError("no argument for " + parameter + ": add one");
    }

    private static Object element(Parameter list) {
        String of = list.getParameterizedType().getTypeName();
        if (of.contains("Message<io.sinkron.Bytes>")) {
            return Message.of(Bytes.utf8("a"));
        }
        if (of.contains("LockRequest")) {
            return LockRequest.exclusive("a");
        }
        return of.contains("Message") ? Message.of(new byte[] {1}) : "a";
    }

    /** Arguments that no method takes. */
    private static List<Object> wrong(Parameter parameter) {
        Class<?> type = parameter.getType();
        boolean isValue = parameter.getName().equals("value");
        if (ANY.contains(parameter.getName()) && type != int.class) {
            return List.of();
        } else if (type == String.class) {
            return isValue ? List.of() : List.of("x".repeat(2_000));
        } else if (type == Object.class) {
            return List.of(new byte[isValue ? 9 << 20 : 600]);
        } else if (type == Bytes.class) {
            return parameter.getName().equals("after")
                    ? List.of()
                    : List.of(Bytes.wrap(new byte[isValue ? 5 << 20 : 600]));
        } else if (type == Duration.class) {
            return List.of(Duration.ofSeconds(-1), Duration.ofSeconds(Long.MAX_VALUE));
        } else if (type == int.class) {
            return List.of(-1);
        } else if (type == long.class) {
            return List.of(-2L);
        } else if (type == List.class) {
            return List.of(IntStream.range(0, TOO_MANY)
                    .mapToObj(i -> element(parameter))
                    .toList());
        } else if (type == Collection.class) {
            return List.of(
                    IntStream.range(0, TOO_MANY).mapToObj(i -> new byte[] {1}).toList());
        } else if (type == Map.class) {
            Map<Object, Object> entries = new IdentityHashMap<>();
            IntStream.range(0, TOO_MANY).forEach(i -> entries.put(new byte[] {1}, new byte[] {1}));
            return List.of(entries);
        } else if (type == LockRequest.class) {
            LockRequest tooLong = LockRequest.exclusive("a").maxWait(Duration.ofDays(1));
            boolean hasLongestWait = !Set.of("tryLock", "runUntilDone")
                    .contains(parameter.getDeclaringExecutable().getName());
            return List.of(
                    LockRequest.exclusive("x".repeat(600)), hasLongestWait ? tooLong : tooLong.label("x".repeat(600)));
        } else if (type == Message.class) {
            return List.of(
                    Message.of(new byte[] {1}).priority(10),
                    Message.of(new byte[] {1}).delay(Duration.ofDays(31)));
        }
        return List.of();
    }

    /** How a call ends: with what it throws or its stage fails with, or null. */
    private static Throwable end(Object service, Method method, Object... arguments) throws Exception {
        try {
            Object result = method.invoke(service, arguments);
            if (result instanceof CompletionStage<?> stage) {
                stage.toCompletableFuture().get(20, TimeUnit.SECONDS);
            }
            return null;
        } catch (TimeoutException taken) {
            return taken;
        } catch (InvocationTargetException | ExecutionException failed) {
            Throwable cause = failed.getCause();
            return cause instanceof CompletionException && cause.getCause() != null ? cause.getCause() : cause;
        }
    }

    private static String describe(Class<?> service, Method method, Object what) {
        String text = String.valueOf(what);
        return service.getSimpleName() + "." + method.getName() + ": "
                + text.substring(0, Math.min(200, text.length()));
    }

    @Test
    void everyWrongArgumentIsRefusedByNameAndLimit() throws Exception {
        List<String> faults = new ArrayList<>();
        for (Map.Entry<Class<?>, Object> service : services().entrySet()) {
            for (Method method : methods(service.getKey())) {
                Parameter[] parameters = method.getParameters();
                for (int i = 0; i < parameters.length; i++) {
                    for (Object wrong : wrong(parameters[i])) {
                        Object[] arguments = Arrays.stream(parameters)
                                .map(CallContractTest::right)
                                .toArray();
                        arguments[i] = wrong;
                        Throwable end = end(service.getValue(), method, arguments);
                        boolean isNamed = end instanceof IllegalArgumentException
                                && end.getMessage().matches("(?s).*(allowed|may only|must be|must have|no setting).*");
                        if (!isNamed) {
                            faults.add(
                                    describe(service.getKey(), method, parameters[i].getName() + " ends with " + end));
                        }
                    }
                }
            }
        }
        assertEquals("", String.join("\n", faults));
    }

    @Test
    void aClosedNodeRefusesEveryCallForGood() throws Exception {
        Map<Class<?>, Object> services = services();
        node.close();
        List<String> faults = new ArrayList<>();
        for (Map.Entry<Class<?>, Object> service : services.entrySet()) {
            for (Method method : methods(service.getKey())) {
                if (LOCAL.contains(method.getName())) {
                    continue;
                }
                Object[] arguments = Arrays.stream(method.getParameters())
                        .map(CallContractTest::right)
                        .toArray();
                Throwable end = end(service.getValue(), method, arguments);
                boolean isForGood = end instanceof SinkronException refused
                        && !refused.isRetryable()
                        && refused.effect() == Refusal.Effect.NOT_APPLIED;
                if (!isForGood) {
                    faults.add(describe(service.getKey(), method, end));
                }
            }
        }
        assertEquals("", String.join("\n", faults));
    }

    @Test
    void everyWrongOptionOfANodeIsRefusedWhenItIsSet() throws Exception {
        Map<Class<?>, Object> wrong =
                Map.of(String.class, "", int.class, -1, long.class, -1L, Duration.class, Duration.ofSeconds(-1));
        List<String> faults = new ArrayList<>();
        for (Method method : Sinkron.Builder.class.getMethods()) {
            Class<?>[] types = method.getParameterTypes();
            boolean isSetter = method.getDeclaringClass() == Sinkron.Builder.class
                    && types.length > 0
                    && Arrays.stream(types).allMatch(wrong::containsKey);
            if (isSetter) {
                Throwable end = end(
                        Sinkron.builder(),
                        method,
                        Arrays.stream(types).map(wrong::get).toArray());
                boolean isNamed = end instanceof IllegalArgumentException
                        && end.getMessage().matches(".*(allowed|between|form).*");
                if (!isNamed) {
                    faults.add(describe(Sinkron.Builder.class, method, end));
                }
            }
        }
        assertEquals("", String.join("\n", faults));
    }
}
