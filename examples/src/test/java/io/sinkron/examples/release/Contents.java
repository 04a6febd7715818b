package io.sinkron.examples.release;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.common.FeatureLevel;
import io.sinkron.lock.ClusterSemaphore;
import io.sinkron.lock.JobAdministration;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.PurgeOptions;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.service.ClientQueues;
import io.sinkron.service.ClientQueues.ClientMessage;
import io.sinkron.service.ClientSessions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * One of everything that a cluster can store. A release writes it, and the present code finds it. The writing methods
 * note what the cluster chose (tokens, receipts, versions) as facts.
 */
final class Contents {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.within(PATIENCE);
    private static final QueueSettings SETTINGS = QueueSettings.defaults()
            .visibilityTimeout(Duration.ofHours(12))
            .maxDeliveries(5)
            .maxLength(1_000)
            .retention(Duration.ofDays(20));
    private static final QueueSettings WINDOW = SETTINGS.deduplicationWindow(Duration.ofDays(3));
    private static final long MAX_BYTES = 10_000;

    private final Sinkron node;
    private final String prefix;
    private final Properties facts;

    /** Begins every name with the prefix, so that a cluster can have the contents twice. */
    Contents(Sinkron node, String prefix, Properties facts) {
        this.node = node;
        this.prefix = prefix + "-";
        this.facts = facts;
    }

    void write() throws Exception {
        writeLocks();
        writeQueues();
        writeCaches();
        writeSecondLevel();
        writeThirdLevel();
        writeFourthLevel();
        writeFifthLevel();
        writeSixthLevel();
        if (node.cluster().status().level() >= FeatureLevel.V8) {
            writeEighthLevel();
        }
        note("counter", node.counters(stock()).add("counter", 41));
    }

    /** Finds everything, and uses it up. */
    void check() throws Exception {
        check(true);
    }

    /**
     * Finds everything, and uses it up.
     *
     * @param isWarm false if the cluster must have discarded its loaded values since they were written
     */
    void check(boolean isWarm) throws Exception {
        checkLocks();
        checkQueues();
        checkCaches(isWarm);
        if (fact("tick") != null) {
            checkSecondLevel();
        }
        if (fact("finished tick") != null) {
            checkThirdLevel();
        }
        if (fact("ready version") != null) {
            checkFourthLevel();
        }
        if (fact("version in line") != null) {
            checkFifthLevel();
        }
        if (fact("failed run") != null) {
            checkSixthLevel();
        }
        if (fact("kept reader") != null) {
            checkEighthLevel();
        }
        if (fact("counter") != null) {
            assertEquals(number("counter") + 1, node.counters(stock()).add("counter", 1));
        }
    }

    private void writeLocks() throws Exception {
        ClientSessions sessions = node.internals().clientSessions();
        for (String session : List.of("first", "second")) {
            get(sessions.openAsync(prefix + session, HOUR, "label of " + session, OPTIONS));
        }
        note("token", acquire("first", LockRequest.exclusive(prefix + "held"), OPTIONS.idempotent("key")));
        acquire("first", LockRequest.exclusive(prefix + "held"), OPTIONS);
        acquire("first", LockRequest.shared(prefix + "shared"), OPTIONS);
        acquire("second", LockRequest.shared(prefix + "shared"), OPTIONS);
        node.locks()
                .lock(LockRequest.exclusive(prefix + "nightly").holdAtLeast(Duration.ofDays(7)))
                .close();
        ClusterSemaphore semaphore = node.locks().openSession(HOUR, "permits").semaphore(prefix + "permits", 3);
        semaphore.acquire(PATIENCE);
        note("last token", semaphore.acquire(PATIENCE).fencingToken());
        LockRequest waiting =
                LockRequest.exclusive(prefix + "held").owner("owner").maxWait(LockRequest.MAX_WAIT);
        CompletableFuture<?> waiter = sessions.acquireAsync(prefix + "second", waiting, OPTIONS);
        await(() -> !status("held").waiters().isEmpty());
        assertFalse(waiter.isDone());
    }

