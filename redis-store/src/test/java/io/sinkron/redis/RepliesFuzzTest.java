package io.sinkron.redis;

import io.sinkron.Bytes;
import io.sinkron.formats.Fuzzer;
import io.sinkron.formats.Samples;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Replies of Redis that are nearly right are read, or refused as malformed. */
class RepliesFuzzTest {
    private static final int NIL = 0;
    private static final int NUMBER = 1;
    private static final int TEXT = 2;
    private static final int LIST = 3;
    private static final byte[] KEY = ascii("00000000002a");
    private static final byte[] TAG = new byte[16];

    /** An input is the number of an operation and its reply, in an encoding of this test. */
    @Test
    void replies() throws Exception {
        List<Object> operations = new Samples()
                .with(QueueSettings.class, new QueueSettings(30_000, 2, Optional.of("dead"), 3, 4, 86_400_000, 0))
                .with(NewMessage.class, NewMessage.of(Bytes.utf8("body")))
                .of(QueueOp.class);
        List<Object> replies = List.of(
                bytes(ascii("E1"), KEY, new byte[] {16}, TAG),
                bytes(ascii("r"), new byte[8], ascii("0"), new byte[16], stored(), stored()),
                List.of(1L, ascii("d"), -1L, ascii("SINKRON 0 error")),
                List.of(ascii("R"), 1L, ascii("0"), 5L, List.of(KEY, stored(), 1L), -1L),
                ascii("A1"),
                List.of(ascii("N"), ascii("1"), ascii("0"), ascii("1")),
                List.of(ascii("W"), 1L, 2L, ascii("0"), -1L),
                List.of(ascii("P"), List.of(KEY, stored(), 1L, 2L), List.of(KEY, leaving()), 1L),
                List.of(
                        ascii("T"),
                        1L,
                        2L,
                        3L,
                        4L,
                        5L,
                        6L,
                        7L,
                        8L,
                        1L,
                        30_000L,
                        3L,
                        4L,
                        5L,
                        ascii("=dead"),
                        ascii("9")),
                List.of(ascii("M"), List.of(KEY, leaving()), 3L, ascii("dead")),
                List.of(ascii("V"), 1L, ascii("2"), ascii("1")),
                List.of(ascii("e"), ascii("7")),
                List.of(ascii("f"), 7L),
                ascii("u"));
        List<byte[]> samples = new ArrayList<>();
        for (Object reply : replies) {
            for (int i = 0; i < operations.size(); i++) {
                ByteArrayOutputStream sample = new ByteArrayOutputStream();
                sample.write(i);
                write(sample, reply);
                samples.add(sample.toByteArray());
            }
        }
        QueueReplies reader = new QueueReplies("queue", 5);
        new Fuzzer("replies of Redis", samples)
                .refusing(MalformedMessageException.class)
                .run(input -> {
                    ByteBuffer in = ByteBuffer.wrap(input);
                    int number = in.hasRemaining() ? in.get() & 0xFF : 0;
                    QueueOp operation = (QueueOp) operations.get(number % operations.size());
                    Object reply = read(in, 0);
                    if (reply instanceof List<?> list) {
                        QueueCalls.byQueue(new ArrayList<>(list));
                    }
                    QueueReplies.isOutOfMemory(reply);
                    QueueReplies.receiptsDone(List.of("first", "second"), reply);
                    QueueAnswer answer = reader.read(operation, reply, null);
                    QueueReplies.nextPosition(operation, reply, answer);
                    if (reply instanceof List<?> list) {
                        QueueReplies.info("queue", list);
                    }
                    return answer.getClass();
                });
    }

    private static byte[] stored() {
        ByteBuffer head = ByteBuffer.allocate(22 + TAG.length)
                .put((byte) 4)
                .putLong(1_000)
                .putLong(0)
                .put((byte) TAG.length)
                .put(TAG)
                .putInt(0);
        return bytes(head.array(), new byte[] {1, 1, 'h', 1, 'v', 2, 'h', 'i'});
    }

    private static byte[] leaving() {
        byte[] names =
                ByteBuffer.allocate(12).putInt(0).putInt(4).put(ascii("fail")).array();
        return bytes(names, stored());
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] bytes(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        Arrays.stream(parts).forEach(all::writeBytes);
        return all.toByteArray();
    }

    private static void write(ByteArrayOutputStream out, Object value) {
        if (value instanceof Long number) {
            out.write(NUMBER);
            out.writeBytes(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
        } else if (value instanceof byte[] text) {
            out.write(TEXT);
            out.write(text.length);
            out.writeBytes(text);
        } else {
            List<?> list = (List<?>) value;
            out.write(LIST);
            out.write(list.size());
            list.forEach(each -> write(out, each));
        }
    }

    /** Reads any bytes as some reply. */
    private static Object read(ByteBuffer in, int depth) {
        int kind = in.hasRemaining() ? in.get() : NIL;
        if (kind == NUMBER && in.remaining() >= Long.BYTES) {
            return in.getLong();
        }
        int size = in.hasRemaining() && kind != NIL ? in.get() & 0xFF : 0;
        if (kind == LIST && depth < 3) {
            List<Object> list = new ArrayList<>();
            for (int i = 0; i < size && in.hasRemaining(); i++) {
                list.add(read(in, depth + 1));
            }
            return list;
        }
        if (kind == NIL) {
            return null;
        }
        byte[] text = new byte[Math.min(size, in.remaining())];
        in.get(text);
        return text;
    }
}
