package io.sinkron.spi;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.NodeId;
import io.sinkron.wire.MessageWire;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A method that is added to {@link Transport} fails this test until it is forwarded. */
class ForwardingTransportTest {
    private static final Connection.Listener LISTENER = stub(Connection.Listener.class);
    private static final Map<Class<?>, Object> VALUES = Map.ofEntries(
            Map.entry(int.class, 3),
            Map.entry(long.class, 7L),
            Map.entry(boolean.class, true),
            Map.entry(String.class, "host:1"),
            Map.entry(NodeId.class, NodeId.of("n1")),
            Map.entry(Map.class, Map.of(NodeId.of("n2"), "host:2")),
            Map.entry(List.class, List.of("not empty, as the defaults are")),
            Map.entry(Message.class, stub(Message.class)),
            Map.entry(Connection.class, stub(Connection.class)),
            Map.entry(Connection.Context.class, new Connection.Context("c", new MessageWire(), LISTENER)),
            Map.entry(
                    Transport.Context.class,
                    new Transport.Context("c", NodeId.of("n1"), 1, new MessageWire(), (from, start, message) -> {})));

    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private static <T> T stub(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) -> method.getName().equals("equals") ? self == arguments[0] : null));
    }

    @Test
    void everyMethodIsForwardedWithItsArgumentsAndItsResult() throws Exception {
        for (Method method : Transport.class.getMethods()) {
            Object[] arguments =
                    Stream.of(method.getParameterTypes()).map(VALUES::get).toArray();
            List<Method> called = new ArrayList<>();
            Transport delegate = (Transport) Proxy.newProxyInstance(
                    Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (self, forwarded, given) -> {
                        called.add(forwarded);
                        assertArrayEquals(arguments, given == null ? new Object[0] : given, method::toString);
                        return VALUES.get(forwarded.getReturnType());
                    });
            Object result = method.invoke(new ForwardingTransport(delegate) {}, arguments);
            assertEquals(List.of(method), called);
            assertEquals(VALUES.get(method.getReturnType()), result, method::toString);
        }
    }
}
