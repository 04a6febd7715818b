package io.sinkron.transport.inmemory.promise;

import io.sinkron.Bytes;
import io.sinkron.cache.CoherentCache;
import io.sinkron.common.HeapSize;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The heap that the caches of one process take, without main memory, which has a budget of its own. It follows every
 * field of the cache's classes, so a new table is counted without a change here.
 *
 * @param machineBytes the lines, and the tables of the protocol
 * @param serviceBytes what an open cache keeps beyond them
 */
record CacheHeap(long machineBytes, long serviceBytes) {
    private static final Set<String> COUNTED =
            Set.of("io.sinkron.machine.cache", "io.sinkron.service.cache", "io.sinkron.cache", "io.sinkron.spi");

    /** The packages on the way from a node's machine to its cache. */
    private static final Set<String> PASSED =
            Set.of("io.sinkron.node.core", "io.sinkron.node.client", "io.sinkron.node.stores");

    private static final int HEADER_BYTES = 16;

    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            for (Class<?> part = type; part.getName().startsWith("io.sinkron"); part = part.getSuperclass()) {
                for (Field field : part.getDeclaredFields()) {
                    if (!Modifier.isStatic(field.getModifiers())) {
                        field.setAccessible(true);
                        fields.add(field);
                    }
                }
            }
            return fields;
        }
    };

    static CacheHeap of(SimulatedHost host, CoherentCache<?, ?> cache) {
        try {
            Method machine = SimulatedHost.class.getDeclaredMethod("lastMachine");
            machine.setAccessible(true);
            Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
            return new CacheHeap(bytes(machine.invoke(host), seen), bytes(cache, seen));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    private static long bytes(Object root, Set<Object> seen) throws IllegalAccessException {
        long bytes = 0;
        Deque<Object> open = new ArrayDeque<>(List.of(root));
        while (!open.isEmpty()) {
            Object next = open.pop();
            if (seen.add(next) && !(next instanceof MemoryTable)) {
                List<Object> parts = new ArrayList<>();
                bytes += ownBytes(next, parts);
                parts.stream().filter(part -> part != null).forEach(open::push);
            }
        }
        return bytes;
    }

    /** Returns the size of one object, and adds the objects that it refers to. */
    private static long ownBytes(Object object, List<Object> parts) throws IllegalAccessException {
        if (object instanceof Bytes bytes) {
            return HeapSize.of(bytes);
        } else if (object instanceof String text) {
            return HeapSize.of(text);
        } else if (object instanceof Optional<?> optional) {
            parts.add(optional.orElse(null));
            return HEADER_BYTES;
        } else if (object instanceof Map<?, ?> map) {
            parts.addAll(map.keySet());
            parts.addAll(map.values());
            return HeapSize.OBJECT + (long) HeapSize.ENTRY * map.size();
        } else if (object instanceof Collection<?> collection) {
            parts.addAll(collection);
            return HeapSize.OBJECT + (object instanceof Set ? HeapSize.ENTRY : 4L) * collection.size();
        }
        String name = object.getClass().getPackageName();
        if (object.getClass().isArray() || !(COUNTED.contains(name) || PASSED.contains(name))) {
            return 0;
        }
        long bytes = HEADER_BYTES;
        for (Field field : FIELDS.get(object.getClass())) {
            bytes += field.getType() == long.class ? 8 : 4;
            Object part = field.getType().isPrimitive() ? null : field.get(object);
            if (COUNTED.contains(name)
                    || (part != null && part.getClass().getName().startsWith("io.sinkron"))) {
                parts.add(part);
            }
        }
        return COUNTED.contains(name) ? bytes : 0;
    }
}
