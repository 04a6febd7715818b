package io.sinkron.spring;

import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.spel.support.StandardTypeConverter;

/** Turns objects into parts of a lock's name. It refuses an identity, which would give each call its own lock. */
@NullMarked
final class LockNameConverter implements TypeConverter {
    private static final TypeConverter STANDARD = new StandardTypeConverter();

    /** The end of {@link Object#toString}. */
    private static final Pattern IDENTITY = Pattern.compile("@[0-9a-f]{1,8}\\b");

    @Override
    public boolean canConvert(@Nullable TypeDescriptor from, TypeDescriptor to) {
        return to.getType() == String.class || STANDARD.canConvert(from, to);
    }

    @Override
    public @Nullable Object convertValue(@Nullable Object value, @Nullable TypeDescriptor from, TypeDescriptor to) {
        if (value == null || to.getType() != String.class) {
            return STANDARD.convertValue(value, from, to);
        }
        if (IDENTITY.matcher(String.valueOf(value)).find()) {
            // A text may only look like that. This throws if a part of the value has no text of its own.
            var unused = KeyTexts.of(value);
        }
        return STANDARD.canConvert(from, to) ? STANDARD.convertValue(value, from, to) : value.toString();
    }
}
