package io.sinkron.redis;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.VersionTicket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Operations drawn from numbers, so that a failing run shrinks by leaving numbers out. Few names, so that they meet each other; receipts and
 * ids are taken from earlier answers, also from long ago.
 */
final class RandomOperations {
    private static final List<QueueOp.Receive.Kind> KINDS = List.of(QueueOp.Receive.Kind.values());
    private static final List<String> CONSUMERS = List.of("", "c1", "c2");
    private static final List<String> TARGETS = List.of("elsewhere", "b", "ä");
    private static final long DAY = 86_400_000;

    private final List<String> receipts = new ArrayList<>();
    private final List<String> ids = new ArrayList<>();
    private Optional<QueueOp.Place> next = Optional.empty();
    private int nonces;
    private final boolean isMostlyPlain;

    /** The receipts of each receive that {@link #plain} hasn't acknowledged yet. */
    private final List<List<String>> open = new ArrayList<>();

    /** @param isMostlyPlain whether most operations pass plain messages through, as Redis does without its indexes */
    RandomOperations(boolean isMostlyPlain) {
        this.isMostlyPlain = isMostlyPlain;
    }

    /** How long passes before the operation of this number. */
    static long pause(int number) {
        SplittableRandom random = new SplittableRandom(~number);
        return switch (random.nextInt(12)) {
            case 0, 1 -> random.nextLong(50);
            case 2 -> 1_000;
            case 3 -> random.nextLong(4_000);
            case 4 -> random.nextInt(8) == 0 ? DAY : 2_000;
            case 5 -> -random.nextLong(500); // the clock was set back
            default -> 0;
        };
    }

    /** Returns the operation of a number. From feature level 2 on, most settings have a deduplication window, and from level 3 on a bound of bytes. */
    QueueOp operation(int number, int level) {
        QueueOp operation = operation(number);
        boolean isLevelFour = level >= FeatureLevel.V4;
        if (level >= FeatureLevel.V9 && number % 13 < 2) {
            return ofCopies(new SplittableRandom(number));
        } else if (level >= FeatureLevel.V9 && number % 29 == 0) {
            return new QueueOp.ForgetIds(List.of("", "move:1-1-00", "d").subList(number % 2, 3));
        } else if (level >= FeatureLevel.V2 && operation instanceof QueueOp.Configure configure) {
            long window = List.of(1_000L, 2_500L, DAY, 2 * DAY).get(number % 4);
            long bytes = level < FeatureLevel.V3
                    ? 0
                    : List.of(0L, 1_500L, 3_000L, 9_000L, 70_000L).get(number % 5);
            return new QueueOp.Configure(
                    configure
                            .settings()
                            .deduplicationWindow(Duration.ofMillis(window))
                            .maxBytes(bytes),
                    isLevelFour && number % 7 == 0);
        } else if (level >= FeatureLevel.V9 && number % 2 == 0 && operation instanceof QueueOp.Stats) {
            return new QueueOp.DropIfEmpty();
        } else if (isLevelFour && operation instanceof QueueOp.Enqueue enqueue) {
            return ofAnyKind(enqueue, number);
        } else if (level >= FeatureLevel.V3 && number % 3 == 0 && operation instanceof QueueOp.Nack nack) {
            return new QueueOp.Nack(nack.receipts(), Math.max(0, nack.delayMillis()), false, "", true);
        }
        return operation;
    }

    private QueueOp ofCopies(SplittableRandom random) {
        String to = pick(random, TARGETS);
        int limit = 1 + random.nextInt(pick(random, List.of(3, 12, 300)));
        return switch (random.nextInt(3)) {
            case 0 -> new QueueOp.Copy(List.of(to, pick(random, TARGETS), pick(random, TARGETS)), limit);
            case 1 -> new QueueOp.TakeCopies(to, limit);
            default -> new QueueOp.ForgetCopies(to, random.nextInt(4) == 0 ? List.of() : someOf(random, ids));
        };
    }

