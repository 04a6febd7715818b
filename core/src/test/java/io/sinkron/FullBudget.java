package io.sinkron;

import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicLongArray;

/** Uses up a node's budget for open calls as a flood does, so that new calls are refused on their callers' threads. */
public final class FullBudget {
    private static final long BYTES = 1L << 50;

    private FullBudget() {}

    /** Runs code while the budget of every service is used up. */
    public static void during(Sinkron node, Runnable code) {
        fill(node);
        try {
            code.run();
        } finally {
            add(node, -BYTES);
        }
    }

    /** Uses up the budget of every service for good. */
    public static void fill(Sinkron node) {
        add(node, BYTES);
    }

    private static void add(Sinkron node, long bytes) {
        AtomicLongArray used = (AtomicLongArray) field(field(field(node, "calls"), "budget"), "used");
        for (int service = 0; service < used.length(); service++) {
            used.addAndGet(service, bytes);
        }
    }

    private static Object field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(owner.getClass() + " has no field " + name, e);
        }
    }
}
