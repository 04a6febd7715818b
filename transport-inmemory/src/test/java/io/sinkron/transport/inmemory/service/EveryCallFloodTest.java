package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.PurgeOptions;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import io.sinkron.service.ClientQueues;
import io.sinkron.service.ClientSessions;
import io.sinkron.service.Internals;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Floods each asynchronous call of the API while the node's thread stands still. The calls time out or are cancelled,
 * and what they leave behind must count towards the limit on open calls. A call is named by its type, its method and
 * its number of parameters.
 */
class EveryCallFloodTest {
    private static final long BUDGET_BYTES = 64 << 10;
    private static final int ROUNDS = 2;
    private static final int CALLS_PER_ROUND = 24;
    private static final int RETRIES = 40;
    private static final Duration WAIT = ofSeconds(1);
    private static final CallOptions BRIEF = CallOptions.DEFAULT.within(WAIT);
    private static final PutOptions PLAIN = PutOptions.DEFAULT;

    private static final Map<String, Call> REFUSABLE = new TreeMap<>();
    private static final Map<String, Call> GIVING_BACK = new TreeMap<>();

    private static final Map<String, String> EXCUSED = Map.of(
            "CoherentCache.whenOpen/0", "makes no call, but waits for the cache's opening",
            "LockSession.whenOver/0", "makes no call, but waits for the session's end");

    private interface Call extends Function<EveryCallFloodTest, CompletableFuture<?>> {}

    static {
        listLocks();
        listQueues();
        listCaches();
    }

    private static void listLocks() {
        Map<String, Call> all = REFUSABLE;
        all.put("LockOperations.lockAsync/1", t -> t.locks().lockAsync(t.request()));
        all.put("LockOperations.lockAllAsync/1", t -> t.locks().lockAllAsync(List.of(t.request(), t.request())));
        all.put(
                "LockOperations.withLockAsync/2",
                t -> t.locks().withLockAsync(t.request(), held -> completedFuture(1)));
        all.put("LockService.openSessionAsync/2", t -> t.locks().openSessionAsync(ofMinutes(1), t.name()));
        all.put(
                "ClusterSemaphore.acquireAsync/1",
                t -> t.locks().semaphore(t.name(), 2).acquireAsync(WAIT));
        all.put("LockHandle.upgradeAsync/1", t -> t.shared.upgradeAsync(WAIT));
        all.put("ClientSessions.openAsync/3", t -> t.sessions().openAsync(ofMinutes(1), "", BRIEF));
        all.put("ClientSessions.openAsync/4", t -> t.sessions().openAsync(t.name(), ofMinutes(1), "", BRIEF));
        all.put("ClientSessions.acquireAsync/3", t -> t.sessions().acquireAsync("s", t.request(), BRIEF));
        all.put(
                "ClientSessions.acquireAllAsync/3",
                t -> t.sessions().acquireAllAsync("s", List.of(t.request()), BRIEF));
        all.put("ClientSessions.upgradeAsync/6", t -> t.sessions().upgradeAsync("s", "o", t.name(), 1, WAIT, BRIEF));
        all.put("LockAdministration.statusAsync/3", t -> t.admin().statusAsync(t.name(), t.names % 2 == 0, BRIEF));
        all.put("LockAdministration.locksAsync/4", t -> t.admin().locksAsync("", "", 1, BRIEF));
        all.put("LockAdministration.graphAsync/2", t -> t.admin().graphAsync(false, BRIEF));
        all.put("LockAdministration.sessionsAsync/1", t -> t.admin().sessionsAsync(BRIEF));
        all.put("LockAdministration.sessionsAsync/3", t -> t.admin().sessionsAsync("", 1, BRIEF));
        all.put("LockAdministration.sessionAsync/2", t -> t.admin().sessionAsync(t.name(), BRIEF));
        all.put("LockAdministration.ticksAsync/4", t -> t.admin().ticksAsync("", "", 1, BRIEF));
        all.put("JobAdministration.listAsync/5", t -> t.locks().jobs().listAsync("", "", 1, false, BRIEF));
        all.put("JobAdministration.statusAsync/2", t -> t.locks().jobs().statusAsync(t.name(), BRIEF));
        all.put("JobAdministration.pauseAsync/2", t -> t.locks().jobs().pauseAsync(t.name(), BRIEF));
        all.put("JobAdministration.resumeAsync/2", t -> t.locks().jobs().resumeAsync(t.name(), BRIEF));
        all.put("JobAdministration.runAsync/2", t -> t.locks().jobs().runAsync(t.name(), BRIEF));
        all.put("JobAdministration.forgetAsync/2", t -> t.locks().jobs().forgetAsync(t.name(), BRIEF));
        all.put(
                "LockAdministration.forceReleaseAsync/4",
                t -> t.admin().forceReleaseAsync(t.name(), new LockOwner("s", "o"), 1, BRIEF));
        all = GIVING_BACK;
        all.put("LockHandle.closeAsync/0", t -> t.shared.closeAsync());
        all.put("LockAdministration.forceReleaseAsync/2", t -> t.admin().forceReleaseAsync("held", BRIEF));
        all.put("LockAdministration.forgetTickAsync/2", t -> t.admin().forgetTickAsync("job", BRIEF));
        all.put("ClientSessions.keepAliveAsync/2", t -> t.sessions().keepAliveAsync("s", BRIEF));
        all.put("ClientSessions.closeAsync/2", t -> t.sessions().closeAsync("s", BRIEF));
        all.put("ClientSessions.releaseAsync/5", t -> t.sessions().releaseAsync("s", "o", "held", t.token, BRIEF));
        all.put("ClientSessions.downgradeAsync/5", t -> t.sessions().downgradeAsync("s", "o", "held", t.token, BRIEF));
    }