    private static QueueOp ofAnyKind(QueueOp.Enqueue enqueue, int number) {
        if (number % 7 > 2) {
            return enqueue;
        } else if (number % 7 == 2) {
            return new QueueOp.Enqueue(
                    enqueue.messages(), enqueue.remember(), enqueue.nonce(), QueueOp.Enqueue.Kind.EXCHANGE);
        }
        NewMessage m = enqueue.messages().get(0);
        NewMessage version = new NewMessage(
                m.body(),
                m.headers(),
                m.priority(),
                m.delayMillis(),
                m.ttlMillis(),
                Optional.empty(),
                m.group().or(() -> Optional.of("g")));
        VersionTicket ticket = new VersionTicket(
                Math.floorMod(number, 2),
                number % 11 == 0 ? -1 : 1,
                200L * Math.floorMod(number, 3),
                Math.floorMod(number, 5));
        return new QueueOp.Enqueue(
                List.of(version), enqueue.remember(), enqueue.nonce(), QueueOp.Enqueue.Kind.LATEST, ticket);
    }

    QueueOp operation(int number) {
        SplittableRandom random = new SplittableRandom(number);
        if (isMostlyPlain && random.nextInt(6) > 0) {
            return plain(random);
        }
        int kind = random.nextInt(100);
        if (kind < 30) {
            return enqueue(random);
        } else if (kind < 55) {
            return new QueueOp.Receive(
                    1 + random.nextInt(4), visibility(random), pick(random, CONSUMERS), nonce(), pick(random, KINDS));
        } else if (kind < 65) {
            return new QueueOp.Ack(someOf(random, receipts), random.nextBoolean());
        } else if (kind < 75) {
            return nack(random);
        } else if (kind < 79) {
            return new QueueOp.Extend(someOf(random, receipts), random.nextLong(3_000));
        } else if (kind < 83) {
            return new QueueOp.Sweep(1 + random.nextInt(3));
        } else if (kind < 85) {
            return new QueueOp.ReturnConsumer(pick(random, CONSUMERS));
        }
        return rare(random, kind);
    }

    private QueueOp plain(SplittableRandom random) {
        int size = 1 + random.nextInt(pick(random, List.of(1, 1, 4, 4, 150)));
        int kind = random.nextInt(21);
        if (kind < 7) {
            return enqueue(
                    random,
                    Stream.generate(() -> NewMessage.of(body(random)))
                            .limit(size)
                            .toList());
        } else if (kind < 13) {
            return new QueueOp.Receive(size, visibility(random), pick(random, CONSUMERS), nonce(), pick(random, KINDS));
        } else if (kind < 18 && !open.isEmpty()) {
            return new QueueOp.Ack(open.remove(random.nextInt(open.size())));
        } else if (kind < 19 || ids.isEmpty()) {
            return new QueueOp.Peek(MessageState.READY, random.nextBoolean() ? next : Optional.empty(), size);
        } else if (kind < 20) {
            return new QueueOp.Settle(List.of(nonce(nonces - random.nextInt(3))));
        }
        List<String> some = someOf(random, ids);
        return random.nextBoolean()
                ? new QueueOp.Reschedule(some.get(0), random.nextInt(3) * 700L - 1)
                : new QueueOp.Redrive("b", size, 0, random.nextBoolean() ? List.of() : some);
    }

    private QueueOp rare(SplittableRandom random, int kind) {
        return switch (kind) {
            case 85, 86 ->
                new QueueOp.Peek(
                        pick(random, List.of(MessageState.values())),
                        random.nextBoolean() ? next : Optional.empty(),
                        random.nextInt(4));
            case 87, 88, 89 -> new QueueOp.Stats();
            case 90, 91, 92 -> configure(random);
            case 93 ->
                new QueueOp.Redrive(
                        pick(random, TARGETS),
                        random.nextInt(3),
                        random.nextInt(12),
                        random.nextBoolean() ? List.of() : someOf(random, ids));
            case 94, 95 -> new QueueOp.TakeMoves(pick(random, List.of("", "", "b", "elsewhere")), random.nextInt(5));
            case 96 -> new QueueOp.ForgetMoves(someOf(random, ids));
            case 97 ->
                random.nextBoolean() || ids.isEmpty()
                        ? new QueueOp.Pause(random.nextInt(3) == 0)
                        : new QueueOp.Reschedule(pick(random, ids), random.nextInt(4) * 700L - 1);
            case 98 ->
                random.nextBoolean()
                        ? new QueueOp.Claim()
                        : new QueueOp.Settle(List.of(nonce(Math.max(0, nonces - random.nextInt(4)))));
            default -> random.nextInt(3) == 0 ? new QueueOp.Drop() : new QueueOp.Purge();
        };
    }

