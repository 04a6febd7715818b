package io.sinkron;

import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicLongArray;

/** Uses up a node's budget for open calls as a flood does, so that new calls are refused on their callers' threads. */
public final class FullBudget {
    private FullBudget() {}

    /** Runs code while the budget of every service is used up. */
    public static void during(Sinkron node, Runnable code) {
        fill(node);
        try {
            code.run();
        } finally {
            add(node, -1);
        }
    }

    /** Uses up the budget of every service for good. */
    public static void fill(Sinkron node) {
        add(node, 1);
    }

    /** Sets the size of the budget. With 0, every call that can be refused is. */
    public static void limit(Sinkron node, long bytes) {
        Object budget = field(field(node, "calls"), "budget");
        try {
            Field field = budget.getClass().getDeclaredField("maxBytes");
            field.setAccessible(true);
            field.setLong(budget, bytes);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the budget has no field maxBytes", e);
        }
    }

    private static void add(Sinkron node, int budgets) {
        Object budget = field(field(node, "calls"), "budget");
        AtomicLongArray used = (AtomicLongArray) field(budget, "used");
        long bytes = budgets * ((Long) field(budget, "maxBytes") / used.length() + 1);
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
