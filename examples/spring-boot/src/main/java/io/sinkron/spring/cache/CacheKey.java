package io.sinkron.spring.cache;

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
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/** Turns the keys of Spring's caches and lock registries into texts that are equal in all processes for equal keys. */
@NullMarked
public final class CacheKey {
    /** Leaves room for a cache's name within the name of a lock. */
    private static final int MAX_BYTES = 400;

    private CacheKey() {}

    /** Returns the text of a key, and refuses a key of which a part has no text but its identity. */
    public static String of(Object key) {
        String text = text(key);
        if (text.length() <= MAX_BYTES / 3) {
            return text;
        }
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= MAX_BYTES) {
            return text;
        }
        try {
            return "#"
                    + HexFormat.of()
                            .formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @SuppressWarnings("JavaUtilDate") // an application's key may be one
    private static String text(@Nullable Object key) {
        if (key == null || key instanceof Number || key instanceof Boolean) {
            return String.valueOf(key);
        } else if (key instanceof CharSequence || key instanceof Character || key instanceof UUID) {
            return quoted(key.toString());
        } else if (key instanceof Enum<?> constant) {
            return constant.getDeclaringClass().getName() + "." + constant.name();
        } else if (key instanceof Date date) {
            return "Date(" + date.getTime() + ")";
        } else if (key instanceof SimpleKey) {
            // Its own text is the same for ("a, b", "c") and ("a", "b, c").
            return "SimpleKey" + text(new DirectFieldAccessor(key).getPropertyValue("params"));
        } else if (key instanceof Optional<?> optional) {
            return "Optional" + list(optional.stream().map(CacheKey::text));
        } else if (key instanceof Map<?, ?> map) {
            return "Map"
                    + list(map.entrySet().stream()
                            .map(pair -> text(pair.getKey()) + "=" + text(pair.getValue()))
                            .sorted());
        } else if (key instanceof Set<?> set) {
            return "Set" + list(set.stream().map(CacheKey::text).sorted());
        } else if (key instanceof Collection<?> parts) {
            return list(parts.stream().map(CacheKey::text));
        } else if (key.getClass().isArray()) {
            return text(Arrays.asList(ObjectUtils.toObjectArray(key)));
        } else if (key instanceof Record) {
            return key.getClass().getName()
                    + list(Stream.of(key.getClass().getRecordComponents())
                            .map(part -> text(new DirectFieldAccessor(key).getPropertyValue(part.getName()))));
        }
        Assert.isTrue(
                ClassUtils.getMethod(key.getClass(), "toString").getDeclaringClass() != Object.class,
                () -> "A key of " + key.getClass() + " differs from process to process: make it a record, give it a"
                        + " toString() with all that equals() compares, or choose another key");
        return key.getClass().getName() + quoted(key.toString());
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static String list(Stream<String> parts) {
        return parts.collect(Collectors.joining(",", "[", "]"));
    }
}