    /** Learns receipts and ids. */
    void learn(QueueAnswer answer) {
        if (answer instanceof QueueAnswer.Received received) {
            List<String> got = received.deliveries().stream()
                    .map(QueueAnswer.Delivery::receipt)
                    .toList();
            receipts.addAll(got);
            if (!got.isEmpty()) {
                open.add(got);
            }
        } else if (answer instanceof QueueAnswer.Enqueued enqueued) {
            enqueued.items().forEach(i -> ids.add(i.id()));
        } else if (answer instanceof QueueAnswer.Peeked page) {
            next = page.next();
        }
    }

    private QueueOp configure(SplittableRandom random) {
        return new QueueOp.Configure(new QueueSettings(
                1_000 + random.nextLong(3_000),
                random.nextInt(4),
                random.nextBoolean() ? Optional.of("graveyard") : Optional.empty(),
                random.nextBoolean() ? 0 : 3 + random.nextInt(6),
                random.nextInt(3) == 0 ? 1 + random.nextLong(5_000) : 0,
                86_400_000,
                0));
    }

    private QueueOp enqueue(SplittableRandom random) {
        List<NewMessage> messages = new ArrayList<>();
        // Redis takes long enqueues in parts, and counts messages in buckets of 256.
        int count =
                random.nextInt(60) == 0 ? 30 + random.nextInt(300) : 1 + random.nextInt(random.nextInt(4) == 0 ? 5 : 1);
        for (int i = count; i > 0; i--) {
            messages.add(message(random));
        }
        return enqueue(random, messages);
    }

    private QueueOp enqueue(SplittableRandom random, List<NewMessage> messages) {
        Optional<QueueOp.Remember> remember = switch (random.nextInt(8)) {
            case 0 -> Optional.of(new QueueOp.Remember("key" + random.nextInt(3), random.nextInt(2) - 1));
            case 1, 2 -> Optional.of(QueueOp.Remember.BY_NONCE);
            default -> Optional.empty();
        };
        return new QueueOp.Enqueue(messages, remember, random.nextInt(4) == 0 ? nonce(nonces) : nonce());
    }

    /** Some are too long to be plain, and a few too long to share a part of an enqueue. */
    private static Bytes body(SplittableRandom random) {
        int longLength = random.nextInt(4) == 0 ? 300_000 : 5_000;
        byte[] body = new byte[random.nextInt(500) == 0 ? longLength : random.nextInt(12)];
        random.nextBytes(body);
        return Bytes.wrap(body);
    }

    private NewMessage message(SplittableRandom random) {
        return new NewMessage(
                body(random),
                random.nextInt(4) == 0 ? Map.of("ä", "\0☃", "b", "") : Map.of(),
                random.nextInt(3) == 0 ? random.nextInt(10) : 4,
                random.nextInt(4) == 0 ? random.nextLong(3_000) : 0,
                random.nextInt(4) == 0 ? 1 + random.nextLong(4_000) : 0,
                random.nextInt(4) == 0
                        ? Optional.of(List.of("", "d", "move:1-1-00").get(random.nextInt(3)))
                        : Optional.empty(),
                random.nextInt(3) == 0 ? Optional.of(List.of("", "g", "g1").get(random.nextInt(3))) : Optional.empty());
    }

    private QueueOp nack(SplittableRandom random) {
        long delay = List.of(0L, 0L, -1L, -2L, 700L, 2_500L).get(random.nextInt(6));
        String reason = random.nextBoolean() ? "" : "because";
        return new QueueOp.Nack(someOf(random, receipts), delay, random.nextInt(6) == 0, reason);
    }

    private static long visibility(SplittableRandom random) {
        return List.of(0L, 500L, 1_500L, 60_000L).get(random.nextInt(4));
    }

    /** Mostly late ones, with repetitions, sometimes what is none. */
    private static List<String> someOf(SplittableRandom random, List<String> known) {
        List<String> some = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            int back = Math.min(random.nextInt(6), random.nextInt(1_000));
            if (back < known.size()) {
                some.add(known.get(known.size() - 1 - back));
            } else {
                some.add(
                        pick(random, List.of("nonsense", "", "1-1-.", "1-1-00.00", "7-zz-0011223344556677.00", "a.b")));
            }
        }
        return some;
    }

    private static <T> T pick(SplittableRandom random, List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    private Bytes nonce() {
        return nonce(++nonces);
    }

    private static Bytes nonce(int number) {
        byte[] bytes = new byte[16];
        new SplittableRandom(number).nextBytes(bytes);
        return Bytes.wrap(bytes);
    }
}
