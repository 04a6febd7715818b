package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.Main;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The program refuses every Java object that a library would deserialize. */
@Tag("slow")
class SerialFilterTest {
    private static final String REFUSED = "refused";

    /** Runs the program, and tries to deserialize an object at its end. */
    public static void main(String[] arguments) {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> System.out.println(attempt())));
        Main.main(arguments);
    }

    private static String attempt() {
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            new ObjectOutputStream(bytes).writeObject(new ArrayList<String>());
            return "read " + new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray())).readObject();
        } catch (InvalidClassException e) {
            return REFUSED;
        } catch (IOException | ClassNotFoundException e) {
            return e.toString();
        }
    }

    @Test
    void noObjectIsDeserialized() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        SerialFilterTest.class.getName(),
                        "--help")
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), said);
        assertTrue(said.endsWith(REFUSED + System.lineSeparator()), said);
    }
}
