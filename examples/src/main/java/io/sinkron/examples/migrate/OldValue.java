package io.sinkron.examples.migrate;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An object or a class of the old jar, used by reflection. Arguments may be {@code OldValue}s themselves.
 *
 * @param value the wrapped object, or a {@code Class} whose static members and constructors are to be used
 */
@NullMarked
record OldValue(Object value) {
    private static final ClassValue<Map<String, Method>> METHODS = new ClassValue<>() {
        @Override
        protected Map<String, Method> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    /**
     * Calls a method, such as a record's accessor. Methods are cached by name, so only one overload of each may be
     * used.
     */
    OldValue call(String name, Object... arguments) {
        Object[] plain = plain(arguments);
        Method method = METHODS.get(type()).computeIfAbsent(name, _ -> find(type().getDeclaredMethods(), name, plain));
        return reflect(() -> method.invoke(value, plain));
    }

    /** Calls a constructor of the wrapped class. */
    OldValue create(Object... arguments) {
        Object[] plain = plain(arguments);
        Constructor<?> constructor = find(type().getDeclaredConstructors(), type().getName(), plain);
        return reflect(() -> constructor.newInstance(plain));
    }

    /** Returns the value of a static field of the wrapped class. */
    OldValue constant(String name) {
        return reflect(() -> {
            Field field = type().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(null);
        });
    }

    long number(String component) {
        return ((Number) call(component).value).longValue();
    }

    boolean is(String component) {
        return (Boolean) call(component).value;
    }

    /** Returns a record component as a string. For an enum constant, that is its name. */
    String text(String component) {
        return call(component).value.toString();
    }

    NodeId node(String component) {
        return NodeId.of(call(component).text("value"));
    }

    Bytes bytes(String component) {
        return Bytes.wrap((byte[]) call(component).call("array").value);
    }

    List<OldValue> list(String component) {
        return ((List<?>) call(component).value).stream().map(OldValue::new).toList();
    }

    Optional<OldValue> optional(String component) {
        return ((Optional<?>) call(component).value).map(OldValue::new);
    }

    Optional<String> optionalText(String component) {
        return optional(component).map(text -> (String) text.value);
    }

    private Class<?> type() {
        return value instanceof Class<?> type ? type : value.getClass();
    }

    private static Object[] plain(Object[] arguments) {
        return Arrays.stream(arguments)
                .map(argument -> argument instanceof OldValue old ? old.value : argument)
                .toArray();
    }

    private <E extends Executable> E find(E[] members, String name, Object[] arguments) {
        for (E member : members) {
            Class<?>[] types = member.getParameterTypes();
            if (member.getName().equals(name)
                    && types.length == arguments.length
                    && IntStream.range(0, types.length)
                            .allMatch(i -> types[i].isPrimitive() || types[i].isInstance(arguments[i]))) {
                member.setAccessible(true);
                return member;
            }
        }
        throw wrongJar("its " + type().getName() + " lacks " + name);
    }

    private OldValue reflect(Reflection reflection) {
        try {
            // If the method is void or returns null, wrap the receiver instead, because an OldValue can't hold null.
            return new OldValue(Objects.requireNonNullElse(reflection.run(), value));
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof OutOfMemoryError noMemory) {
                throw noMemory;
            }
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new MigrationException(Objects.requireNonNullElse(cause.getMessage(), cause.toString()), cause);
        } catch (ReflectiveOperationException e) {
            throw wrongJar(e.toString());
        }
    }

    /** Returns the exception for a jar that isn't the expected release. */
    static MigrationException wrongJar(String reason) {
        return new MigrationException(
                "--old-jar is not the jar of commit bb08cdf, which wrote log format 2: " + reason);
    }

    private interface Reflection {
        @Nullable
        Object run() throws ReflectiveOperationException;
    }
}
