package io.sinkron.redis;

import io.sinkron.Bytes;
import io.sinkron.machine.queue.QueueTable;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Turns operations into the arguments of {@link Script#QUEUES}: a letter for each operation, and what {@code READ} in the script expects. */
final class QueueArguments {
    private static final byte[] NONE = new byte[0];

    /** The most that the messages of one script call's enqueue weigh. A short message that needs only one index weighs 1. */
    static final int PART_WEIGHT = 128;

    /** The weight of any other short message. */
    private static final int HEAVY = 4;

    /** A message weighs 1 more for so many bytes. */
    private static final int WEIGHED_BYTES = 1_024;

    private final long epoch;
    private final List<byte[]> arguments = new ArrayList<>();
    private long size;
    private boolean isCut;

    private QueueArguments(long epoch) {
        this.epoch = epoch;
    }

    /**
     * The arguments of one operation, without those that begin a call. A list, as operations are packed into calls by their size.
     *
     * @param size of all of them, in bytes
     * @param isCut whether they have a part of an enqueue that isn't the last one
     */
    record Encoded(List<byte[]> arguments, long size, boolean isCut) {}

    /**
     * @param position where to go on, see {@link #firstPosition}
     * @param hasDelivered whether earlier parts of a receive have delivered messages
     */
    static Encoded of(long epoch, QueueOp op, long position, boolean hasDelivered) {
        QueueArguments out = new QueueArguments(epoch);
        out.put(op, position, hasDelivered);
        return new Encoded(out.arguments, out.size, out.isCut);
    }

    /** Returns arguments that make the script continue a long enqueue and do nothing else. */
    static List<byte[]> placing() {
        return List.of(ascii("I"));
    }

    /** Where an operation begins that may be done in parts: at the first message, or, for a receive, with the due messages that it has to touch before. */
    static long firstPosition(QueueOp op) {
        return op instanceof QueueOp.Receive ? QueueTable.RECEIVE_SWEEP_LIMIT : 0;
    }

    private void put(QueueOp op, long position, boolean hasDelivered) {
        switch (op) {
            case QueueOp.Enqueue enqueue -> enqueue(enqueue, (int) position);
            case QueueOp.Receive receive -> {
                code('R')
                        .number(receive.max())
                        .number(receive.visibilityMillis())
                        .text(receive.consumer());
                add(receive.nonce().array()).number(position);
                text(
                        switch (receive.kind()) {
                            case PLAIN -> "";
                            case SUSPECTS_ALONE -> hasDelivered ? "a+" : "a";
                            case RESERVING -> hasDelivered ? "r+" : "r";
                        });
            }
            case QueueOp.Ack ack ->
                code(ack.isRepeated() ? 'B' : 'A').named(ack.receipts(), MessageNames::parseReceipt);
            case QueueOp.Nack nack -> {
                code('N')
                        .number(nack.delayMillis())
                        .text(nack.isPostponed() ? "p" : nack.deadLetter() ? "d" : "")
                        .text(nack.reason());
                named(nack.receipts(), MessageNames::parseReceipt);
            }
            case QueueOp.Extend extend ->
                code('X').number(extend.visibilityMillis()).named(extend.receipts(), MessageNames::parseReceipt);
            case QueueOp.Sweep sweep -> code('W').number(sweep.limit());
            case QueueOp.ReturnConsumer end -> code('Q').text(end.consumer());
            case QueueOp.Claim _ -> code('C');
            case QueueOp.Configure configure -> {
                configure(configure.settings());
                flag(configure.isOnlyIfAbsent());
            }
            case QueueOp.Peek peek ->
                code('P')
                        .text(
                                switch (peek.state()) {
                                    case READY -> "R";
                                    case DELAYED -> "D";
                                    case IN_FLIGHT -> "F";
                                })
                        .number(peek.after().map(QueueOp.Place::rank).orElse(-1L))
                        .number(peek.after().map(QueueOp.Place::sequence).orElse(0L))
                        .number(peek.limit());
            case QueueOp.Stats _ -> code('T');
            case QueueOp.Purge _ -> code('U');
            case QueueOp.Reschedule reschedule ->
                code('Y').number(reschedule.delayMillis()).named(List.of(reschedule.id()), MessageNames::parseId);
            case QueueOp.Drop _ -> code('D');
            case QueueOp.DropIfEmpty _ -> code('G');
            case QueueOp.Pause pause -> code('H').flag(pause.paused());
            case QueueOp.Redrive redrive -> {
                // To the script an empty list means all messages. So the number is 0 if none of the selected ids is
                // well-formed.
                List<String> ids = redrive.ids().stream()
                        .distinct()
                        .filter(id -> MessageNames.parseId(id) != null)
                        .toList();
                code('V').text(redrive.to()).number(redrive.ids().isEmpty() ? redrive.stepLimit() : ids.size());
                number(redrive.through()).named(ids, MessageNames::parseId);
            }
            case QueueOp.TakeMoves take ->
                code('M').text(take.behind()).number(take.limit()).number(position);
            case QueueOp.ForgetMoves forget -> code('F').named(forget.ids(), MessageNames::parseId);
            case QueueOp.Copy copy -> {
                List<String> lanes =
                        copy.to().stream().distinct().map(QueueOp.Copy::laneOf).toList();
                code('O').number(copy.limit()).number(position).number(lanes.size());
                lanes.forEach(this::text);
            }
            case QueueOp.TakeCopies take ->
                code('K')
                        .text(QueueOp.Copy.laneOf(take.to()))
                        .number(take.limit())
                        .number(position);
            case QueueOp.ForgetCopies forget -> {
                code('J').text(QueueOp.Copy.laneOf(forget.to()));
                number(forget.ids().isEmpty() ? QueueOp.ForgetCopies.MAX_STEP : 0)
                        .number(position);
                named(forget.ids(), MessageNames::parseId);
            }
            case QueueOp.ForgetIds forget -> {
                code('f').number(forget.ids().size());
                forget.ids().forEach(this::text);
            }
            case QueueOp.Settle settle -> {
                code('Z').number(settle.nonces().size());
                settle.nonces().forEach(nonce -> add(byNonce(nonce)));
            }
        }
    }

    private void configure(QueueSettings settings) {
        code('S')
                .number(settings.visibilityTimeoutMillis())
                .number(settings.maxDeliveries())
                .number(settings.maxLength())
                .number(settings.retentionMillis())
                .optional(settings.deadLetter())
                .number(settings.deduplicationWindowMillis())
                .number(settings.maxBytes());
    }

    private void enqueue(QueueOp.Enqueue op, int from) {
        List<NewMessage> part = op.messages().subList(from, endOfPart(op.messages(), from));
        boolean isWhole = part.size() == op.messages().size();
        code(isWhole ? 'E' : 'L');
        byte[] tag = MessageNames.tag(epoch, op.nonce().array());
        add(tag);
        if (op.remember().filter(QueueOp.Remember::isByNonce).isPresent()) {
            add(byNonce(op.nonce()));
        } else {
            optional(op.remember().map(QueueOp.Remember::key));
        }
        add(op.remember()
                .map(r -> ByteBuffer.allocate(8).putLong(r.fingerprint()).array())
                .orElse(NONE));
        boolean hasDedups = false;
        boolean isPlain = isWhole && op.kind() == QueueOp.Enqueue.Kind.PLAIN;
        for (NewMessage message : part) {
            hasDedups |= message.dedupId().isPresent();
            isPlain &= StoredMessage.isPlain(message);
        }
        String ofMessages = isPlain ? "p" : !hasDedups ? "" : QueueTable.isMove(op) ? "m" : "d";
        String ofEnqueue = switch (op.kind()) {
            case PLAIN -> "";
            case LATEST -> "l";
            case EXCHANGE -> "x";
        };
        text(ofMessages + ofEnqueue).number(part.size());
        for (NewMessage message : part) {
            add(isPlain ? StoredMessage.plain(tag, message) : StoredMessage.incoming(message));
        }
        if (op.kind() == QueueOp.Enqueue.Kind.LATEST) {
            add(ByteBuffer.allocate(4 * Long.BYTES)
                    .putLong(op.ticket().epoch())
                    .putLong(op.ticket().series())
                    .putLong(op.ticket().number())
                    .putLong(op.ticket().step())
                    .array());
        }
        if (!isWhole) {
            isCut = from + part.size() < op.messages().size();
            number(from).flag(!isCut);
        }
    }

    /** A part has at least one message, however long that is. */
    private static int endOfPart(List<NewMessage> messages, int from) {
        int weight = 0;
        for (int i = from; i < messages.size(); i++) {
            NewMessage message = messages.get(i);
            weight += (StoredMessage.isSimple(message) ? 1 : HEAVY) + message.sizeBytes() / WEIGHED_BYTES;
            if (weight > PART_WEIGHT && i > from) {
                return i;
            }
        }
        return messages.size();
    }

    /** Under what the request of a nonce is remembered; a client's key begins otherwise. */
    private static byte[] byNonce(Bytes nonce) {
        return ByteBuffer.allocate(1 + nonce.size())
                .put((byte) '#')
                .put(nonce.array())
                .array();
    }

    /** Those that can be names at all; the others stay behind. */
    private void named(List<String> names, Function<String, byte[]> parse) {
        List<byte[]> known = new ArrayList<>(names.size());
        for (String name : names) {
            byte[] parsed = parse.apply(name);
            if (parsed != null) {
                known.add(parsed);
            }
        }
        number(known.size());
        known.forEach(this::add);
    }

    private QueueArguments code(char code) {
        return add(new byte[] {(byte) code});
    }

    private QueueArguments number(long value) {
        return add(digits(value));
    }

    private QueueArguments flag(boolean value) {
        return number(value ? 1 : 0);
    }

    private QueueArguments text(String value) {
        return add(value.isEmpty() ? NONE : Bytes.utf8(value).array());
    }

    /** Nothing, or a plus sign and the text: so that an empty text differs from none. */
    private QueueArguments optional(Optional<String> value) {
        return add(optionalText(value));
    }

    /** Nothing, or a plus sign and the text. */
    static byte[] optionalText(Optional<String> value) {
        return value.isPresent() ? Bytes.utf8("+" + value.get()).array() : NONE;
    }

    private QueueArguments add(byte[] argument) {
        arguments.add(argument);
        size += argument.length + 16L; // and what the protocol adds
        return this;
    }

    /** Returns a number in decimal digits. */
    static byte[] digits(long value) {
        return value >= 0 && value < 10 ? new byte[] {(byte) ('0' + value)} : ascii(Long.toString(value));
    }

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
