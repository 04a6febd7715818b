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
 * Thread-safe.
 */
@NullMarked
public interface Codecs {
    /**
     * Returns a codec between JSON and a type.
     *
     * @param <T> the type
     * @param type a class or a parameterized type
     * @return the codec
     * @throws IllegalStateException if the application has no Jackson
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
