package io.sinkron.spring;

import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.spel.support.StandardTypeConverter;

/**
 * Converts the objects in a lock name's SpEL expression to strings. It refuses an object that doesn't override
 * {@code toString()}, because the identity hash code in its string would give each call a different lock.
 */
@NullMarked
final class LockNameConverter implements TypeConverter {
    private static final TypeConverter STANDARD = new StandardTypeConverter();

    /** Matches the identity hash code at the end of the result of {@link Object#toString}. */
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
            // The match may be a coincidence. KeyTexts throws only if a part of the value really lacks a toString().
            var _ = KeyTexts.of(value);
        }
        return STANDARD.canConvert(from, to) ? STANDARD.convertValue(value, from, to) : value.toString();
    }
}