    private static void listQueues() {
        Map<String, Call> all = REFUSABLE;
        all.put("MessageQueue.sendAsync/2", t -> t.queue.sendAsync(Message.of(t.body()), BRIEF));
        all.put("MessageQueue.sendAllAsync/2", t -> t.queue.sendAllAsync(List.of(Message.of(t.body())), BRIEF));
        all.put("MessageQueue.sendLatestAsync/4", t -> t.queue.sendLatestAsync(t.name(), t.body(), WAIT, BRIEF));
        all.put("MessageQueue.receiveAsync/3", t -> t.queue.receiveAsync(1, WAIT, BRIEF));
        all.put("MessageQueue.cancelAsync/2", t -> t.queue.cancelAsync(t.id, BRIEF));
        all.put("MessageQueue.rescheduleAsync/3", t -> t.queue.rescheduleAsync(t.id, WAIT, BRIEF));
        all.put("MessageQueue.peekAsync/4", t -> t.queue.peekAsync(MessageState.READY, "", 1, BRIEF));
        all.put("MessageQueue.configureAsync/2", t -> t.queue.configureAsync(QueueSettings.defaults(), BRIEF));
        all.put("MessageQueue.statsAsync/1", t -> t.queue.statsAsync(BRIEF));
        all.put("QueueService.queuesAsync/3", t -> t.queues().queuesAsync("", 1, BRIEF));
        all.put("QueueService.statusAsync/2", t -> t.queues().statusAsync("q", BRIEF));
        all.put("QueueService.purgeAsync/2", t -> t.queues().purgeAsync("q", BRIEF));
        all.put("QueueService.purgeAsync/3", t -> t.queues().purgeAsync("q", PurgeOptions.defaults(), BRIEF));
        all.put("QueueService.bindAsync/3", t -> t.queues().bindAsync("topic", "bound", BRIEF));
        all.put("QueueService.unbindAsync/3", t -> t.queues().unbindAsync("topic", "bound", BRIEF));
        all.put("QueueService.bindingsAsync/1", t -> t.queues().bindingsAsync(BRIEF));
        all.put("QueueService.dropAsync/2", t -> t.queues().dropAsync("q", BRIEF));
        all.put("QueueService.pauseAsync/3", t -> t.queues().pauseAsync("q", true, BRIEF));
        all.put(
                "QueueService.redriveAsync/4",
                t -> t.name().hashCode() % 2 == 0
                        ? t.queues().redriveAsync("q", "other", 1, BRIEF)
                        : t.queues().redriveAsync("q", "other", List.of(t.id), BRIEF));
        all.put("QueueService.redriveAsync/3", t -> t.queues().redriveAsync("q", 1, BRIEF));
        all.put(
                "ClientQueues.redriveAsync/5",
                t -> t.plain().redriveAsync("q", List.of(t.id), 0, Optional.empty(), BRIEF));
        all.put(
                "ClientQueues.enqueueAsync/3",
                t -> t.plain().enqueueAsync("q", List.of(Message.of(Bytes.utf8(t.body()))), BRIEF));
        all.put("ClientQueues.configureAsync/3", t -> t.plain().configureAsync("q", QueueSettings.defaults(), BRIEF));
        all.put("ClientQueues.peekAsync/5", t -> t.plain().peekAsync("q", MessageState.READY, "", 1, BRIEF));
        all.put("ClientQueues.forgetIdsAsync/3", t -> t.plain().forgetIdsAsync("q", List.of("id"), BRIEF));
        all.put("ClientQueues.cancelAsync/3", t -> t.plain().cancelAsync("q", t.id, BRIEF));
        all.put("ClientQueues.rescheduleAsync/4", t -> t.plain().rescheduleAsync("q", t.id, WAIT, BRIEF));
        all.put("ClientQueues.dequeueAsync/6", t -> t.plain().dequeueAsync("q", 1, WAIT, ZERO, "", BRIEF));
        all = GIVING_BACK;
        all.put("Delivery.ackAsync/0", t -> t.delivery.ackAsync());
        all.put("Delivery.retryAsync/1", t -> t.delivery.retryAsync(WAIT));
        all.put("Delivery.postponeAsync/1", t -> t.delivery.postponeAsync(WAIT));
        all.put("Delivery.rejectAsync/1", t -> t.delivery.rejectAsync("bad"));
        all.put("Delivery.extendAsync/1", t -> t.delivery.extendAsync(WAIT));
        all.put("ClientQueues.ackAsync/3", t -> t.plain().ackAsync("q", t.receipts, BRIEF));
        all.put("ClientQueues.ackAgainAsync/3", t -> t.plain().ackAgainAsync("q", t.receipts, BRIEF));
        all.put("ClientQueues.nackAsync/6", t -> t.plain().nackAsync("q", t.receipts, WAIT, false, "", BRIEF));
        all.put("ClientQueues.postponeAsync/4", t -> t.plain().postponeAsync("q", t.receipts, WAIT, BRIEF));
        all.put("ClientQueues.giveBackAsync/3", t -> t.plain().giveBackAsync("q", t.receipts, BRIEF));
        all.put("ClientQueues.returnUnhandledAsync/3", t -> t.plain().returnUnhandledAsync("q", t.receipts, BRIEF));
        all.put("ClientQueues.extendAsync/4", t -> t.plain().extendAsync("q", t.receipts, WAIT, BRIEF));
    }