    private void checkLocks() throws Exception {
        ClientSessions sessions = node.internals().clientSessions();
        assertEquals(
                HOUR, get(sessions.keepAliveAsync(prefix + "second", OPTIONS)).timeToLive());
        LockStatus.Holder holder = status("held").holders().get(0);
        assertEquals(
                List.of(prefix + "first", number("token"), 2),
                List.of(holder.owner().session(), holder.token(), holder.holds()));
        assertEquals(
                number("token"), acquire("first", LockRequest.exclusive(prefix + "held"), OPTIONS.idempotent("key")));
        assertEquals(
                1,
                get(sessions.releaseAsync(prefix + "first", "owner", prefix + "held", number("token"), OPTIONS)),
                "the repeated acquire had no effect");
        assertEquals(
                List.of(LockMode.SHARED, LockMode.SHARED),
                status("shared").holders().stream().map(LockStatus.Holder::mode).toList());
        assertTrue(status("nightly").keptMillis() > Duration.ofDays(6).toMillis());
        assertEquals(Optional.empty(), node.locks().tryLock(prefix + "nightly"));

        ClusterSemaphore semaphore = node.locks().semaphore(prefix + "permits", 3);
        try (LockHandle last = semaphore.tryAcquire().orElseThrow()) {
            assertTrue(last.fencingToken() > number("last token"));
            assertEquals(Optional.empty(), semaphore.tryAcquire());
        }
    }

    private long acquire(String session, LockRequest request, CallOptions options) throws Exception {
        return get(node.internals().clientSessions().acquireAsync(prefix + session, request.owner("owner"), options))
                .token();
    }

    private LockStatus status(String lock) {
        return node.locks().administration().status(prefix + lock);
    }

    private void writeQueues() throws Exception {
        ClientQueues client = node.internals().clientQueues();
        MessageQueue<String> jobs = queue("jobs");
        jobs.configure(SETTINGS.deadLetterQueue(prefix + "dead"));
        queue("dead").configure(SETTINGS.maxLength(1));
        for (String body : List.of("acked", "in flight", "dead", "leaving", "retried")) {
            jobs.send(body);
        }
        List<String> receipts =
                get(client.dequeueAsync(prefix + "jobs", 5, Duration.ZERO, Duration.ZERO, "", OPTIONS)).stream()
                        .map(ClientMessage::receipt)
                        .toList();
        get(client.ackAsync(prefix + "jobs", receipts.subList(0, 1), OPTIONS));
        note("receipt", receipts.get(1));
        get(client.nackAsync(prefix + "jobs", receipts.subList(2, 3), Duration.ZERO, true, "broken", OPTIONS));
        await(() -> queue("dead").stats().ready() == 1 && jobs.stats().leaving() == 0);
        get(client.nackAsync(prefix + "jobs", receipts.subList(3, 4), Duration.ZERO, true, "broken", OPTIONS));
        get(client.nackAsync(prefix + "jobs", receipts.subList(4, 5), Duration.ZERO, false, "", OPTIONS));
        jobs.send(Message.of("urgent").priority(9).header("kind", "grüße").timeToLive(Duration.ofDays(10)));
        note("deduplicated", jobs.send(Message.of("group 1").group("g").deduplicationId("d")));
        note("keyed", get(jobs.sendAsync(Message.of("group 2").group("g"), OPTIONS.idempotent("key"))));
        note("delayed", jobs.send(Message.of("delayed").delay(Duration.ofDays(10))));

        queue("paused").send("plain");
        node.queues().pause(prefix + "paused");
        queue("dropped").send("gone");
        node.queues().drop(prefix + "dropped");
    }

    private void checkQueues() throws Exception {
        MessageQueue<String> jobs = queue("jobs");
        QueueStats stats = jobs.stats();
        assertEquals(SETTINGS.deadLetterQueue(prefix + "dead"), stats.settings());
        assertEquals(
                List.of(4L, 1L, 1L, 9L, 1L),
                List.of(stats.ready(), stats.inFlight(), stats.leaving(), stats.enqueued(), stats.acked()),
                stats::toString);
        assertEquals(
                List.of("in flight"),
                jobs.peek(MessageState.IN_FLIGHT, "", 10).messages().stream()
                        .map(QueuedMessage::value)
                        .toList());
        assertEquals(fact("deduplicated"), jobs.send(Message.of("again").deduplicationId("d")));
        assertEquals(fact("keyed"), get(jobs.sendAsync(Message.of("group 2").group("g"), OPTIONS.idempotent("key"))));
        assertEquals(
                1,
                get(node.internals().clientQueues().ackAsync(prefix + "jobs", List.of(fact("receipt")), OPTIONS))
                        .count());

        assertEquals(Map.of("kind", "grüße"), take(jobs, "urgent").headers());
        assertEquals(1, take(jobs, "retried").failures());
        assertEquals(Optional.of("g"), take(jobs, "group 1").group());
        take(jobs, "group 2");
        assertEquals(List.of(), jobs.receive(1, Duration.ZERO));
        assertTrue(jobs.reschedule(fact("delayed"), Duration.ZERO));
        take(jobs, "delayed");
        assertTrue(take(queue("dead"), "dead").headers().containsValue("broken"));
        take(queue("dead"), "leaving");

        assertEquals(List.of(), queue("paused").receive(1, Duration.ZERO));
        node.queues().resume(prefix + "paused");
        take(queue("paused"), "plain");
        assertTrue(node.queues().queues("", 100).queues().stream()
                .noneMatch(queue -> queue.queue().endsWith("dropped")));
    }

