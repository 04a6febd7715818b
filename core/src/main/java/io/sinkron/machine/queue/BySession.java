package io.sinkron.machine.queue;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * An index of elements by session, so that the end of a session can be handled without scanning the elements of other
 * sessions. Not thread-safe.
 */
@NullMarked
final class BySession<T> {
    /** The elements of each session. Never iterated, so its order can't make behaviour nondeterministic. */
    private final Map<String, Set<T>> elements = new HashMap<>();

    private int size;

    void add(String session, T element) {
        if (elements.computeIfAbsent(session, first -> new LinkedHashSet<>()).add(element)) {
            size++;
        }
    }

    void remove(String session, T element) {
        Set<T> ofSession = elements.get(session);
        if (ofSession != null && ofSession.remove(element)) {
            size--;
            if (ofSession.isEmpty()) {
                elements.remove(session);
            }
        }
    }

    /** Returns a copy of a session's elements, in the order of their addition. */
    List<T> of(String session) {
        return List.copyOf(elements.getOrDefault(session, Set.of()));
    }

    /** Returns a session's oldest element. */
    Optional<T> first(String session) {
        return elements.getOrDefault(session, Set.of()).stream().findFirst();
    }

    /** Returns the number of elements of all sessions. */
    int size() {
        return size;
    }
}