    private static void listCaches() {
        Map<String, Call> all = REFUSABLE;
        all.put("CoherentCache.getAsync/2", t -> t.cache.getAsync(t.name(), BRIEF));
        all.put("CoherentCache.getAsync/3", t -> t.cache.getAsync(t.name(), ReadMode.TICK, BRIEF));
        all.put(
                "CoherentCache.getAllAsync/2",
                t -> t.cache.getAllAsync(List.of(t.name(), t.name()), BRIEF).thenApply(result -> result.orThrow()));
        all.put("CoherentCache.putAsync/4", t -> t.cache.putAsync(t.name(), t.body(), PLAIN, BRIEF));
        all.put("CoherentCache.putAllAsync/3", t -> t.cache.putAllAsync(Map.of(t.name(), t.body()), PLAIN, BRIEF));
        all.put("CoherentCache.putIfAbsentAsync/4", t -> t.cache.putIfAbsentAsync(t.name(), t.body(), PLAIN, BRIEF));
        all.put("CoherentCache.replaceAsync/4", t -> t.cache.replaceAsync(t.name(), t.body(), PLAIN, BRIEF));
        all.put(
                "CoherentCache.replaceIfVersionAsync/5",
                t -> t.cache.replaceIfVersionAsync(t.name(), 1, t.body(), PLAIN, BRIEF));
        all.put("CoherentCache.removeAsync/2", t -> t.cache.removeAsync(t.name(), BRIEF));
        all.put("CoherentCache.removeAllAsync/2", t -> t.cache.removeAllAsync(List.of(t.name(), t.name()), BRIEF));
        all.put("CoherentCache.removeIfVersionAsync/3", t -> t.cache.removeIfVersionAsync(t.name(), 1, BRIEF));
        all.put("CoherentCache.computeAsync/4", t -> t.cache.computeAsync(t.name(), (key, old) -> key, PLAIN, BRIEF));
        all.put(
                "CoherentCache.computeIfAbsentAsync/4",
                t -> t.cache.computeIfAbsentAsync(t.name(), key -> key, PLAIN, BRIEF));
        all.put(
                "CoherentCache.computeIfPresentAsync/4",
                t -> t.cache.computeIfPresentAsync(t.name(), (key, old) -> key, PLAIN, BRIEF));
        all.put(
                "CoherentCache.mergeAsync/5",
                t -> t.cache.mergeAsync(t.name(), t.body(), String::concat, PLAIN, BRIEF));
        all.put("CoherentCache.invalidateAllAsync/1", t -> t.cache.invalidateAllAsync(BRIEF));
        all.put("CoherentCache.destroyAsync/1", t -> t.cache.destroyAsync(BRIEF));
        all.put(
                "Internals.lineStatesAsync/3",
                t -> t.node.sinkron.internals().lineStatesAsync(t.cache, t.name(), BRIEF));
        all.put("Counters.addAsync/4", t -> t.node.sinkron.counters(t.counts).addAsync(t.name(), 1, WAIT, BRIEF));
        all.put("Counters.addAsync/3", t -> t.node.sinkron.counters(t.counts).addAsync(t.name(), 1, BRIEF));
    }

    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final MessageQueue<String> queue = node.sinkron.queue("q", Codec.utf8());
    private CoherentCache<String, String> cache;
    private CoherentCache<String, Long> counts;
    private LockHandle shared;
    private Delivery<String> delivery;
    private List<String> receipts;
    private String id = "1";
    private long token;
    private int names;

