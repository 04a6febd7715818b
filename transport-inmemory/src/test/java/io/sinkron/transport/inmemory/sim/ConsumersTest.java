package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.TestLog;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageHandler;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.ApplicationWorkload;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A message that no handler has begun isn't being worked on, and no result of a handler is lost. In virtual time. */
class ConsumersTest {
    private static final String JOBS = "jobs";
    private static final ConsumerOptions DEFAULTS = ConsumerOptions.defaults();
    private static final long FOR_GOOD = Duration.ofDays(1).toMillis();

    /** After this time of a script, the simulation's own probes and changes of the view write no entry. */
    private static final long SETTLING_MILLIS = 2_000;

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.sinkron.service");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Script script = new Script();

    /** The messages whose handlers have begun, in order. */
    private final List<String> begun = new ArrayList<>();

    private int nodes = 1;
    private boolean hasStoreOutside;

    @BeforeEach
    void listen() {
        log.start();
        logger.setLevel(Level.WARN);
        logger.setAdditive(false);
        TestLog.awaitWritten();
        logger.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(log);
        logger.setAdditive(true);
        logger.setLevel(null);
    }

    // Crashes

    /** The poison comes first, or in the middle of a stream that the consumer receives far ahead. */
    @ParameterizedTest
    @CsvSource({"0, 1", "40, 1", "40, 4"})
    @Tag("slow")
    void aJobThatCrashesItsWorkersIsGivenUpAlone(int before, int concurrency) {
        nodes = 3;
        Map<String, Integer> firstAttempts = new HashMap<>();
        Set<String> done = new HashSet<>();
        script.atEachStartOfTheLast = () -> queueAt(2)
                .subscribe(
                        job -> {
                            firstAttempts.putIfAbsent(job.value(), job.attempt());
                            if (job.value().equals("poison")) {
                                crash(2);
                            }
                            sleep(2);
                            done.add(job.value());
                        },
                        DEFAULTS.concurrency(concurrency));
        play(() -> {
            jobs().configure(QueueSettings.defaults().maxDeliveries(1));
            List<Message<String>> all = new ArrayList<>(numbered(before + 20));
            all.add(before, Message.of("poison"));
            jobs().sendAll(all);
            await(
                    300_000,
                    () -> done.size() == before + 20
                            && firstAttempts.containsKey("poison")
                            && statsAcrossCrashes().dead() > 0);
            assertEquals(1, statsAcrossCrashes().dead());
            assertEquals(Set.of(1), Set.copyOf(firstAttempts.values()), "waiting costs no delivery");
        });
    }

    @Test
    void aSuspectRunsAloneAndOnlyBegunMessagesHaveBeenCounted() {
        nodes = 3;
        play(() -> {
            jobs().sendAll(numbered(2));
            queueAt(2).subscribe(job -> sleep(FOR_GOOD));
            sleep(500);
            script.nodes().get(2).crash(false);
            sleep(6_000);
            jobs().send("2");
            List<String> story = new ArrayList<>();
            jobs().subscribe(
                            job -> {
                                story.add(job.value() + " attempt " + job.attempt()
                                        + (job.isRedelivered() ? " again" : ""));
                                sleep(1_000);
                                story.add("end");
                            },
                            DEFAULTS.concurrency(4));
            await(3_000, () -> story.size() == 6);
            story.subList(2, 4).sort(null); // two threads begin these at the same time
            assertEquals(List.of("0 attempt 2 again", "end", "1 attempt 1", "2 attempt 1", "end", "end"), story);
            script.nodes().get(2).start();
        });
    }

    @Test
    void anIdleWorkerThatDiedCostsTheNextMessageNothing() {
        nodes = 3;
        play(() -> {
            jobs().configure(QueueSettings.defaults());
            int worker = node(0).queues()
                            .status(JOBS)
                            .owner()
                            .equals(script.nodes().get(2).id())
                    ? 1
                    : 2;
            queueAt(worker).subscribe(this::note);
            sleep(500);
            script.nodes().get(worker).crash(false);
            jobs().send("job");
            assertEquals(List.of("job", 1, 0), counts(receiveOne()));
            script.nodes().get(worker).start();
        });
    }

    // Messages that wait

