package io.sinkron.spring;

import io.sinkron.spring.support.InvalidSetupException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies the starter's configuration properties, and reports an invalid value together with the property's name. */
@NullMarked
final class Property {
    private Property() {}

    /**
     * Passes a property's value to a setter, unless the value is null.
     *
     * @param name the property's name, without the prefix {@code sinkron.}
     */
    static <T> void set(String name, @Nullable T value, Consumer<T> setter) {
        try {
            if (value != null) {
                setter.accept(value);
            }
        } catch (IllegalArgumentException | ArithmeticException refused) {
            throw wrong(name, String.valueOf(refused.getMessage()));
        }
    }

    /**
     * Returns the exception for an invalid property. This method doesn't add the property's value to the message,
     * because the value may contain a password.
     */
    static IllegalStateException wrong(String name, String remedy) {
        return new InvalidSetupException("Property sinkron." + name + ": " + remedy);
    }
}
