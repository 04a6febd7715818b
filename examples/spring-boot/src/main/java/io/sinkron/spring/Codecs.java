package io.sinkron.spring;

import io.sinkron.Codec;
import java.lang.reflect.Type;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.ParameterizedTypeReference;

/**
 * Makes codecs from the application's own {@code JsonMapper}. The starter provides this bean, and uses it for
 * listeners and caches.
 *
 * <pre>{@code
 * MessageQueue<Order> orders = node.queue("orders", codecs.json(Order.class));
 * }</pre>
 *
 * <p>Data is always decoded as the type that you pass. No class name from the data is loaded: the mapper's default
 * typing is off, and type ids that are class names are refused. Give subtypes logical names with {@code @JsonSubTypes}.
 *
 * <p>The codecs write as the mapper does, and also read the JSON of Jackson 2. They therefore accept an enum constant's
 * name and Jackson 2's name for a property, read a missing or null primitive as zero, set final fields, fill a
 * collection that has only a getter, and prefer a default constructor unless a property has no setter. Three forms
 * are ambiguous, and are read as Jackson 2 meant them only with {@code spring.jackson.use-jackson2-defaults=true}: a
 * {@code Month} that was written as a number, a constant's name that is the {@code toString()} of another constant, and
 * a getter's collection that isn't kept in a non-transient field of the getter's type. Thread-safe.
 */
@NullMarked
public interface Codecs {
    /**
     * Returns a codec between JSON and a type.
     *
     * @param <T> the type
     * @param type a class or a parameterized type
     * @return the codec
     * @throws IllegalStateException if the application lacks Jackson 3, or has a mapper bean only for Jackson 2
     */
    <T> Codec<T> json(Type type);

    /**
     * Returns a codec between JSON and a class.
     *
     * @param <T> the class
     * @param type the class
     * @return the codec
     */
    default <T> Codec<T> json(Class<T> type) {
        return json((Type) type);
    }

    /**
     * Returns a codec between JSON and a generic type.
     *
     * @param <T> the type
     * @param type a reference to the type, such as {@code new ParameterizedTypeReference<List<Order>>() {}}
     * @return the codec
     */
    default <T> Codec<T> json(ParameterizedTypeReference<T> type) {
        return json(type.getType());
    }
}
