package io.sinkron.spring.cache;

import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * Writes a key as a text that is the same in all processes for equal keys. The texts are a stored format: instances of
 * every release must evict the same entry for the same key.
 */
@NullMarked
public final class KeyText {
    /** The maximum length of a key's text, in bytes of UTF-8. A longer text is replaced by its digest. */
    private static final int MAX_BYTES = 400;

    private static final Field PARAMETERS = ValueFields.named(SimpleKey.class, "params");

    private static final ClassValue<Boolean> HAS_TO_STRING = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return ClassUtils.getMethod(type, "toString").getDeclaringClass() != Object.class;
        }
    };

    /** Lets the caller override the text of individual parts of a key. */
    public interface Parts {
        /** Returns the text of a part, or null for its usual text. */
        @Nullable
        String write(Object part);
    }

    private final Parts special;

    private KeyText(Parts special) {
        this.special = special;
    }

    /** Returns the text of a key, or a digest of that text if it is too long or isn't valid Unicode. */
    public static String of(Object key, Parts special) {
        String text = whole(key, special);
        if (text.length() > MAX_BYTES / 3) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            if (bytes.length > MAX_BYTES) {
                return "#" + HexFormat.of().formatHex(digest(bytes));
            }
        }
        return isUnicode(text) ? text : "#" + HexFormat.of().formatHex(digest(text));
    }

    /** Returns the text of a key, however long it is. */
    static String whole(@Nullable Object key, Parts special) {
        return new KeyText(special).text(key);
    }

    /**
     * Returns whether an object has only the default {@code toString()}, whose result differs from process to process.
     * Always false for a container (such as an array or a collection), a number or a {@code CharSequence}.
     */
    public static boolean isWithoutText(Object part) {
        return !HAS_TO_STRING.get(part.getClass())
                && !(isContainer(part) || part instanceof Number || part instanceof CharSequence);
    }

    /** Returns whether the text of an object is made of the texts of its elements. */
    static boolean isContainer(Object part) {
        return part instanceof Collection
                || part instanceof Map
                || part instanceof Record
                || part instanceof SimpleKey
                || part instanceof Optional
                || part.getClass().isArray();
    }

    @SuppressWarnings("JavaUtilDate") // an application's key may be a Date
    private String text(@Nullable Object key) {
        String own = key == null ? null : special.write(key);
        if (own != null) {
            return own;
        } else if (key == null || key instanceof Number || key instanceof Boolean) {
            return String.valueOf(key);
        } else if (key instanceof CharSequence || key instanceof Character || key instanceof UUID) {
            return quoted(key.toString());
        } else if (key instanceof Enum<?> constant) {
            return constant.getDeclaringClass().getName() + "." + constant.name();
        } else if (key instanceof Date date) {
            return "Date(" + date.getTime() + ")";
        } else if (key instanceof SimpleKey) {
            // SimpleKey.toString() is ambiguous: it is the same for ("a, b", "c") and ("a", "b, c").
            return "SimpleKey" + text(ValueFields.read(PARAMETERS, key));
        } else if (key instanceof Optional<?> optional) {
            return "Optional" + list(optional.stream().map(this::text));
        } else if (key instanceof Map<?, ?> map) {
            return "Map"
                    + list(map.entrySet().stream()
                            .map(pair -> text(pair.getKey()) + "=" + text(pair.getValue()))
                            .sorted());
        } else if (key instanceof Set<?> set) {
            return "Set" + list(set.stream().map(this::text).sorted());
        } else if (key instanceof Collection<?> parts) {
            return elements(parts);
        } else if (key.getClass().isArray()) {
            return elements(Arrays.asList(ObjectUtils.toObjectArray(key)));
        } else if (key instanceof Record) {
            return key.getClass().getName() + elements(ValueFields.components(key));
        }
        return key.getClass().getName() + quoted(String.valueOf(key.toString()));
    }

    /**
     * Returns the text of a list. It avoids streams for speed, because it runs on every hit of a method with several
     * arguments.
     */
    private String elements(Collection<?> parts) {
        StringBuilder text = new StringBuilder("[");
        String separator = "";
        for (Object part : parts) {
            text.append(separator).append(text(part));
            separator = ",";
        }
        return text.append(']').toString();
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static String list(Stream<String> parts) {
        return parts.collect(Collectors.joining(",", "[", "]"));
    }

    /**
     * Whether a text can be encoded as UTF-8. It can't if it was cut within a surrogate pair, such as that of an emoji.
     */
    private static boolean isUnicode(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                return StandardCharsets.UTF_8.newEncoder().canEncode(text);
            }
        }
        return true;
    }

    /** Returns the SHA-256 of a text's characters, which needn't be valid Unicode. */
    static byte[] digest(String text) {
        ByteBuffer characters = ByteBuffer.allocate(Character.BYTES * text.length());
        characters.asCharBuffer().put(text);
        return digest(characters.array());
    }

    private static byte[] digest(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
