package io.sinkron.simulation.check;

import java.util.Objects;
import java.util.Optional;

/**
 * A map, such as a cache or a table with a primary key. {@link Get} and {@link PutIfAbsent} are answered with the value
 * that was there, the others with nothing ({@link Optional#empty}).
 *
 * @param <K> keys, with value equality
 * @param <V> values
 */
public final class MapModel<K, V> implements Model<Optional<V>, MapModel.Input<K, V>, Optional<V>> {
    /** Creates the model of an empty map. */
    public MapModel() {}

    /**
     * A question to the map.
     *
     * @param <K> keys
     * @param <V> values
     */
    public sealed interface Input<K, V> {
        /** {@return the key} */
        K key();
    }

    /**
     * Reads a value.
     *
     * @param <K> keys
     * @param <V> values
     * @param key the key
     */
    public record Get<K, V>(K key) implements Input<K, V> {}

    /**
     * Writes a value.
     *
     * @param <K> keys
     * @param <V> values
     * @param key the key
     * @param value the new value
     */
    public record Put<K, V>(K key, V value) implements Input<K, V> {
        /**
         * Rejects null.
         *
         * @param key the key
         * @param value the new value
         */
        public Put {
            Objects.requireNonNull(value, "value");
        }
    }

    /**
     * Writes a value if there is none.
     *
     * @param <K> keys
     * @param <V> values
     * @param key the key
     * @param value the new value
     */
    public record PutIfAbsent<K, V>(K key, V value) implements Input<K, V> {
        /**
         * Rejects null.
         *
         * @param key the key
         * @param value the new value
         */
        public PutIfAbsent {
            Objects.requireNonNull(value, "value");
        }
    }

    /**
     * Removes a value.
     *
     * @param <K> keys
     * @param <V> values
     * @param key the key
     */
    public record Remove<K, V>(K key) implements Input<K, V> {}

    /** The value of one key: keys don't depend on each other. */
    @Override
    public Optional<V> initial() {
        return Optional.empty();
    }

    @Override
    public Optional<Optional<V>> step(Optional<V> state, Input<K, V> input, Optional<V> output) {
        boolean isTold = input instanceof Get || input instanceof PutIfAbsent;
        return isTold && !output.equals(state) ? Optional.empty() : Optional.of(after(state, input));
    }

    @Override
    public Optional<Optional<V>> stepUnknown(Optional<V> state, Input<K, V> input) {
        return input instanceof Get ? Optional.empty() : Optional.of(after(state, input));
    }

    private static <K, V> Optional<V> after(Optional<V> state, Input<K, V> input) {
        return switch (input) {
            case Put<K, V> put -> Optional.of(put.value());
            case PutIfAbsent<K, V> put -> state.isPresent() ? state : Optional.of(put.value());
            case Remove<K, V> _ -> Optional.empty();
            case Get<K, V> _ -> state;
        };
    }

    @Override
    public Object object(Input<K, V> input) {
        return input.key();
    }
}
