package io.sinkron.spi.contract;

import io.sinkron.Bytes;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.VersionTicket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Makes operations on one queue out of plain numbers, so that generators can produce and shrink them. Receipts, dedup ids, keys, groups and ids of
 * moves are drawn from small sets or from what earlier operations were answered, so that they meet. Not thread-safe.
 */
public final class QueueScript {
    private static final int KINDS = 100;
    private static final List<String> TARGETS = List.of("other", "b", "another");

    private final List<String> receipts = new ArrayList<>();
    private final List<String> moves = new ArrayList<>();
    private Optional<QueueOp.Place> next = Optional.empty();
    private int nonces;
    private boolean isLevelOne;
    private boolean isLevelFour;
    private boolean hasCopies;

    /** Makes the operations of topics too, from now on. */
    public void addCopies() {
        hasCopies = true;
    }

    /** Makes the operations of feature level 4 too, from now on. */
    public void raiseToLevelFour() {
        isLevelFour = true;
    }

    /** Returns a script that makes only operations of feature level 1. */
    public static QueueScript ofLevelOne() {
        QueueScript script = new QueueScript();
        script.isLevelOne = true;
        return script;
    }

    /**
     * The operation that these numbers stand for.
     *
     * @param kind what to do; any number
     * @param a first argument; any number
     * @param b second argument; any number
     */
    public QueueOp next(int kind, int a, int b) {
        int dice = Math.floorMod(kind, KINDS);
        int x = Math.floorMod(a, 1_000);
        int y = Math.floorMod(b, 1_000);
        if (hasCopies && dice >= 30 && (x + y) % 4 == 0) {
            return dice % 8 == 0 ? new QueueOp.ForgetIds(List.of("d" + x % 5, "d" + y % 5)) : ofCopies(dice, x, y);
        } else if (dice < 30) {
            boolean isAgain = y % 5 == 0;
            return enqueue(dice, x, y, isAgain);
        } else if (dice < 52) {
            return new QueueOp.Receive(
                    1 + x % 4,
                    y % 3 == 0 ? 0 : 100 + y % 900,
                    y % 4 == 0 ? "c" + x % 2 : "",
                    nonce(),
                    isLevelOne ? QueueOp.Receive.Kind.PLAIN : QueueOp.Receive.Kind.values()[x / 4 % 3]);
        } else if (dice < 62) {
            return new QueueOp.Ack(receipts(x, y), !isLevelOne && x / 3 % 2 == 0);
        } else if (dice < 65 && !isLevelOne) {
            return new QueueOp.Nack(receipts(x, y), x % 2 * (50L + y), false, "", true);
        } else if (dice < 74) {
            return new QueueOp.Nack(
                    receipts(x, y),
                    x % 3 == 0 ? 50 + y : x % 7 < 3 ? -(x % 7) : 0,
                    x % 5 == 0,
                    y % 2 == 0 ? "" : "why");
        } else if (dice < 79) {
            return new QueueOp.Extend(receipts(x, y), 100 + x);
        } else if (dice < 86) {
            return new QueueOp.Sweep(1 + x % 5);
        }
        return rare(dice, x, y);
    }

    private QueueOp enqueue(int dice, int x, int y, boolean isAgain) {
        List<NewMessage> messages = messages(x, y);
        QueueOp.Enqueue.Kind kind = QueueOp.Enqueue.Kind.PLAIN;
        VersionTicket ticket = VersionTicket.NONE;
        if (isLevelFour && dice < 10) {
            ticket = new VersionTicket(dice % 2, dice / 8, y % 3, x % 3);
            kind = QueueOp.Enqueue.Kind.LATEST;
            NewMessage m = messages.get(0);
            messages = List.of(new NewMessage(
                    m.body(),
                    m.headers(),
                    m.priority(),
                    m.delayMillis(),
                    m.ttlMillis(),
                    Optional.empty(),
                    Optional.of("g" + x % 2)));
        } else if (isLevelFour && dice < 13) {
            kind = QueueOp.Enqueue.Kind.EXCHANGE;
        }
        return new QueueOp.Enqueue(
                messages, remember(x, y), isAgain && nonces > 0 ? nonce(nonces) : nonce(), kind, ticket);
    }

    private QueueOp ofCopies(int dice, int x, int y) {
        String to = TARGETS.get(y % 3);
        return switch (dice % 3) {
            case 0 -> new QueueOp.Copy(TARGETS.subList(y % 2, 1 + x % 3), 1 + y % 5);
            case 1 -> new QueueOp.TakeCopies(to, 1 + x % 3);
            default ->
                new QueueOp.ForgetCopies(
                        to, moves.isEmpty() || x % 5 == 0 ? List.of() : List.of(moves.get(x % moves.size())));
        };
    }