    /** An owner of release 2.0.0 or later adds the default dead-letter queue to settings that name none. */
    private void assertSettings(String name, QueueSettings expected) {
        QueueSettings found = queue(name).stats().settings();
        if (!found.equals(expected)) {
            assertEquals(expected.deadLetterQueue("sinkron:dead:" + prefix + name), found);
        }
    }

    private MessageQueue<String> queue(String name) {
        return node.queue(prefix + name, Codec.utf8());
    }

    private static Delivery<String> take(MessageQueue<String> queue, String expected) {
        Delivery<String> delivery = queue.receive(1, Duration.ofSeconds(30)).get(0);
        assertEquals(expected, delivery.value());
        assertTrue(delivery.ack());
        return delivery;
    }

    private void writeCaches() {
        note("unnamed", node.cache().put(Bytes.utf8(prefix + "key"), Bytes.utf8("value")));
        CoherentCache<String, Long> stock = stock();
        note("invalidated", stock.put("invalidated", 1L));
        stock.invalidateAll();
        note("apples", stock.put("apples", 7L));
        stock.put("expiring", 8L, Duration.ofDays(1));
        note("expiry", stock.getEntry("expiring").orElseThrow().expiresAtMillis());
        note("removed", stock.put("removed", 9L));
        stock.remove("removed");
        pages().get("/index", key -> "loaded");
    }

    private void checkCaches(boolean isWarm) {
        CacheEntry<Bytes> unnamed =
                node.cache().getEntry(Bytes.utf8(prefix + "key")).orElseThrow();
        assertEquals(List.of(Bytes.utf8("value"), number("unnamed")), List.of(unnamed.value(), unnamed.version()));
        CoherentCache<String, Long> stock = stock();
        assertEquals(Optional.of(7L), stock.get("apples"));
        assertTrue(stock.replaceIfVersion("apples", number("apples"), 6L));
        assertEquals(number("expiry"), stock.getEntry("expiring").orElseThrow().expiresAtMillis());
        for (String gone : List.of("invalidated", "removed")) {
            assertEquals(Optional.empty(), stock.get(gone));
            assertTrue(stock.put(gone, 0L) > number(gone), gone);
        }
        assertEquals(isWarm ? "loaded" : "loaded again", pages().get("/index", key -> "loaded again"));
    }

    private void writeSecondLevel() {
        note("tick", 7);
        assertTrue(node.locks().runOnce(prefix + "job", number("tick"), lock -> {}));
        queue("window").configure(WINDOW);
        note("in window", queue("window").send(Message.of("first").deduplicationId("d")));
        take(queue("window"), "first");
    }

    private void checkSecondLevel() {
        assertFalse(node.locks().runOnce(prefix + "job", number("tick"), lock -> {}));
        assertTrue(node.locks().runOnce(prefix + "job", number("tick") + 1, lock -> {}));
        assertSettings("window", WINDOW);
        assertEquals(fact("in window"), queue("window").send(Message.of("again").deduplicationId("d")));
    }

    private void writeThirdLevel() throws Exception {
        note("finished tick", 7);
        assertTrue(node.locks().runUntilDone(LockRequest.exclusive(prefix + "invoices"), 7, lock -> {}));
        acquire("first", LockRequest.exclusive(prefix + "labelled").label("the importer"), OPTIONS);

        MessageQueue<String> waiting = queue("waiting");
        waiting.configure(SETTINGS.maxBytes(MAX_BYTES));
        note("postponed", waiting.send(Message.of("postponed").group("g")));
        waiting.send(Message.of("after it").group("g"));
        waiting.receive(1, Duration.ofSeconds(30)).get(0).postpone(Duration.ofDays(10));
        queue("latest").sendLatest("doc", "old version", Duration.ofDays(10));

        bounded().put("session", "signed in");
        kept().get("loaded", key -> "kept");
        get(stock().mergeAsync("counted", 1L, Long::sum, PutOptions.DEFAULT, OPTIONS.idempotent("once")));
    }

