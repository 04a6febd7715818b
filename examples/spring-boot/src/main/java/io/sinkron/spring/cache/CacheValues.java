package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;
import org.springframework.core.MethodClassKey;
import org.springframework.core.ResolvableType;

/**
 * Decides which of one cache's values are shared, and makes their {@linkplain StoredJson stored form}. A value is
 * shared only if it comes back the same. That holds only for the type that it was checked with, so an entry has that
 * type's fingerprint. A reader finds the type among those that its own program has named, and never loads one.
 * Thread-safe.
 */
@NullMarked
final class CacheValues {
    private static final Logger LOG = LoggerFactory.getLogger(CacheValues.class);
    private static final Bytes NULL = Bytes.utf8("null");

    private final String cache;
    private final @Nullable Class<?> configured;
    private final boolean areLocal;
    private final Function<Type, Codec<Object>> codecs;
    private final AtomicLong maxBytes;
    private final Map<MethodClassKey, ValueType> methodTypes = new ConcurrentHashMap<>();
    private final Map<Type, Integer> fingerprints = new ConcurrentHashMap<>();
    private final Map<Integer, Type> types = new ConcurrentHashMap<>();
    private final Map<Type, Codec<Object>> known = new ConcurrentHashMap<>();

    /**
     * The types of which a value has stayed local. Their entries of release 0.2.0, which checked none, may be wrong.
     */
    private final Set<Type> lossy = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean hasExplained = new AtomicBoolean();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /**
     * @param areLocal whether no value is shared
     * @param maxBytes the longest stored form
     */
    CacheValues(
            String cache,
            @Nullable Class<?> configured,
            boolean areLocal,
            long maxBytes,
            Function<Type, Codec<Object>> codecs) {
        this.cache = cache;
        this.configured = configured;
        this.areLocal = areLocal;
        this.maxBytes = new AtomicLong(maxBytes);
        this.codecs = codecs;
    }

    ValueType typeOf(Method method, Class<?> beanClass) {
        MethodClassKey key = new MethodClassKey(method, beanClass);
        ValueType type = methodTypes.get(key);
        return type != null
                ? type
                : methodTypes.computeIfAbsent(key, first -> ValueType.of(method, beanClass, configured));
    }

    /** Returns the type of a call that names none: the configured one, or the only one that methods have cached. */
    ValueType usualType() {
        List<Type> usual = methodTypes.values().stream()
                .map(ValueType::usual)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        return ValueType.any(configured != null ? configured : usual.size() == 1 ? usual.get(0) : null);
    }

    /** Returns the stored form of a value, or null if the value must stay in this process. Never fails. */
    @Nullable
    Bytes encode(ValueType expected, @Nullable Object value) {
        if (areLocal) {
            explain("its setting is values: local");
            return null;
        }
        if (value == null) {
            return NULL;
        }
        Type type = expected.written(value);
        try {
            PlainData.check(value);
            Bytes stored = StoredJson.write(codec(type).encode(value), fingerprint(type), CollectionKinds.of(value));
            if (stored.size() > maxBytes.get()) {
                explain("a value has " + stored.size() + " bytes of JSON, at most " + maxBytes + " are shared");
                return null;
            }
            PlainData.checkSame(value, decode(type, StoredJson.read(stored)));
            return stored;
        } catch (Exception | StackOverflowError | LinkageError unfit) {
            if (expected.usual() != null) {
                lossy.add(expected.usual());
            }
            String reason = unfit.getClass() == IllegalArgumentException.class ? unfit.getMessage() : unfit.toString();
            explain(value.getClass().getName() + ": "
                    + String.valueOf(reason).lines().findFirst().orElse(""));
            return null;
        }
    }

    /** Notes that the cluster has refused a stored form for its size. */
    void refused(Bytes stored) {
        maxBytes.accumulateAndGet(stored.size() - 1L, Math::min);
    }

    private void explain(String reason) {
        if (!hasExplained.getAndSet(true)) {
            LOG.info(
                    "Cache '{}' keeps values in this process, and each instance loads its own; evictions reach all."
                            + " Reason: {}",
                    cache,
                    reason);
        }
    }

    /** Returns the value of a stored form, or null if this caller must load its own. */
    Cache.@Nullable ValueWrapper decode(ValueType expected, Bytes stored) {
        if (areLocal) {
            return null;
        }
        if (stored.equals(NULL)) {
            return new SimpleValueWrapper(null);
        }
        StoredJson entry = StoredJson.read(stored);
        Type type = typeOf(entry, expected);
        return type == null ? null : decodeOrWarn(type, entry);
    }

    private @Nullable Type typeOf(StoredJson entry, ValueType expected) {
        Type usual = expected.usual();
        if (entry.fingerprint().isEmpty()) {
            return usual == null || lossy.contains(usual) ? null : usual;
        }
        if (usual != null && fingerprint(usual) == entry.fingerprint().getAsInt()) {
            return usual;
        }
        Type other = types.get(entry.fingerprint().getAsInt());
        if (other == null) {
            warn("has entries of a type that this instance doesn't know, or of another version of it", null);
        }
        return other != null && expected.declared().isAssignableFrom(ResolvableType.forType(other)) ? other : null;
    }

    /** Reads a stored form as a class that a caller names, whatever it was written as. */
    @Nullable
    Object decodeAs(Class<?> required, Bytes stored) {
        try {
            StoredJson entry = StoredJson.read(stored);
            boolean isSame = entry.fingerprint().stream().anyMatch(written -> written == fingerprint(required));
            return isSame
                    ? decode(required, entry)
                    : codec(required).decode(entry.json().array());
        } catch (Exception failed) {
            throw new IllegalStateException("The value in cache '" + cache + "' is not a " + required, failed);
        }
    }

    private Cache.@Nullable ValueWrapper decodeOrWarn(Type type, StoredJson entry) {
        try {
            return new SimpleValueWrapper(decode(type, entry));
        } catch (Exception failed) {
            warn("has entries that are no " + type.getTypeName(), failed);
            return null;
        }
    }

    private void warn(String what, @Nullable Exception cause) {
        if (!hasWarned.getAndSet(true)) {
            LOG.warn("Cache '{}' {}; they count as absent", cache, what, cause);
        }
    }

    private @Nullable Object decode(Type type, StoredJson entry) throws Exception {
        return CollectionKinds.restore(
                codec(type).decode(entry.json().array()), entry.kinds().iterator());
    }

    private Codec<Object> codec(Type type) {
        return known.computeIfAbsent(type, codecs);
    }

    /** Covers the fields, so that a release with another field doesn't read an entry that lacks it. */
    private int fingerprint(Type type) {
        return fingerprints.computeIfAbsent(type, first -> {
            int fingerprint = describe(ResolvableType.forType(type), new StringBuilder(), new HashSet<>())
                    .toString()
                    .hashCode();
            types.put(fingerprint, type);
            return fingerprint;
        });
    }

    private static StringBuilder describe(ResolvableType type, StringBuilder text, Set<Object> seen) {
        Class<?> rawClass = type.toClass();
        text.append(rawClass.getName()).append('(');
        if (type.isArray()) {
            describe(type.getComponentType(), text, seen);
        } else if (!(type.getType() instanceof Class) && !(type.getType() instanceof TypeVariable)) {
            for (ResolvableType argument : type.getGenerics()) {
                describe(argument, text, seen);
            }
        }
        if (!rawClass.isEnum() && seen.add(rawClass)) {
            ValueFields.of(rawClass)
                    .forEach(field ->
                            describe(ResolvableType.forField(field), text.append(field.getName() + ":"), seen));
        }
        return text.append(')');
    }
}
