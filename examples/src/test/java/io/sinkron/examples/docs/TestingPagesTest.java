package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.simulation.Seeds;
import io.sinkron.simulation.SimulationFailure;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Constructor;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The examples of the pages on testing and on the simulator end as those pages say. */
@Tag("slow")
class TestingPagesTest {
    @Test
    void theTransfersLoseMoneyThroughALateRequest() throws Exception {
        Constructor<?> test = Manual.load(Manual.block("docs/simulation.md", "class TransfersTest"))
                .getDeclaredConstructor();
        test.setAccessible(true);
        Throwable failure = assertThrows(
                AssertionError.class,
                () -> Manual.call(test.newInstance(), "noMoneyAppearsOrVanishes", Seeds.first(100)));
        String story =
                assertInstanceOf(SimulationFailure.class, failure.getCause()).getMessage();
        for (String words : List.of("BROKEN: no money appears or vanishes", "arrives at the database after all")) {
            assertTrue(story.contains(words), story);
            assertTrue(Manual.block("docs/simulation.md", "what happened").contains(words), words);
        }
    }

    @Test
    void theCachedValueSurvivesTheCrashAndTheFailedMessageIsADeadLetter() throws Exception {
        assertEquals("Optional[7]", printedBy("cluster.restart("));
        assertEquals("hello", printedBy("mails-failed"));
    }

    /** Runs the block that contains a text. The nodes log to {@code System.out}, so the block gets another stream. */
    private static String printedBy(String text) throws Exception {
        String statements = Manual.block("docs/testing.md", text).replace("System.out", "out");
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Manual.call(
                Manual.load("static void show(java.io.PrintStream out) throws Exception {\n" + statements + "}"),
                "show",
                new PrintStream(printed, true, StandardCharsets.UTF_8));
        return printed.toString(StandardCharsets.UTF_8).strip();
    }
}