    private void checkThirdLevel() throws Exception {
        LockRequest invoices = LockRequest.exclusive(prefix + "invoices");
        assertFalse(node.locks().runUntilDone(invoices, number("finished tick"), lock -> {}));
        assertTrue(node.locks().runUntilDone(invoices, number("finished tick") + 1, lock -> {}));
        String timeout = assertThrows(
                        LockTimeoutException.class, () -> node.locks().lock(prefix + "labelled", Duration.ofMillis(1)))
                .getMessage();
        assertTrue(timeout.contains("the importer"), timeout);

        MessageQueue<String> waiting = queue("waiting");
        assertSettings("waiting", SETTINGS.maxBytes(MAX_BYTES));
        assertThrows(QueueFullException.class, () -> waiting.send("x".repeat(9_500)));
        assertEquals(List.of(), waiting.receive(1, Duration.ZERO));
        assertTrue(waiting.reschedule(fact("postponed"), Duration.ZERO));
        assertEquals(1, take(waiting, "postponed").attempt());
        take(waiting, "after it");
        queue("latest").sendLatest("doc", "new version", Duration.ZERO);
        take(queue("latest"), "new version");
        assertEquals(0, queue("latest").stats().delayed());

        assertEquals(Optional.of("signed in"), bounded().get("session"));
        assertEquals("kept", kept().get("loaded", key -> "loaded again"));
        get(stock().mergeAsync("counted", 1L, Long::sum, PutOptions.DEFAULT, OPTIONS.idempotent("once")));
        assertEquals(Optional.of(1L), stock().get("counted"));
    }

    private void writeFourthLevel() throws Exception {
        acquire("first", LockRequest.shared(prefix + "upgraded"), OPTIONS);
        note("upgraded", acquire("first", LockRequest.exclusive(prefix + "upgraded"), OPTIONS));

        queue("versions").sendLatest("doc", "first version", Duration.ZERO);
        queue("versions").sendLatest("doc", "second version", Duration.ZERO);
        note("ready version", "second version");

        queue("groups").send(Message.of("plain").group("g"));
        queue("groups").send(Message.of("urgent").group("g").priority(9));

        queue("narrow").configure(SETTINGS.maxLength(1).deadLetterQueue(prefix + "unused"));
        List.of("moved", "waits", "waits too").forEach(queue("failed")::send);
        assertEquals(3, node.queues().redrive(prefix + "failed", prefix + "narrow", 0));
        await(() -> queue("failed").stats().leaving() == 2);
    }

    private void checkFourthLevel() throws Exception {
        ClientSessions sessions = node.internals().clientSessions();
        assertEquals(LockMode.EXCLUSIVE, status("upgraded").holders().get(0).mode());
        get(sessions.downgradeAsync(prefix + "first", "owner", prefix + "upgraded", number("upgraded"), OPTIONS));
        assertEquals(LockMode.SHARED, status("upgraded").holders().get(0).mode());

        assertEquals(
                List.of(fact("ready version")),
                queue("versions").peek(MessageState.READY, "", 10).messages().stream()
                        .map(QueuedMessage::value)
                        .toList());
        queue("versions").sendLatest("doc", "third version", Duration.ZERO);
        take(queue("versions"), "third version");
        assertEquals(0, queue("versions").stats().ready());

        take(queue("groups"), "plain");
        take(queue("groups"), "urgent");

        assertTrue(node.queues().queues("", 100).queues().stream()
                .anyMatch(queue -> queue.queue().equals(prefix + "unused")));
        List.of("moved", "waits", "waits too").forEach(body -> take(queue("narrow"), body));
    }

    private void writeFifthLevel() throws Exception {
        queue("line").sendLatest("doc", "first version", Duration.ZERO);
        queue("line").send("sent in between");
        queue("line").sendLatest("doc", "second version", Duration.ZERO);
        note("version in line", "second version");

        queue("mixed").send(Message.of("plain").group("g"));
        queue("mixed").send(Message.of("urgent").group("g").priority(9));
        assertEquals(2, node.queues().redrive(prefix + "mixed", prefix + "redriven", 0));
        await(() -> queue("mixed").stats().leaving() == 0);

        queue("tight").configure(SETTINGS.maxLength(1));
        List.of("moved", "discarded").forEach(queue("purged")::send);
        assertEquals(2, node.queues().redrive(prefix + "purged", prefix + "tight", 0));
        await(() -> queue("purged").stats().leaving() == 1);
        assertEquals(
                1,
                node.queues().purge(prefix + "purged", PurgeOptions.defaults().discardRedriven(true)));
    }