    @Test
    void messagesDontWaitBehindAHungHandlerAndItIsLogged() {
        play(() -> {
            List<Message<String>> all = new ArrayList<>(numbered(130));
            all.add(100, Message.of("hangs"));
            jobs().sendAll(all);
            jobs().subscribe(job -> {
                note(job);
                sleep(job.value().equals("hangs") ? FOR_GOOD : 0);
            });
            await(2_000, () -> begun.contains("hangs"));
            assertTrue(jobs().stats().inFlight() > 1, "fast handlers are served ahead");
            sleep(300);
            List<Delivery<String>> others = jobs().receive(100, Duration.ZERO);
            assertEquals(30, others.size());
            assertEquals(List.of("100", 1, 0), counts(others.get(0)));
            others.forEach(Delivery::ack);
            sleep(70_000);
            assertEquals(1, jobs().stats().inFlight(), "the handler keeps its own message");
            assertEquals(2, logged("has run for").size());
            assertTrue(Objects.requireNonNull(logged("has run for 30 s").get(0).getThrowableProxy())
                            .getStackTraceElementProxyArray()
                            .length
                    > 0);
        });
    }

    @Test
    void aSingleConsumerKeepsTheOrderWhenItGivesMessagesBack() {
        nodes = 3;
        play(() -> {
            jobs().sendAll(numbered(300));
            jobs().subscribe(job -> {
                note(job);
                sleep(begun.size() % 37 == 0 ? 150 : 0);
            });
            await(20_000, () -> begun.size() == 300);
            assertEquals(numbered(300).stream().map(Message::value).toList(), begun);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"pause", "purge", "priority"})
    void aChangeOfTheQueueTakesEffectAtOnce(String change) {
        play(() -> {
            jobs().sendAll(numbered(100));
            jobs().subscribe(job -> {
                note(job);
                sleep(20);
            });
            await(5_000, () -> begun.size() == 30);
            switch (change) {
                case "pause" -> node(0).queues().pause(JOBS);
                case "purge" -> node(0).queues().purge(JOBS);
                default -> jobs().send(Message.of("urgent").priority(9));
            }
            int before = begun.size();
            sleep(1_000);
            int since = (change.equals("priority") ? begun.indexOf("urgent") : begun.size()) - before;
            assertTrue(since >= 0 && since <= 5, since + " handlers of 20 ms began after the change");
        });
    }

    @ParameterizedTest
    @CsvSource({"3, 10, 3", "512, 1000000, 4"})
    void prefetchAndBytesBoundTheMessagesThatWait(int prefetch, int bytes, int most) {
        play(() -> {
            for (int i = 0; i < 16; i++) {
                jobs().send("x".repeat(bytes));
            }
            jobs().subscribe(
                            job -> {
                                begun.add("");
                                sleep(begun.size() < 8 ? 0 : FOR_GOOD);
                            },
                            DEFAULTS.prefetch(prefetch));
            await(5_000, () -> begun.size() == 8);
            QueueStats stats = jobs().stats();
            long waiting = stats.inFlight() + stats.acked() - begun.size();
            assertTrue(waiting > 0 && waiting <= most, waiting + " wait");
        });
    }

    @Test
    void noHandlerBeginsAnExpiredMessage() {
        play(() -> {
            jobs().subscribe(job -> {
                note(job);
                sleep(job.value().equals("slow") ? 90 : 0);
            });
            jobs().sendAll(numbered(50));
            await(2_000, () -> begun.size() == 50);
            jobs().sendAll(List.of(
                    Message.of("slow"), Message.of("expires").timeToLive(Duration.ofMillis(80)), Message.of("last")));
            await(2_000, () -> begun.contains("last"));
            sleep(15_000);
            jobs().send(Message.of("in time").timeToLive(Duration.ofSeconds(1)));
            sleep(1_000);
            assertEquals(List.of("slow", "last", "in time"), begun.subList(50, begun.size()));
        });
    }

    // Round trips

    /** Far from the leader, quick messages come in full windows of 513. Those of 1 ms come in half windows of 24. */
    @ParameterizedTest
    @CsvSource({"5, 25000, 2000, 4", "1000, 0, 500, 24"})
    void anAcknowledgementAndTheNextReceiveAreOneEntry(int handlerMicros, int linkMicros, int messages, int most) {
        nodes = 3;
        play(() -> {
            sleep(SETTLING_MILLIS);
            for (SimulatedNode from : script.nodes()) {
                for (SimulatedNode to : script.nodes()) {
                    script.clients().world().network().slow(from.id(), to.id(), linkMicros * 1_000L);
                }
            }
            queueAt(1).subscribe(job -> {
                note(job);
                process(1).sleep(Duration.ofNanos(handlerMicros * 1_000L));
            });
            jobs().sendAll(numbered(100));
            sleep(500);
            node(0).queues().pause(JOBS);
            for (int sent = 0; sent < messages; sent += 500) {
                jobs().sendAll(numbered(500));
            }
            node(0).queues().resume(JOBS);
            long before = entries();
            sleep(700);
            assertTrue(entries() - before <= most, (entries() - before) + " entries");
            assertEquals(100 + messages, jobs().stats().acked());
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aWaitingHandlerBeginsWithTheEntryOfTheSend(int worker) {
        nodes = 3;
        play(() -> {
            sleep(SETTLING_MILLIS);
            List<Long> entriesAtTheBeginning = new ArrayList<>();
            queueAt(worker).subscribe(job -> entriesAtTheBeginning.add(entries()));
            for (String first : List.of("shows that the handler is fast", "shows that it waits")) {
                jobs().send(first);
                sleep(50);
            }
            for (int sender = 0; sender < nodes; sender++) {
                entriesAtTheBeginning.clear();
                long before = entries();
                queueAt(sender).send("job");
                sleep(50);
                assertEquals(List.of(before + 1), entriesAtTheBeginning);
                assertEquals(before + 2, entries(), "the acknowledgement; the empty receive has none");
            }
        });
    }

    @Test
    void theNextMessageOfAGroupDoesNotWaitForTheNextReceive() {
        play(() -> {
            jobs().subscribe(job -> {
                note(job);
                sleep(1);
            });
            jobs().sendAll(numbered(20));
            sleep(200);
            List<Message<String>> all = new ArrayList<>(numbered(100));
            all.addAll(
                    0,
                    List.of(Message.of("first").group("g"), Message.of("second").group("g")));
            jobs().sendAll(all);
            await(100, () -> begun.size() == 30);
            assertEquals("second", receiveOne().value());
        });
    }

    // Interrupts

    private void stopAtAnInterrupt(Delivery<String> job) {
        note(job);
        try {
            sleep(FOR_GOOD);
        } catch (InterruptedException stopping) {
            begun.add("interrupted");
            Thread.currentThread().interrupt();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHandlerThatReturnsWithItsInterruptFlagSetGivesItsMessageBack(boolean closesTheNode) {
        nodes = 3;
        play(() -> {
            jobs().send("export");
            QueueConsumer consumer =
                    queueAt(1).subscribe(this::stopAtAnInterrupt, DEFAULTS.closeTimeout(Duration.ofSeconds(1)));
            await(2_000, () -> !begun.isEmpty());
            AutoCloseable closed = closesTheNode ? node(1) : consumer;
            runAt(1, closed::close);
            assertEquals(List.of("export", 2, 0), counts(receiveOne()));
        });
    }

    @Test
    void anInterruptThatTheHandlerSetsItselfGivesTheMessageBackToo() {
        play(() -> {
            jobs().send("job");
            jobs().subscribe(job -> {
                begun.add(counts(job).toString());
                if (job.attempt() == 1) {
                    Thread.currentThread().interrupt();
                }
            });
            await(2_000, () -> jobs().stats().acked() == 1);
            assertEquals(List.of("[job, 1, 0]", "[job, 2, 0]"), begun);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHandlerAtItsLimitIsInterruptedAndItsMessageFails(boolean ignoresTheInterrupt) {
        play(() -> {
            jobs().configure(QueueSettings.defaults().maxDeliveries(1).deadLetterQueue("failed"));
            jobs().send("job");
            jobs().subscribe(
                            job -> {
                                stopAtAnInterrupt(job);
                                if (ignoresTheInterrupt && Thread.interrupted()) {
                                    sleep(FOR_GOOD);
                                }
                            },
                            DEFAULTS.handlerTimeout(Duration.ofSeconds(2)));
            sleep(1_900);
            assertEquals(List.of("job"), begun);
            assertEquals("handler-timeout", reasonOfTheDeadLetter());
            assertEquals(List.of("job", "interrupted"), begun);
        });
    }

    @Test
    void aHandlerIsInterruptedBeforeItsMessageTimesOutInAStoreThatIsAway() {
        hasStoreOutside = true;
        play(() -> {
            jobs().send("job");
            jobs().subscribe(this::stopAtAnInterrupt);
            await(2_000, () -> !begun.isEmpty());
            script.clients().world().store().away(true);
            sleep(50_000);
            assertEquals(List.of("job"), begun);
            sleep(9_000);
            assertEquals(List.of("job", "interrupted"), begun);
            script.clients().world().store().away(false);
        });
    }

    @Test
    void aHandlerCannotShortenItsDeliveryAndIsToldOfAPurge() {
        play(() -> {
            jobs().send("job");
            jobs().subscribe(job -> {
                job.extend(Duration.ofSeconds(1));
                stopAtAnInterrupt(job);
            });
            await(2_000, () -> !begun.isEmpty());
            assertEquals(List.of(), jobs().receive(1, Duration.ofSeconds(5)));
            node(0).queues().purge(JOBS);
            await(21_000, () -> begun.contains("interrupted"));
        });
    }

    // Results

    @Test
    void aFailureIsLoggedWithItsStackTraceAndItsReasonIsCut() {
        play(() -> {
            jobs().configure(QueueSettings.defaults().maxDeliveries(1).deadLetterQueue("failed"));
            jobs().subscribe(job -> {
                if (job.value().equals("throws")) {
                    throw new IllegalStateException("\ud83d" + "😀".repeat(1_000));
                }
                job.reject("a" + "😀".repeat(1_000));
            });
            jobs().send("throws");
            assertEquals("java.lang.IllegalStateException: ?" + "😀".repeat(247), reasonOfTheDeadLetter());
            assertEquals(
                    IllegalStateException.class.getName(),
                    Objects.requireNonNull(logged("failed on").get(0).getThrowableProxy())
                            .getClassName());
            jobs().send("rejected");
            assertEquals("a" + "😀".repeat(255), reasonOfTheDeadLetter());
        });
    }

    @Test
    void aRetryWithAWrongDelayIsAFailureOfTheHandler() {
        play(() -> {
            jobs().configure(QueueSettings.defaults().maxDeliveries(1).deadLetterQueue("failed"));
            jobs().send("job");
            jobs().subscribe(job ->
                    assertTrue(job.retryAsync(Duration.ofDays(31)).isCompletedExceptionally()));
            assertTrue(reasonOfTheDeadLetter().contains("delay is"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"return", "throw", "ack", "reject"})
    void aResultThatTheStoreMissesIsRepeated(String result) {
        hasStoreOutside = true;
        play(() -> {
            jobs().configure(QueueSettings.defaults().maxDeliveries(1));
            jobs().send("job");
            jobs().subscribe(job -> {
                note(job);
                script.clients().world().store().away(true);
                switch (result) {
                    case "throw" -> throw new IllegalStateException("fails");
                    case "ack" -> assertFalse(job.ackAsync().isDone());
                    case "reject" -> job.reject("wrong");
                    default -> {}
                }
            });
            sleep(12_000);
            script.clients().world().store().away(false);
            sleep(3_000);
            QueueStats stats = jobs().stats();
            assertEquals(1, result.equals("return") || result.equals("ack") ? stats.acked() : stats.dead());
            assertEquals(List.of("job"), begun);
            assertEquals(
                    result.equals("ack") || result.equals("reject") ? 1 : 0,
                    logged("could not acknowledge, retry or reject").size());
        });
    }

    @Test
    void aResultThatComesTooLateIsLogged() {
        play(() -> {
            jobs().send("job");
            jobs().subscribe(job -> node(0).queues().purge(JOBS));
            await(2_000, () -> !logged("did not record the result").isEmpty());
        });
    }

    // Closing

    @Test
    void closingANodeStopsAllConsumersFirstAndGivesEachItsCloseTimeout() {
        nodes = 3;
        play(() -> {
            Map<String, Long> secondsUntilTheEnd = new HashMap<>();
            long start = millis();
            Map<String, Integer> closeTimeouts = Map.of("a", 20, "b", 8, "c", 3);
            for (String name : List.of("a", "b", "c")) {
                node(0).queue(name, Codec.utf8()).sendAll(numbered(2));
                MessageHandler<String> handler = job -> {
                    note(job);
                    try {
                        sleep(10_000);
                    } finally {
                        secondsUntilTheEnd.put(name, (millis() - start) / 1_000);
                    }
                };
                node(1).queue(name, Codec.utf8())
                        .subscribe(handler, DEFAULTS.closeTimeout(Duration.ofSeconds(closeTimeouts.get(name))));
            }
            await(900, () -> begun.size() == 3);
            Sinkron closed = node(1);
            runAt(1, closed::close);
            assertEquals(Map.of("a", 10L, "b", 8L, "c", 3L), secondsUntilTheEnd);
            assertEquals(List.of("0", "0", "0"), begun);
            assertThrows(
                    UnavailableException.class,
                    () -> closed.queue("a", Codec.utf8()).subscribe(this::note));
            assertEquals(1, node(0).queues().status("a").stats().acked());
            assertEquals(2, node(0).queues().status("b").stats().ready());
        });
    }

    /** The close meets each step: a receive, a confirmation, acknowledgements under way and gathered ones. */
    @ParameterizedTest
    @CsvSource({"0, false", "2, false", "1, true"})
    void aClosedSessionEndsAfterItsConsumerHasSettledAndGivenBack(int worker, boolean isOutside) {
        int messages = 20;
        nodes = 3;
        hasStoreOutside = isOutside;
        play(() -> {
            for (int micros = 0; micros < 8_000; micros += 500) {
                begun.clear();
                Duration untilTheClose = Duration.ofNanos(micros * 1_000L);
                jobs().sendAll(numbered(messages));
                runAt(worker, () -> {
                    try (LockSession session = node(worker).locks().openSession()) {
                        queueAt(worker).subscribe(this::note, DEFAULTS.session(session));
                        process(worker).sleep(untilTheClose);
                    }
                });
                sleep(50);
                List<Delivery<String>> rest = jobs().receive(messages, Duration.ZERO);
                while (!rest.isEmpty()) {
                    for (Delivery<String> job : rest) {
                        assertEquals(1, job.attempt(), job + " after a close at " + untilTheClose);
                        note(job);
                        var _ = job.ackAsync();
                    }
                    rest = jobs().receive(messages, Duration.ZERO);
                }
                assertEquals(messages, begun.size(), "each is handled once after a close at " + untilTheClose);
            }
        });
    }

    // Settings

    @Test
    void aSecondConfigureWarnsOfTheSettingsThatItRemoves() {
        play(() -> {
            QueueSettings first =
                    QueueSettings.defaults().deadLetterQueue("failed").maxLength(10);
            jobs().configure(first);
            jobs().configure(first.maxLength(20));
            jobs().reconfigure(settings -> settings.maxLength(0));
            assertEquals(List.of(), logged("configure"));
            jobs().configure(QueueSettings.defaults().maxDeliveries(3));
            assertEquals(1, logged("has removed deadLetterQueue=failed;").size());
        });
    }

    // The script and its tools

    /** Runs steps on a thread of the first node, once all nodes serve. */
    private void play(Executable steps) {
        script.steps = steps;
        Simulation.builder()
                .nodes(nodes)
                .nodeOptions(options -> hasStoreOutside ? StoreFailOverTest.withAStoreOutside(options) : options)
                .faults(Faults.NONE)
                .duration(Duration.ofSeconds(1))
                .recovery(Duration.ofMinutes(10))
                .workload(() -> script)
                .build()
                .run();
    }

    private final class Script implements ApplicationWorkload {
        private final List<ClientSide> environment = new ArrayList<>();
        private Executable steps = () -> {};
        private Runnable atEachStartOfTheLast = () -> {};
        private int starts;
        private boolean isDraining;
        private boolean isDone;

        ClientSide clients() {
            return environment.get(0);
        }

        List<SimulatedNode> nodes() {
            return clients().simulatedNodes();
        }

        @Override
        public void run(SimulatedProcess process) {
            process.sinkron().awaitReady(Duration.ofMinutes(1));
            if (process.id().equals(nodes().get(nodes - 1).id())) {
                atEachStartOfTheLast.run();
            }
            if (++starts == nodes) {
                fork(
                        0,
                        () -> {
                            // Until then the simulation heals what the script breaks.
                            await(60_000, () -> isDraining);
                            steps.execute();
                        },
                        () -> isDone = true);
            }
        }

        @Override
        public Duration lockTimeToLive() {
            return Duration.ofSeconds(3);
        }

        @Override
        public String name() {
            return "script";
        }

        @Override
        public void start(Environment newEnvironment) {
            environment.add((ClientSide) newEnvironment);
        }

        @Override
        public void drain() {
            isDraining = true;
        }

        @Override
        public boolean isDone() {
            return isDone;
        }

        @Override
        public void check() {
            assertTrue(isDone);
        }
    }

    private SimulatedProcess process(int index) {
        return script.nodes().get(index).process().orElseThrow();
    }

    private void fork(int index, Executable code, Runnable then) {
        process(index).start("script", () -> {
            try {
                code.execute();
            } catch (Throwable failed) {
                throw new AssertionError(failed);
            }
            then.run();
        });
    }

    /** Runs code on a thread of another node, and waits for it. */
    private void runAt(int index, Executable code) throws InterruptedException {
        boolean[] isDone = {false};
        fork(index, code, () -> isDone[0] = true);
        await(60_000, () -> isDone[0]);
    }

    /** Kills the calling thread's process, and starts it again a second later. */
    private void crash(int index) throws InterruptedException {
        SimulatedNode node = script.nodes().get(index);
        script.clients().after(0, () -> node.crash(false));
        script.clients().after(TimeUnit.SECONDS.toNanos(1), node::start);
        sleep(FOR_GOOD);
    }

    private Sinkron node(int index) {
        return process(index).sinkron();
    }

    private MessageQueue<String> queueAt(int index) {
        return node(index).queue(JOBS, Codec.utf8());
    }

    private MessageQueue<String> jobs() {
        return queueAt(0);
    }

    private QueueStats statsAcrossCrashes() {
        return jobs().statsAsync(CallOptions.DEFAULT.within(Duration.ofMinutes(1)))
                .join();
    }

    /** Returns how many entries the log has committed. */
    private long entries() {
        return IntStream.range(0, nodes)
                .mapToLong(i -> node(i).cluster().status().commitIndex())
                .max()
                .orElseThrow();
    }

    private static List<Message<String>> numbered(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> Message.of(Integer.toString(i)))
                .toList();
    }

    private void note(Delivery<String> job) {
        begun.add(job.value());
    }

    private Delivery<String> receiveOne() {
        return jobs().receive(1, Duration.ofSeconds(10)).get(0);
    }

    private static List<Object> counts(Delivery<String> job) {
        return List.of(job.value(), job.attempt(), job.failures());
    }

    private String reasonOfTheDeadLetter() {
        Delivery<String> dead = node(0).queue("failed", Codec.utf8())
                .receive(1, Duration.ofSeconds(5))
                .get(0);
        dead.ack();
        return Objects.requireNonNull(dead.headers().get("sinkron-dead-reason"));
    }

    private List<ILoggingEvent> logged(String text) {
        return log.list.stream()
                .filter(line -> line.getFormattedMessage().contains(text))
                .toList();
    }

    private long millis() {
        return TimeUnit.NANOSECONDS.toMillis(script.clients().nowNanos());
    }

    private void sleep(long millis) throws InterruptedException {
        process(0).sleep(Duration.ofMillis(millis));
    }

    private void await(long millis, BooleanSupplier condition) throws InterruptedException {
        long start = millis();
        while (!condition.getAsBoolean()) {
            assertTrue(millis() - start < millis, () -> "not within " + millis + " ms; begun: " + begun);
            sleep(Math.max(1, millis / 2_000));
        }
    }
}
