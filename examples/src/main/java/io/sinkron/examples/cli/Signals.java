package io.sinkron.examples.cli;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import jdk.jfr.FlightRecorder;

/**
 * Handles the signals that this process gets, until it is closed. The JDK's only means is {@code sun.misc.Signal}; the compiler warns of its
 * every mention, which nothing can suppress, so it is used by reflection.
 */
final class Signals implements AutoCloseable {
    private final List<Runnable> restore = new ArrayList<>();

    /**
     * A signal.
     *
     * @param name without "SIG"
     */
    record Signal(String name, int number) {}

    /** Signals that this system lacks, or that the JVM keeps for itself, are left alone; so are those that were ignored at start. */
    Signals(List<String> names, Consumer<Signal> handler) {
        try {
            Class<?> type = Class.forName("sun.misc.Signal");
            Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
            Method handle = type.getMethod("handle", type, handlerType);
            Method number = type.getMethod("getNumber");
            Object proxy = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {handlerType}, (self, m, args) -> {
                        if (!m.getName().equals("handle")) {
                            return m.invoke(handler, args);
                        }
                        Object got = args[0];
                        String name = (String) type.getMethod("getName").invoke(got);
                        if (!isUsedByFlightRecorder(name)) {
                            handler.accept(new Signal(name, (int) number.invoke(got)));
                        }
                        return null;
                    });
            for (String name : names) {
                try {
                    Object signal = type.getConstructor(String.class).newInstance(name);
                    Object before = handle.invoke(null, signal, proxy);
                    restore.add(() -> invoke(handle, signal, before));
                } catch (InvocationTargetException unknownHere) {
                    continue;
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "This Java runtime lacks the module jdk.unsupported, which is needed to handle signals;"
                            + " use a full JDK or JRE",
                    e);
        }
    }

    /**
     * The flight recorder samples a thread by sending it SIGUSR2, unless {@code _JAVA_SR_SIGNUM} names another signal.
     * A handler can't tell who has sent a signal, and a recording can start at any time.
     */
    private static boolean isUsedByFlightRecorder(String name) {
        return name.equals("USR2")
                && System.getenv("_JAVA_SR_SIGNUM") == null
                && ModuleLayer.boot().findModule("jdk.jfr").isPresent()
                && FlightRecorder.isInitialized();
    }

    private static void invoke(Method handle, Object signal, Object before) {
        try {
            handle.invoke(null, signal, before);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot restore " + signal, e);
        }
    }

    @Override
    public void close() {
        restore.forEach(Runnable::run);
    }
}
