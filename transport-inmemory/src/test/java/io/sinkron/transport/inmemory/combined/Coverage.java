package io.sinkron.transport.inmemory.combined;

import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Notes which options and calls of the queues' API have been used, and where. It watches the calls themselves, and takes
 * its list from the API's types, so a new option or call is missing until a run uses it. Thread-safe.
 */
final class Coverage {
    private static final List<String> PLACES =
            List.of("a member", "a client", "the replicated store", "an external store");
    private static final List<Class<?>> SERVICES = List.of(MessageQueue.class, QueueService.class, Delivery.class);
    private static final List<Record> DEFAULTS =
            List.of(QueueSettings.defaults(), Message.of(""), ConsumerOptions.defaults());

    /** These do nothing to a queue. */
    private static final Set<String> NO_CALLS = Set.of("name", "observeSends", "isRedelivered");

    private final Set<String> used = ConcurrentHashMap.newKeySet();

    /** Returns the same service, whose calls and their options are noted. */
    <T> T watched(Class<? super T> type, T service, boolean isClient, boolean isExternal) {
        List<String> places = List.of(PLACES.get(isClient ? 1 : 0), PLACES.get(isExternal ? 3 : 2));
        @SuppressWarnings("unchecked") // The callers use the result only through the interface.
        T proxy =
                (T) Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    Stream<String> options = arguments == null
                            ? Stream.of()
                            : Stream.of(arguments).flatMap(Coverage::optionsIn);
                    Stream.concat(Stream.of(nameOf(method)), options)
                            .forEach(feature -> places.forEach(place -> used.add(feature + " at " + place)));
                    try {
                        return method.invoke(service, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                });
        return proxy;
    }

    /** Returns each call and option with each place where no run has used it. */
    Set<String> missing() {
        Stream<String> calls = SERVICES.stream()
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> !method.isSynthetic() && !NO_CALLS.contains(method.getName()))
                .map(Coverage::nameOf);
        Stream<String> options = DEFAULTS.stream()
                .flatMap(defaults -> Stream.of(defaults.getClass().getRecordComponents()))
                .map(Coverage::nameOf);
        Set<String> missing = new TreeSet<>();
        Stream.concat(calls, options)
                .forEach(feature -> PLACES.forEach(place -> missing.add(feature + " at " + place)));
        missing.removeAll(used);
        return missing;
    }

    /** The blocking and the asynchronous form are one call, whichever type offers it. */
    private static String nameOf(Method call) {
        return call.getName().replaceFirst("Async$", "") + "()";
    }

    private static String nameOf(RecordComponent option) {
        return option.getDeclaringRecord().getSimpleName() + "." + option.getName();
    }

    /** Returns the options that differ from their defaults in an argument. */
    private static Stream<String> optionsIn(Object argument) {
        if (argument instanceof List<?> list) {
            return list.stream().flatMap(Coverage::optionsIn);
        }
        return DEFAULTS.stream()
                .filter(defaults -> defaults.getClass().isInstance(argument))
                .flatMap(defaults -> Stream.of(defaults.getClass().getRecordComponents())
                        .filter(option -> !Objects.equals(valueOf(option, argument), valueOf(option, defaults))))
                .map(Coverage::nameOf);
    }

    private static Object valueOf(RecordComponent option, Object options) {
        try {
            return option.getAccessor().invoke(options);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }
}
