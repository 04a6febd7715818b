package io.sinkron.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a text in UTF-8, UTF-16 or UTF-32, with or without a byte order mark. LF or CRLF ends a line, and
 * the last line needs no terminator. Other encodings can't be detected: such a text is read as UTF-8, and a line that
 * isn't valid UTF-8 is refused. A line is returned as soon as it has arrived. Not thread-safe.
 */
@NullMarked
public final class TextReader {
    /** The maximum length of a line, which keeps a stream without line feeds from filling the memory. */
    static final int MAX_BYTES = 16 << 20;

    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final int WIDEST_UNIT = 4;
    private static final byte[] LINE_FEED = {'\n'};

    private final BufferedInputStream in;
    private @Nullable Charset charset;
    private long number;

    /** Reads from a stream, which the caller closes. */
    public TextReader(InputStream in) {
        this.in = new BufferedInputStream(in, 1 << 16);
    }

    /**
     * Thrown if a line can't be decoded or is too long. The message begins with {@code line N}, and never includes the
     * line's content.
     */
    public static final class BadLineException extends IOException {
        private static final long serialVersionUID = 1L;

        private BadLineException(long number, String cause) {
            super("line " + number + " " + cause);
        }
    }

    /**
     * Decodes a whole text in its detected encoding, and drops a leading byte order mark. Line ends stay as they are.
     */
    public static String decode(byte[] bytes) throws BadLineException {
        ByteBuffer input = ByteBuffer.wrap(bytes);
        Charset found = charsetOf(Arrays.copyOf(bytes, Math.min(WIDEST_UNIT, bytes.length)));
        try {
            return withoutMark(found.newDecoder().decode(input).toString());
        } catch (CharacterCodingException e) {
            String before = new String(bytes, 0, input.position(), found);
            throw undecodable(1 + before.chars().filter(c -> c == '\n').count(), found);
        }
    }

    /** Returns whether the next line, or its beginning, has arrived already. */
    public boolean hasArrived() throws IOException {
        return in.available() > 0;
    }

    /** Returns the next line, or null at the end. */
    public @Nullable String next() throws IOException {
        if (charset == null) {
            charset = charsetOf(peek());
        }
        byte[] bytes = until("\n".getBytes(charset));
        if (bytes == null) {
            return null;
        }
        String line;
        try {
            // Any line can begin with a byte order mark, if the text was concatenated from several files.
            line = withoutMark(
                    charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException e) {
            throw undecodable(number, charset);
        }
        if (line.endsWith("\n")) {
            return line.substring(0, line.length() - (line.endsWith("\r\n") ? 2 : 1));
        }
        if (number == 1 && line.endsWith("\r") && line.indexOf('\r') < line.length() - 1) {
            throw new BadLineException(number, "has carriage returns and no line feed; end lines with LF or CRLF");
        }
        // Drop a trailing carriage return, because the shell's $(...) removes only the line feed of a final CRLF.
        return line.isEmpty() ? null : line.substring(0, line.length() - (line.endsWith("\r") ? 1 : 0));
    }

    /** Returns the next line's raw bytes, without its LF but with any CR, or null at the end of the input. */
    public byte @Nullable [] nextBytes() throws IOException {
        byte[] line = until(LINE_FEED);
        return line != null && line[line.length - 1] == '\n' ? Arrays.copyOf(line, line.length - 1) : line;
    }

    /** Returns the bytes up to and including the next line feed, or null at the end. */
    private byte @Nullable [] until(byte[] lineFeed) throws IOException {
        number++;
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        byte[] unit = new byte[lineFeed.length];
        while (!Arrays.equals(unit, lineFeed)) {
            int size = in.readNBytes(unit, 0, unit.length);
            if (size == 0) {
                break;
            }
            if (line.size() >= MAX_BYTES) {
                throw new BadLineException(number, "has more than " + MAX_BYTES + " bytes");
            }
            line.write(unit, 0, size);
        }
        return line.size() == 0 ? null : line.toByteArray();
    }

    /**
     * Returns up to four bytes without consuming them, to detect the encoding. If the first line is shorter than that,
     * it doesn't wait for more input.
     */
    private byte[] peek() throws IOException {
        in.mark(WIDEST_UNIT);
        ByteArrayOutputStream first = new ByteArrayOutputStream();
        for (int each = in.read(); each >= 0; each = in.read()) {
            first.write(each);
            if (first.size() == WIDEST_UNIT || (each == '\n' && !hasArrived())) {
                break;
            }
        }
        in.reset();
        return first.toByteArray();
    }

    /**
     * Detects the encoding from the byte order mark, or else from the zero bytes in ASCII characters (RFC 4627, section
     * 3).
     */
    private static Charset charsetOf(byte[] first) {
        String hex = HexFormat.of().formatHex(first);
        if (!hex.contains("00") && !hex.startsWith("f")) {
            return UTF_8;
        }
        if (hex.matches("fffe0000|..000000")) {
            return Charset.forName("UTF-32LE");
        }
        if (hex.matches("0000feff|000000..")) {
            return Charset.forName("UTF-32BE");
        }
        if (hex.matches("fffe.*|..00..00")) {
            return UTF_16LE;
        }
        return hex.matches("feff.*|00..00..") ? UTF_16BE : UTF_8;
    }

    private static String withoutMark(String text) {
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }

    private static BadLineException undecodable(long number, Charset charset) {
        return new BadLineException(number, "is not " + charset.name());
    }
}