    /** Of a message that was delivered before. */
    private String id(int x, int y) {
        List<String> some = receipts(x, y);
        return some.isEmpty() ? "none" : some.get(0).split("\\.")[0];
    }

    private QueueOp rare(int dice, int x, int y) {
        return switch (dice) {
            case 86 -> new QueueOp.ReturnConsumer("c" + x % 2);
            case 87, 88 ->
                new QueueOp.Configure(
                        settings(x, y).maxBytes(isLevelOne || y % 5 > 1 ? 0 : 800 + 3L * x), isLevelFour && y % 7 == 0);
            case 89 -> x % 4 == 0 ? new QueueOp.Purge() : new QueueOp.Reschedule(id(x, y), y % 3 * 40L - 1);
            case 90 -> x % 4 == 0 ? new QueueOp.Drop() : new QueueOp.Stats();
            case 91, 92 -> new QueueOp.Pause(x % 3 == 0);
            case 93 ->
                x % 3 == 0
                        ? new QueueOp.Redrive(TARGETS.get(y % 3), List.of(id(x, y), id(y, x)))
                        : new QueueOp.Redrive(TARGETS.get(y % 3), x % 4, y % 4 == 0 ? 1 + y % 20 : 0);
            case 94 -> new QueueOp.TakeMoves(y % 2 == 0 ? "" : TARGETS.get(y % 3), 1 + x % 3);
            case 95 ->
                new QueueOp.ForgetMoves(moves.isEmpty() ? List.of("none") : List.of(moves.get(x % moves.size())));
            case 96 -> peek(MessageState.READY, x, y);
            case 97 -> peek(MessageState.DELAYED, x, y);
            case 98 -> peek(MessageState.IN_FLIGHT, x, y);
            default ->
                x % 2 == 0 ? new QueueOp.Settle(List.of(nonce(Math.max(1, nonces - y % 4)))) : new QueueOp.Stats();
        };
    }

    private QueueOp peek(MessageState state, int x, int y) {
        return new QueueOp.Peek(state, x % 3 == 0 ? Optional.empty() : next, 1 + y % 4);
    }

    /** Remembers what later operations may refer to. */
    public void answered(QueueAnswer answer) {
        if (answer instanceof QueueAnswer.Received received) {
            received.deliveries().forEach(delivery -> receipts.add(delivery.receipt()));
        } else if (answer instanceof QueueAnswer.Moves shown) {
            shown.moves().forEach(move -> moves.add(move.id()));
        } else if (answer instanceof QueueAnswer.Peeked page) {
            next = page.next();
        }
    }

    private List<NewMessage> messages(int x, int y) {
        List<NewMessage> messages = new ArrayList<>();
        for (int i = 0; i <= x % 3; i++) {
            int z = x + 31 * i + y;
            messages.add(new NewMessage(
                    Bytes.utf8("body " + nonces + "/" + i),
                    z % 4 == 0 ? Map.of("h" + z % 3, "v" + z) : Map.of(),
                    z % 5 == 0 ? z % 10 : 4,
                    z % 6 == 0 ? 50 + y : 0,
                    z % 7 == 0 ? 1 + y : 0,
                    z % 4 == 1 ? Optional.of("d" + z % 5) : Optional.empty(),
                    z % 3 == 0 ? Optional.of("g" + z % 2) : Optional.empty()));
        }
        return messages;
    }

    private static Optional<QueueOp.Remember> remember(int x, int y) {
        if (y % 3 == 0) {
            return Optional.of(QueueOp.Remember.BY_NONCE);
        }
        return y % 4 == 0 ? Optional.of(new QueueOp.Remember("k" + x % 6, y % 8)) : Optional.empty();
    }

    private static QueueSettings settings(int x, int y) {
        return new QueueSettings(
                1_000 + x,
                x % 3,
                y % 3 == 0 ? Optional.empty() : Optional.of("dead" + y % 2),
                y % 4 == 0 ? 3 + x % 5 : 0,
                x % 4 == 0 ? 200 + y : 0,
                86_400_000,
                0);
    }

    private List<String> receipts(int x, int y) {
        if (receipts.isEmpty() || x % 20 == 19) {
            return List.of("no-such.receipt");
        }
        // Mostly recent ones: old ones are stale.
        int at = receipts.size() - 1 - y % Math.min(receipts.size(), 6);
        List<String> chosen = new ArrayList<>(List.of(receipts.get(at)));
        if (x % 3 == 0) {
            chosen.add(receipts.get(x % receipts.size()));
        }
        return chosen;
    }

    private Bytes nonce() {
        return nonce(++nonces);
    }

    private static Bytes nonce(int number) {
        return Bytes.wrap(ByteBuffer.allocate(16)
                .putLong(number * 0x9E3779B97F4A7C15L)
                .putLong(number)
                .array());
    }
}
