package io.sinkron.redis;

import io.sinkron.Bytes;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Ids and receipts as Redis has them. An id {@code <epoch>-<sequence>-<nonce>} becomes a key, the sequence as twelve hexadecimal digits, and a
 * tag, eight bytes of epoch and the nonce's bytes. A receipt {@code <id>.<nonce>} becomes the key and a claim: the tag's length, the tag, the
 * nonce's bytes. Only the one text that an id is written as is read as that id.
 */
final class MessageNames {
    /** How many digits a key has. */
    static final int KEY_DIGITS = 12;

    private static final HexFormat HEX = HexFormat.of();
    private static final int RADIX = 36;
    private static final long MAX_SEQUENCE = (1L << 48) - 1;
    private static final int MAX_TAG_BYTES = 16;

    private MessageNames() {}

    /** The tag of the messages that are enqueued with this nonce, of which the first eight bytes count. */
    static byte[] tag(long epoch, byte[] nonce) {
        int size = Math.min(8, nonce.length);
        return ByteBuffer.allocate(8 + size).putLong(epoch).put(nonce, 0, size).array();
    }

    /** The text of an id. */
    static String id(long sequence, byte[] tag) {
        return Long.toString(ByteBuffer.wrap(tag).getLong(), RADIX)
                + "-"
                + Long.toString(sequence, RADIX)
                + "-"
                + HEX.formatHex(tag, 8, tag.length);
    }

    /** Returns the text behind the id in the receipts of a receive with this nonce. */
    static String receiptSuffix(Bytes nonce) {
        return "." + HEX.formatHex(nonce.array());
    }

    /** Returns the sequence of an id that {@link #id} has made. */
    static long sequence(String id) {
        return Long.parseLong(id, id.indexOf('-', 1) + 1, id.lastIndexOf('-'), RADIX);
    }

    /** Key and tag of an id; null if it is none. */
    static byte[] parseId(String id) {
        return parse(id, id.length());
    }

    /** Key and claim of a receipt; null if it is none. */
    static byte[] parseReceipt(String receipt) {
        int dot = receipt.indexOf('.');
        return dot < 0 || dot == receipt.length() - 1 ? null : parse(receipt, dot);
    }

    /** @param idEnd the end of the text for an id; the dot's position for a receipt */
    private static byte[] parse(String text, int idEnd) {
        int first = text.indexOf('-');
        int second = text.indexOf('-', first + 1);
        if (second < 0 || second >= idEnd) {
            return null;
        }
        long epoch = number(text, 0, first, Long.MAX_VALUE);
        long sequence = number(text, first + 1, second, MAX_SEQUENCE);
        int tagBytes = 8 + (idEnd - second - 1) / 2;
        if (epoch < 0 || sequence < 0 || tagBytes > MAX_TAG_BYTES) {
            return null;
        }
        boolean isReceipt = idEnd < text.length();
        ByteBuffer out =
                ByteBuffer.allocate(KEY_DIGITS + tagBytes + (isReceipt ? 1 + (text.length() - idEnd - 1) / 2 : 0));
        for (int digit = KEY_DIGITS - 1; digit >= 0; digit--) {
            out.put((byte) HEX.toLowHexDigit((int) (sequence >>> 4 * digit)));
        }
        if (isReceipt) {
            out.put((byte) tagBytes);
        }
        out.putLong(epoch);
        boolean isHex =
                putHex(text, second + 1, idEnd, out) && (!isReceipt || putHex(text, idEnd + 1, text.length(), out));
        return isHex ? out.array() : null;
    }

    /** Reads lower-case digits without a leading zero; -1 for anything else. */
    private static long number(String text, int from, int to, long max) {
        if (from == to || to - from > 1 && text.charAt(from) == '0') {
            return -1;
        }
        long value = 0;
        for (int i = from; i < to; i++) {
            int digit = digit(text.charAt(i));
            if (digit >= RADIX || value > (max - digit) / RADIX) {
                return -1;
            }
            value = value * RADIX + digit;
        }
        return value;
    }

    /** Returns whether the text has pairs of lower-case hexadecimal digits there. */
    private static boolean putHex(String text, int from, int to, ByteBuffer out) {
        for (int i = from; i + 1 < to; i += 2) {
            int high = digit(text.charAt(i));
            int low = digit(text.charAt(i + 1));
            if (high > 0xF || low > 0xF) {
                return false;
            }
            out.put((byte) (high << 4 | low));
        }
        return (to - from) % 2 == 0;
    }

    /** Returns {@link #RADIX} for a character that is no digit. */
    private static int digit(char c) {
        if (c >= '0' && c <= '9') {
            return c - '0';
        }
        return c >= 'a' && c <= 'z' ? c - 'a' + 10 : RADIX;
    }
}