    private LockService locks() {
        return node.sinkron.locks();
    }

    private ClientSessions sessions() {
        return node.sinkron.internals().clientSessions();
    }

    private LockAdministration admin() {
        return locks().administration();
    }

    private QueueService queues() {
        return node.sinkron.queues();
    }

    private ClientQueues plain() {
        return node.sinkron.internals().clientQueues();
    }

    private String name() {
        return "name-of-the-call-" + names++;
    }

    /** Larger than a call's own bytes, so that an uncharged value shows. */
    private String body() {
        return name().repeat(400);
    }

    private LockRequest request() {
        return LockRequest.exclusive(name()).maxWait(WAIT);
    }

    private void openCaches() {
        cache = node.sinkron.cache("c", Codec.utf8(), Codec.utf8());
        counts = node.sinkron.cache("counts", Codec.utf8(), Codec.longs());
    }

    private void warmUp() {
        openCaches();
        cache.put("warm", "v");
        counts.put("warm", 1L);
        shared = locks().lock(LockRequest.shared("shared"));
        id = queue.send("first");
        queue.send("second");
        delivery = queue.receive(1, WAIT).get(0);
        receipts = node.await(plain().dequeueAsync("q", 1, WAIT, ZERO, "", BRIEF)).stream()
                .map(message -> message.receipt())
                .toList();
        node.await(sessions().openAsync("s", ofMinutes(1), "", BRIEF));
        token = node.await(sessions()
                        .acquireAsync("s", LockRequest.exclusive("held").owner("o"), BRIEF))
                .token();
    }

    static Set<String> refusable() {
        return REFUSABLE.keySet();
    }

    /** An upgrade needs a lock, and so a node that has served. */
    static Stream<String> refusableAtOnce() {
        return refusable().stream().filter(name -> !name.startsWith("LockHandle."));
    }

    static Set<String> givingBack() {
        return GIVING_BACK.keySet();
    }

    @ParameterizedTest
    @MethodSource("refusable")
    void aFloodIsRefusedAndRetainsLittle(String name) {
        warmUp();
        node.stall();
        flood(name);
        Throwable failure = node.failure(Throwable.class, REFUSABLE.get(name).apply(this));
        Throwable ofKey = name.contains("AllAsync") && failure.getCause() != null ? failure.getCause() : failure;
        assertInstanceOf(
                Refusal.Overloaded.class,
                assertInstanceOf(UnavailableException.class, ofKey).refusal());
    }

