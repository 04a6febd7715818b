package io.sinkron.spring.cache;

import io.sinkron.Codec;
import io.sinkron.logging.Log;
import java.lang.reflect.Executable;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;
import org.springframework.util.function.SingletonSupplier;

/**
 * A codec for Jackson that can determine whether its decoding is <i>pure</i>, which means that the result
 * depends only on the bytes. Only then may a cache hit copy a {@link Template} instead of decoding the value again. An
 * application's own deserializer may depend on the caller, for example if it masks a field for some users.
 *
 * <p>Annotations, mix-ins and modules can all add such code, and Jackson has no API that lists it. This class therefore
 * inspects, by reflection, the deserializers that Jackson has built for the type. If their fields can't be read, the
 * decoding counts as impure. Thread-safe.
 */
@NullMarked
public final class JacksonCodec<T> implements Codec<T> {
    private static final Pattern JACKSON = Pattern.compile("^(com\\.fasterxml|tools)\\.jackson\\.");

    /**
     * Matches the Jackson classes whose fields are inspected, because they lead to further deserializers, or to the
     * constructors and methods that a deserializer calls.
     */
    private static final Pattern FOLLOWED =
            Pattern.compile("\\.deser\\.|Deserializer$|\\.Annotated(Method|Constructor)$|\\.LinkedNode$");

    /**
     * Matches the Jackson classes that make a decoding impure. With polymorphic types, the deserializer is chosen only
     * during the read, so it can't be inspected. Injected values and object ids may come from outside the bytes.
     */
    private static final Pattern REFUSED = Pattern.compile("\\.TypeDeserializer$|\\.ObjectIdReader$|Inject");

    private final Conversion<T, byte[]> encoder;
    private final Conversion<byte[], T> decoder;
    private final SingletonSupplier<Boolean> isPure;
    private final Function<Class<?>, ClassSettings> settings;

    /** What a mapper has configured for a class, apart from the annotations of that class. */
    public record ClassSettings(@Nullable Class<?> mixIn, Set<String> ignoredProperties, boolean isIgnored) {
        private static final ClassSettings NONE = new ClassSettings(null, Set.of(), false);
    }

    /**
     * Creates a codec.
     *
     * @param decoders returns the type's deserializer, and any objects in the mapper's configuration that may run
     *     application code during decoding
     */
    public JacksonCodec(
            Conversion<T, byte[]> encoder,
            Conversion<byte[], T> decoder,
            Callable<List<?>> decoders,
            Function<Class<?>, ClassSettings> settings) {
        this.settings = settings;
        this.encoder = encoder;
        this.decoder = decoder;
        this.isPure = SingletonSupplier.of(() -> arePure(decoders));
    }

    @Override
    public String id() {
        return "json";
    }

    @Override
    public byte[] encode(T value) throws Exception {
        return encoder.apply(value);
    }

    @Override
    public T decode(byte[] bytes) throws Exception {
        return decoder.apply(bytes);
    }

    @Override
    public String toString() {
        return id();
    }

    /** Returns the settings of the mapper behind a codec, which are empty if the codec is the application's own. */
    static ClassSettings settingsOf(Codec<?> codec, Class<?> type) {
        return codec instanceof JacksonCodec<?> jackson ? jackson.settings.apply(type) : ClassSettings.NONE;
    }

    boolean isPure() {
        return isPure.obtain();
    }

    private static boolean arePure(Callable<List<?>> decoders) {
        try {
            check(decoders.call(), Collections.newSetFromMap(new IdentityHashMap<>()), new PureCode());
            return true;
        } catch (Exception | StackOverflowError | LinkageError impure) {
            Log.of(JacksonCodec.class).debug("Each hit decodes its value: {}", impure.toString());
            return false;
        }
    }

    private static void check(@Nullable Object part, Set<Object> seen, PureCode code) {
        if (part == null || !seen.add(part)) {
            return;
        }
        Class<?> type = part.getClass();
        boolean isConstant = part instanceof Enum && !inherits(type, JACKSON);
        boolean isPlain = type.isArray() || ValueFields.isOfJdk(type);
        boolean isStandard = isPlain || JACKSON.matcher(type.getName()).find();
        Assert.isTrue(isConstant || (isStandard && !inherits(type, REFUSED)), () -> "Jackson uses a " + type.getName());
        if (part instanceof Executable member) {
            code.check(member);
        } else if (isPlain || inherits(type, FOLLOWED)) {
            PlainData.parts(part).forEach(next -> check(next, seen, code));
        }
    }

    private static boolean inherits(@Nullable Class<?> type, Pattern name) {
        return type != null
                && (name.matcher(type.getName()).find()
                        || inherits(type.getSuperclass(), name)
                        || Stream.of(type.getInterfaces()).anyMatch(each -> inherits(each, name)));
    }
}
