package io.sinkron.transport.inmemory.service;

import java.lang.ref.Reference;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Estimates the heap that a node's services keep, by following all references, also those inside the JDK's futures. */
final class RetainedHeap {
    private static final int HEADER_BYTES = 16;

    /** The node itself, the simulation and the test are not counted. */
    private static final List<String> SKIPPED =
            List.of("io.sinkron.transport.", "io.sinkron.simulation.", "io.sinkron.node.core.", "ch.qos.", "jdk.proxy");

    private static final ClassValue<Boolean> IS_SKIPPED = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return Stream.of(Class.class, ClassLoader.class, Thread.class, Reference.class, Module.class)
                            .anyMatch(root -> root.isAssignableFrom(type))
                    || SKIPPED.stream().anyMatch(type.getName()::startsWith);
        }
    };

    private record Layout(int bytes, List<UnaryOperator<Object>> references) {}

    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            int bytes = HEADER_BYTES;
            List<UnaryOperator<Object>> references = new ArrayList<>();
            for (Class<?> part = type; part != null; part = part.getSuperclass()) {
                for (Field field : part.getDeclaredFields()) {
                    if (!Modifier.isStatic(field.getModifiers())) {
                        bytes += field.getType() == long.class ? 8 : 4;
                        if (!field.getType().isPrimitive()) {
                            references.add(reader(field));
                        }
                    }
                }
            }
            return new Layout(bytes, references);
        }
    };

    private RetainedHeap() {}

    static long of(List<?> roots) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Object> open = new ArrayDeque<>(roots);
        long bytes = 0;
        while (!open.isEmpty()) {
            Object next = open.pop();
            if (!IS_SKIPPED.get(next.getClass()) && seen.add(next)) {
                List<Object> parts = new ArrayList<>();
                bytes += ownBytes(next, parts);
                parts.stream().filter(part -> part != null).forEach(open::push);
            }
        }
        return bytes;
    }

    private static long ownBytes(Object object, List<Object> parts) {
        if (object instanceof Object[] array) {
            Collections.addAll(parts, array);
        }
        if (object.getClass().isArray()) {
            return HEADER_BYTES + Array.getLength(object) * (object instanceof byte[] ? 1L : 4L);
        }
        Layout layout = LAYOUTS.get(object.getClass());
        layout.references().forEach(reference -> parts.add(reference.apply(object)));
        return layout.bytes();
    }

    /** The JDK's fields are closed to reflection, so they are read by their offsets. Its lambdas have none. */
    private static UnaryOperator<Object> reader(Field field) {
        if (field.trySetAccessible()) {
            return owner -> reflect(() -> field.get(owner));
        } else if (field.getDeclaringClass().isHidden()
                || field.getDeclaringClass().isRecord()) {
            return owner -> null;
        }
        return reflect(() -> {
            Class<?> type = Class.forName("sun.misc.Unsafe");
            Field instance = type.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            Object unsafe = instance.get(null);
            Object offset = type.getMethod("objectFieldOffset", Field.class).invoke(unsafe, field);
            var read = type.getMethod("getObject", Object.class, long.class);
            return owner -> reflect(() -> read.invoke(unsafe, owner, offset));
        });
    }

    private interface Reflective<T> {
        T get() throws ReflectiveOperationException;
    }

    private static <T> T reflect(Reflective<T> code) {
        try {
            return code.get();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }
}