    private void checkFifthLevel() {
        take(queue("line"), fact("version in line"));
        take(queue("line"), "sent in between");

        take(queue("redriven"), "plain");
        take(queue("redriven"), "urgent");

        assertEquals(0, queue("purged").stats().leaving());
        take(queue("tight"), "moved");
        assertEquals(0, queue("tight").stats().ready());
    }

    private void writeSixthLevel() throws Exception {
        String name = prefix + "report";
        JobAdministration jobs = node.locks().jobs();
        AtomicInteger runs = new AtomicInteger();
        JobTimer timer = node.locks().schedule(name, Schedule.every(Duration.ofSeconds(2)), (due, lock) -> {
            if (runs.incrementAndGet() > 1) {
                throw new IllegalStateException("broken");
            }
        });
        await(() -> runs.get() > 1 && jobs.status(name).isFailing());
        timer.close();
        note("failed run", jobs.pause(name).lastFailure().orElseThrow().tick());
    }

    private void checkSixthLevel() {
        JobStatus job = node.locks().jobs().status(prefix + "report");
        assertTrue(job.isPaused());
        assertEquals(number("failed run"), job.lastFailure().orElseThrow().tick());
        assertTrue(job.lastSuccess().orElseThrow().tick() < number("failed run"));
        assertFalse(node.locks().jobs().resume(prefix + "report").isPaused());
    }

    private void writeEighthLevel() throws Exception {
        long revoked = acquire("first", LockRequest.shared(prefix + "readers"), OPTIONS);
        LockOwner reader = status("readers").holders().getFirst().owner();
        note("kept reader", acquire("second", LockRequest.shared(prefix + "readers"), OPTIONS));
        node.locks().administration().forceRelease(prefix + "readers", reader, revoked);

        queue("failing").send("dead by default");
        queue("failing").receive(1, Duration.ofSeconds(30)).getFirst().reject("broken");
        await(() -> defaultDeadLetters().stats().ready() == 1);
    }

    private void checkEighthLevel() {
        assertEquals(
                List.of(List.of(prefix + "second", number("kept reader"))),
                status("readers").holders().stream()
                        .map(holder -> List.of(holder.owner().session(), holder.token()))
                        .toList());
        assertTrue(take(defaultDeadLetters(), "dead by default").headers().containsValue("broken"));
    }

    private MessageQueue<String> defaultDeadLetters() {
        return node.queue("sinkron:dead:" + prefix + "failing", Codec.utf8());
    }

    /** Loads a value that the caller then outdates by restarting several members together. */
    void writeOutdated() {
        pages().get("/outdated", key -> "outdated");
    }

    /** Checks that the cluster remembers which values it has outdated, as it does from feature level 7 on. */
    void checkOutdated() {
        assertEquals("loaded again", pages().get("/outdated", key -> "loaded again"));
    }

    private CoherentCache<String, String> bounded() {
        return node.cache(
                CacheConfig.builder(prefix + "bounded").maxStoredBytes(1 << 20).build());
    }

    private CoherentCache<String, String> kept() {
        return node.cache(CacheConfig.builder(prefix + "kept").keepLoaded(true).build());
    }

    private CoherentCache<String, Long> stock() {
        return node.cache(prefix + "stock", Codec.utf8(), Codec.longs());
    }

    private CoherentCache<String, String> pages() {
        return node.cache(CacheConfig.builder(prefix + "pages")
                .maxIdle(Duration.ofDays(1))
                .build());
    }

    private void note(String name, Object value) {
        facts.setProperty(prefix + name, value.toString());
    }

    private String fact(String name) {
        return facts.getProperty(prefix + name);
    }

    private long number(String name) {
        return Long.parseLong(fact(name));
    }

    private static <T> T get(CompletableFuture<T> call) throws Exception {
        return call.get(2 * PATIENCE.toSeconds(), SECONDS);
    }

    static void await(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "the condition never held");
            Thread.sleep(10);
        }
    }
}
