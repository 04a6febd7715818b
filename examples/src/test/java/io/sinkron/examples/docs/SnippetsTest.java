package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.Manual.Block;
import io.sinkron.Sinkron;
import io.sinkron.release.ReleasedManual;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Compiles and runs the Java in the README and in the manual, in the forms that {@link Manual} describes. Statements run
 * with a started {@code node}, and a {@code main} runs unless it needs arguments. Other methods run in the tests of
 * their recipes, beans in the starter's tests, and the programs of {@code docs/examples} in {@code src/it/foreign}.
 */
class SnippetsTest {
    private static final List<String> QUOTED_FOLDERS =
            List.of("docs/examples", "examples/src/main", "examples/workers", "examples/spring-boot/src/it");

    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> everySnippetRuns() {
        List<Block> snippets = Manual.blocks().stream()
                .filter(block -> block.isSnippet() && !block.isBean())
                .toList();
        assertFalse(snippets.isEmpty());
        Sinkron node = Sinkron.inMemory();
        return snippets.stream()
                .map(snippet -> DynamicTest.dynamicTest(snippet.toString(), () -> run(snippet.code(), node)))
                .onClose(node::close);
    }

    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> theSnippetsAndExamplesOfTheLatestReleaseRun() throws Exception {
        Sinkron node = Sinkron.inMemory();
        return new ReleasedManual()
                .tests(block -> block.isSnippet() && !block.isBean(), block -> run(block.code(), node))
                .onClose(node::close);
    }

    private static void run(String code, Sinkron node) throws Exception {
        Class<?> type = Manual.load(code);
        for (Method method : type.getDeclaredMethods()) {
            if (method.getName().equals("run")
                    && List.of(method.getParameterTypes()).equals(List.of(Sinkron.class))) {
                Manual.call(type, "run", node);
            } else if (method.getName().equals("main") && !code.contains("args[")) {
                // A program with arguments is one of several nodes; it is compiled only.
                Manual.call(type, "main", (Object) new String[0]);
            }
        }
    }

    /** A quotation may leave out code at its empty lines, and may be indented and wrapped differently. */
    @Test
    void everyQuotationIsInItsFile() throws IOException {
        List<Path> files = new ArrayList<>();
        for (String folder : QUOTED_FOLDERS) {
            try (Stream<Path> found = Files.walk(Manual.ROOT.resolve(folder))) {
                found.forEach(files::add);
            }
        }
        for (Block quotation :
                Manual.blocks().stream().filter(Block::isQuotation).toList()) {
            List<Path> named = files.stream()
                    .filter(file -> file.endsWith(quotation.label()))
                    .toList();
            assertEquals(1, named.size(), () -> quotation + " must name one file of " + QUOTED_FOLDERS + ": " + named);
            String text = withoutSpaces(Files.readString(named.get(0)));
            for (String part : quotation.code().split("\\R\\R", -1)) {
                assertTrue(
                        text.contains(withoutSpaces(part)),
                        () -> quotation + " differs from " + quotation.label() + " in:\n" + part);
            }
        }
    }

    /** Any other label, such as a mistyped file name, would hide its block from all checks. */
    @Test
    void aBlockOfJavaWithALabelIsAQuotationOrHasItsOwnTest() {
        List<String> tested = List.of("bucket4j", "frameworks", "spring");
        for (Block block : Manual.blocks()) {
            if (block.language().equals("java") && !block.isSnippet() && !block.isQuotation()) {
                assertTrue(tested.contains(block.label()), () -> block + " has the label " + block.label());
            }
        }
    }

    private static String withoutSpaces(String code) {
        return code.replaceAll("\\s", "");
    }
}