    /** A refusal that is complete when it is returned runs its continuation, and so the retry, on the same stack. */
    @ParameterizedTest
    @MethodSource("refusable")
    void aRefusalCanBeRetriedInItsContinuation(String name) {
        warmUp();
        FullBudget.limit(node.sinkron, 0);
        CompletableFuture<Integer> deepest = new CompletableFuture<>();
        retry(name, RETRIES, 0, deepest);
        int depth = node.await(deepest);
        assertTrue(depth < RETRIES / 2, () -> depth + " of " + RETRIES + " retries were on one stack");
    }

    private void retry(String name, int left, int depth, CompletableFuture<Integer> deepest) {
        int nested = StackWalker.getInstance().walk(frames -> (int)
                frames.filter(frame -> frame.getMethodName().equals("retry")).count());
        var _ = REFUSABLE.get(name).apply(this).whenComplete((result, failure) -> {
            if (failure == null) {
                deepest.completeExceptionally(new AssertionError("the call was not refused"));
            } else if (left == 0) {
                deepest.complete(depth);
            } else {
                retry(name, left - 1, Math.max(depth, nested), deepest);
            }
        });
    }

    /** Such calls wait for the node's session, or for their cache to open. */
    @ParameterizedTest
    @MethodSource("refusableAtOnce")
    void aFloodOfANodesFirstCallsRetainsLittle(String name) {
        node.stall();
        openCaches();
        flood(name);
    }

    private void flood(String name) {
        FullBudget.limit(node.sinkron, BUDGET_BYTES);
        long before = node.retainedBytes();
        makeCalls(name);
        long full = node.retainedBytes();
        makeCalls(name);
        long more = node.retainedBytes() - full;
        assertTrue(full - before < BUDGET_BYTES * 3 / 2, () -> "the calls retain " + (full - before) + " bytes");
        assertTrue(more < ROUNDS * CALLS_PER_ROUND * 16, () -> "further calls retain " + more + " bytes more");
    }

    private void makeCalls(String name) {
        for (int round = 0; round < ROUNDS; round++) {
            for (int i = 0; i < CALLS_PER_ROUND; i++) {
                CompletableFuture<?> call = REFUSABLE.get(name).apply(this);
                if (i / 2 % 2 == 0) {
                    call.cancel(false);
                }
            }
            node.pass(6_500);
        }
    }

    @ParameterizedTest
    @MethodSource("givingBack")
    void givingBackIsNeverRefused(String name) {
        warmUp();
        FullBudget.limit(node.sinkron, 0);
        node.await(GIVING_BACK.get(name).apply(this));
    }

    @Test
    void everyAsynchronousCallIsTriedOrExcused() {
        Set<String> calls = new TreeSet<>();
        Set<Type> seen = new HashSet<>();
        Stream.of(Sinkron.class.getMethods()).forEach(method -> collect(method.getGenericReturnType(), seen, calls));
        collect(Internals.class, seen, calls);
        Set<String> listed = new TreeSet<>(REFUSABLE.keySet());
        listed.addAll(GIVING_BACK.keySet());
        listed.addAll(EXCUSED.keySet());
        assertEquals(
                List.of(), calls.stream().filter(call -> !listed.contains(call)).toList());
    }

    /** Collects the asynchronous methods of a service's type, and of all types that its methods name. */
    private static void collect(Type type, Set<Type> seen, Set<String> calls) {
        if (type instanceof ParameterizedType generic) {
            collect(generic.getRawType(), seen, calls);
            Stream.of(generic.getActualTypeArguments()).forEach(argument -> collect(argument, seen, calls));
        } else if (type instanceof Class<?> owner
                && owner.getPackageName().matches("io\\.sinkron\\.(lock|queue|cache|service.*)")
                && seen.add(owner)) {
            for (Method method : owner.getMethods()) {
                if (CompletionStage.class.isAssignableFrom(method.getReturnType())) {
                    calls.add(method.getDeclaringClass().getSimpleName() + "." + method.getName() + "/"
                            + method.getParameterCount());
                }
                collect(method.getGenericReturnType(), seen, calls);
                Stream.of(method.getGenericParameterTypes()).forEach(parameter -> collect(parameter, seen, calls));
            }
        }
    }
}
