package io.sinkron.examples.cli;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The arguments and variables that this process was started with, as UTF-8 in every locale. The JVM decodes them by the locale instead:
 * under cron, which sets none, each byte beyond ASCII becomes U+FFFD. On Linux the bytes are in {@code /proc}.
 *
 * <p>A byte that belongs to no UTF-8 character becomes an unpaired surrogate, U+DC80 to U+DCFF (Python's {@code surrogateescape}). So it
 * can be refused ({@link #isText}), or handed on as it was ({@link #bytes}).
 */
public final class ProcessText {
    private static final Path OWN = Path.of("/proc/self");
    private static final char ESCAPE = '\uDC00';
    private static final char UNDECODABLE = '\uFFFD';
    private static final boolean IS_WINDOWS = System.getProperty("os.name", "").startsWith("Windows");
    private static final String ADVICE_ON_WINDOWS = "on Windows, Java replaces an argument's characters outside the"
            + " system's code page with '?', so set the option with its SINKRON_ variable or in the --config file";

    private ProcessText() {}

    /**
     * Returns the arguments of this process.
     *
     * @param decoded the same arguments as the JVM decoded them
     * @throws IllegalArgumentException if the JVM could not decode one, and its bytes are not to be had
     */
    public static String[] arguments(String[] decoded) {
        try {
            List<byte[]> all = split(Files.readAllBytes(OWN.resolve("cmdline")));
            return arguments(decoded, all);
        } catch (IOException noProc) {
            return arguments(decoded, List.of());
        }
    }

    /** The last of the process's arguments are the program's; those before them are the JVM's. */
    static String[] arguments(String[] decoded, List<byte[]> ofProcess) {
        int before = ofProcess.size() - decoded.length;
        if (before < 0) {
            return decodedByTheJvm(decoded);
        }
        String[] result = new String[decoded.length];
        for (int i = 0; i < decoded.length; i++) {
            result[i] = decode(ofProcess.get(before + i));
            if (isAscii(result[i]) && !result[i].equals(decoded[i])) {
                return decodedByTheJvm(decoded);
            }
        }
        return result;
    }

    private static String[] decodedByTheJvm(String[] decoded) {
        for (String each : decoded) {
            if (each.indexOf(UNDECODABLE) >= 0) {
                throw new IllegalArgumentException("The argument '" + each + "' can't be decoded in this locale; "
                        + (IS_WINDOWS ? ADVICE_ON_WINDOWS : "set LC_ALL to one with UTF-8"));
            }
        }
        return decoded;
    }

    /** Returns the variables of this process's environment. */
    public static Map<String, String> environment() {
        Map<String, String> variables = new HashMap<>(System.getenv());
        try {
            for (byte[] entry : split(Files.readAllBytes(OWN.resolve("environ")))) {
                String text = decode(entry);
                int equals = text.indexOf('=');
                if (equals > 0) {
                    variables.replace(text.substring(0, equals), text.substring(equals + 1));
                }
            }
        } catch (IOException noProc) {
            variables.replaceAll((name, value) -> value.replace(UNDECODABLE, (char) (ESCAPE + 0xFF)));
        }
        return variables;
    }

    /** Splits what {@code /proc} gives: a zero byte ends each part. */
    private static List<byte[]> split(byte[] all) {
        List<byte[]> parts = new ArrayList<>();
        int from = 0;
        for (int i = 0; i < all.length; i++) {
            if (all[i] == 0) {
                parts.add(Arrays.copyOfRange(all, from, i));
                from = i + 1;
            }
        }
        return parts;
    }

    /** Decodes UTF-8; bytes that are none become unpaired surrogates. */
    static String decode(byte[] bytes) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length);
        while (true) {
            CoderResult result = decoder.decode(in, out, true);
            if (!result.isError()) {
                return out.flip().toString();
            }
            for (int i = 0; i < result.length(); i++) {
                out.put((char) (ESCAPE + (in.get() & 0xFF)));
            }
        }
    }

    /** Returns the bytes that {@link #decode} makes this text of. */
    static byte[] bytes(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        text.codePoints().forEach(c -> {
            if (isSurrogate(c)) {
                bytes.write(c - ESCAPE);
            } else {
                bytes.writeBytes(Character.toString(c).getBytes(StandardCharsets.UTF_8));
            }
        });
        return bytes.toByteArray();
    }

    /** Returns whether this is text, without any byte that was no UTF-8. */
    static boolean isText(String text) {
        return text.codePoints().noneMatch(ProcessText::isSurrogate);
    }

    static boolean isAscii(String text) {
        return text.chars().allMatch(c -> c < 0x80);
    }

    private static boolean isSurrogate(int codePoint) {
        return codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE;
    }

    /**
     * Returns the text, where it is one.
     *
     * @throws IllegalArgumentException if it is not UTF-8
     */
    static String requireText(String text) {
        if (!isText(text)) {
            StringBuilder shown = new StringBuilder();
            text.codePoints().forEach(c -> {
                if (isSurrogate(c)) {
                    shown.append("\\x").append(Integer.toHexString(c - ESCAPE));
                } else {
                    shown.appendCodePoint(c);
                }
            });
            throw new IllegalArgumentException("'" + shown + "' is not UTF-8");
        }
        return text;
    }

    /**
     * Returns the text as a path. A shell expands {@code ~/} neither in a file nor after {@code --option=}, so this does, unless the path
     * exists as it is written.
     *
     * @throws IllegalArgumentException if it is none, or the JVM can't express it in this locale
     */
    static Path path(String text) {
        try {
            boolean isInHome = text.startsWith("~/") && !Files.exists(Path.of(text));
            return isInHome ? home().resolve("." + text.substring(1)).normalize() : Path.of(text);
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException(
                    "'" + text + "' can't be used as a path" + pathAdvice(text, IS_WINDOWS), e);
        }
    }

    /** Returns the end of the message about an invalid path; empty if the path's encoding can't be the cause. */
    static String pathAdvice(String text, boolean isWindows) {
        if (isWindows) {
            return text.contains("?") ? "; " + ADVICE_ON_WINDOWS : "";
        }
        return isAscii(text) ? "" : "; set LC_ALL to a locale with UTF-8, such as C.UTF-8";
    }

    private static Path home() {
        Path home = Path.of(System.getenv().getOrDefault("HOME", System.getProperty("user.home")));
        if (!home.isAbsolute()) {
            throw new IllegalArgumentException("'~' can't be used: the user has no home directory");
        }
        return home;
    }
}
