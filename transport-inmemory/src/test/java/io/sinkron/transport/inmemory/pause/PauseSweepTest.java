package io.sinkron.transport.inmemory.pause;

import java.util.EnumSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;

/**
 * Pauses a call at each of its synchronization points, on real threads, while a competing call acts. Both calls must
 * end, the race's outcome must hold, and the node's close must leave no thread. {@code -Dsinkron.pauses.only=REGEX}
 * selects {@link Races}.
 */
@Tag("slow")
class PauseSweepTest {
    private static final Pattern ONLY = Pattern.compile(System.getProperty("sinkron.pauses.only", ""));

    /** Each of their trials needs a new node, which takes much longer for a member than for a client. */
    private static final Set<Races> SLOW = EnumSet.of(
            Races.EVENTS_AND_NODE_CLOSE,
            Races.SEND_AND_NODE_CLOSE,
            Races.LOCK_AND_NODE_CLOSE,
            Races.CONSUMER_AND_NODE_CLOSE);

    private final ClassLoader loader = new PausingLoader();

    @TestFactory
    Stream<DynamicTest> quickRacesAtAMember() {
        return sweeps(Stream.of(Races.values()).filter(race -> !SLOW.contains(race)), false, 1);
    }

    @TestFactory
    Stream<DynamicTest> otherRacesAtAClient() {
        return sweeps(SLOW.stream(), true, 1);
    }

    @TestFactory
    @Tag("long")
    Stream<DynamicTest> allRacesAtAMemberWithSecondVisits() {
        return sweeps(Stream.of(Races.values()), false, 2);
    }

    @TestFactory
    @Tag("long")
    Stream<DynamicTest> allRacesAtAClient() {
        return sweeps(Stream.of(Races.values()), true, 1);
    }

    private Stream<DynamicTest> sweeps(Stream<Races> races, boolean isAtClient, int maxVisits) {
        return races.map(Races::name)
                .filter(ONLY.asPredicate())
                .map(race -> DynamicTest.dynamicTest(race, () -> sweep(race, isAtClient, maxVisits)));
    }

    private void sweep(String race, boolean isAtClient, int maxVisits) throws Throwable {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            loader.loadClass(PauseSweep.class.getName())
                    .asSubclass(Executable.class)
                    .getConstructor(String.class, boolean.class, int.class)
                    .newInstance(race, isAtClient, maxVisits)
                    .execute();
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }
}
