package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.node.Input;
import io.sinkron.node.NodeEffect;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Injects long delays between two steps of one operation, which evenly spread delays almost never produce. Each delay
 * targets one <em>kind</em> of event at one host: the class of an {@link Input} or {@link NodeEffect} (output) of its
 * state machine, or of the message, store request or answer that it carries. Either the inputs of that kind arrive very
 * late, or the process pauses right after an effect of that kind.
 *
 * <p>The kind is chosen uniformly among those that the host has seen, so rare kinds are hit as often as heartbeats. Not
 * thread-safe.
 */
@NullMarked
final class Delays {
    private final Set<Class<?>> inputKinds = new LinkedHashSet<>();
    private final Set<Class<?>> effectKinds = new LinkedHashSet<>();
    private final List<Runnable> held = new ArrayList<>();

    /** The connections with a held message. A connection keeps its order, so its later messages are held too. */
    private final Set<Long> blocked = new HashSet<>();

    private @Nullable Class<?> late;
    private @Nullable Class<?> pausing;

    /** Holds one randomly chosen kind of input back from now on, until {@link #release}. */
    void delayAKind(SeededRandom random) {
        late = draw(inputKinds, random);
    }

    /** Chooses the kind of effect for {@link #pausesAfter}. */
    void pauseAfterAKind(SeededRandom random) {
        pausing = draw(effectKinds, random);
    }

    void forgetPause() {
        pausing = null;
    }

    private static @Nullable Class<?> draw(Set<Class<?>> kinds, SeededRandom random) {
        return kinds.isEmpty() ? null : List.copyOf(kinds).get(random.nextInt(kinds.size()));
    }

    /** Holds an input back if it must be delayed, and returns whether it did. {@code arrival} runs on its release. */
    boolean holds(Input input, Runnable arrival) {
        Class<?> kind = kindOf(input);
        inputKinds.add(kind);
        boolean isHeld = kind == late;
        Long connection = connectionOf(input);
        if (connection != null) {
            isHeld |= blocked.contains(connection);
            if (isHeld) {
                blocked.add(connection);
            }
        }
        if (isHeld) {
            held.add(arrival);
        }
        return isHeld;
    }

    /** Lets all held inputs arrive, in their order. */
    void release() {
        List<Runnable> arrivals = List.copyOf(held);
        clear();
        arrivals.forEach(Runnable::run);
    }

    /** Stops delaying inputs and drops the held ones, for example when their process has ended. */
    void clear() {
        late = null;
        held.clear();
        blocked.clear();
    }

    /** Returns true for the first effect of the chosen kind. */
    boolean pausesAfter(NodeEffect effect) {
        Class<?> kind = kindOf(effect);
        effectKinds.add(kind);
        boolean isHit = kind == pausing;
        if (isHit) {
            pausing = null;
        }
        return isHit;
    }

    private static @Nullable Long connectionOf(Input input) {
        if (input instanceof Input.Arrived arrived) {
            return arrived.connection();
        } else if (input instanceof Input.Connected connected) {
            return connected.connection();
        } else if (input instanceof Input.Disconnected disconnected) {
            return disconnected.connection();
        }
        return null;
    }

    private static Class<?> kindOf(Input input) {
        if (input instanceof Input.Received received) {
            return received.message().getClass();
        } else if (input instanceof Input.Arrived arrived) {
            return arrived.message().getClass();
        }
        return input instanceof Input.Stored stored ? stored.call().request().getClass() : input.getClass();
    }

    private static Class<?> kindOf(NodeEffect effect) {
        if (effect instanceof NodeEffect.Send send) {
            return send.message().getClass();
        } else if (effect instanceof NodeEffect.Tell tell) {
            return tell.message().getClass();
        }
        return effect instanceof NodeEffect.Complete complete
                ? complete.answer().getClass()
                : effect.getClass();
    }
}
