package io.sinkron.examples.javaapi;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.release.Baselines;
import io.sinkron.release.JavaApi;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fails if a program written against a release would fail to link or to compile. Enums, sealed types and records
 * may grow.
 */
class JavaApiTest {
    /** A type {@code A} in two releases, and a part of the complaint; empty if the change is allowed. */
    private record Change(String before, String after, String complaint) {}

    private static final List<Change> CHANGES = List.of(
            new Change("class A { public void m() {} }", "class A {}", "void m()"),
            new Change("class A { public void m() {} }", "class A { protected void m() {} }", "void m()"),
            new Change("class A { public void m() {} }", "class A { public static void m() {} }", "void m()"),
            new Change("class A { public void m() {} }", "class A { public final void m() {} }", "subclasses"),
            new Change("class A { public void m() {} }", "class A { public void m() throws Exception {} }", "void m()"),
            new Change("class A { public void m(int... i) {} }", "class A { public void m(int[] i) {} }", "int..."),
            new Change("class A { public int f; }", "class A { public final int f = 1; }", "int f"),
            new Change("class A { public static class B {} }", "class A { static class B {} }", "$B is gone"),
            new Change("class A {}", "final class A {}", "can be extended"),
            new Change("class A {}", "abstract class A {}", "new()"),
            new Change("class A<T> {}", "class A<T extends Number> {}", "class<T>"),
            new Change("class A extends RuntimeException {}", "class A extends Exception {}", "RuntimeException"),
            new Change("abstract class A {}", "abstract class A { protected abstract void m(); }", "subclasses"),
            new Change("interface A { List<String> m(); }", "interface A { List<Long> m(); }", "List<String>"),
            new Change("interface A {}", "interface A { void m(); }", "subclasses"),
            new Change("interface A {}", "interface A extends Runnable {}", "subclasses"),
            new Change("interface A {}", "sealed interface A { record B() implements A {} }", "can be extended"),
            new Change("interface A { void m(); }", "interface A { default void m() {} }", "lambda"),
            new Change("@interface A {}", "@interface A { int b(); }", "subclasses"),
            new Change("@interface A { int b() default 1; }", "@interface A { int b() default 2; }", "default of b"),
            new Change("@interface A {}", "@java.lang.annotation.Target({}) @interface A {}", "stands on METHOD"),
            new Change("@interface A {}", "@interface A { int b() default 1; }", ""),
            new Change("enum A { B, C }", "enum A { B }", " C\""),
            new Change("record A(int b) {}", "record A(int b, int c) {}", "new(int)"),
            new Change(
                    "class A { public void m(Runnable r) {} }",
                    "class A { public void m(Runnable r) {} public void m(AutoCloseable c) {} }",
                    "ambiguous"),
            new Change(
                    "class A { public void m(@Nullable String s) {} }",
                    "class A { public void m(@Nullable String s) {} public void m(Long l) {} }",
                    "ambiguous"),
            new Change(
                    "class A { public void m(int i) {} }",
                    "class A { public void m(int i) {} public void m(A a) {} }",
                    ""),
            new Change("class A { public void m() {} }", "class A extends B {} class B { public void m() {} }", ""),
            new Change("final class A {}", "class A {}", ""),
            new Change("interface A { void m(); }", "interface A { void m(); default void n() {} }", ""),
            new Change("enum A { B }", "enum A { B, C }", ""),
            new Change("record A(int b) {}", "record A(int b, int c) { public A(int b) { this(b, 0); } }", ""),
            new Change(
                    "sealed interface A { record B() implements A {} }",
                    "sealed interface A { int i(); record B() implements A { public int i() { return 0; } }"
                            + " record C(int i) implements A {} }",
                    ""));

    @TempDir
    private Path directory;

    @Test
    void programsOfEveryReleaseStillLinkAndCompile() throws Exception {
        Baselines.assertKept(JavaApi.of(Path.of("..")));
    }

    @Test
    void exportedTypesShowOnlyExportedTypes() throws Exception {
        // Sinkron.over is for the simulator, and hidden in the Javadoc.
        assertEquals(
                List.of(),
                JavaApi.of(Path.of(".."))
                        .leaks()
                        .filter(member -> !member.contains("Sinkron over("))
                        .toList());
    }

    @Test
    @Tag("slow")
    void theGateTellsBreaksFromGrowth() throws Exception {
        List<JavaApi> before = compile("before", Change::before);
        List<JavaApi> after = compile("after", Change::after);
        assertAll(IntStream.range(0, CHANGES.size()).mapToObj(i -> () -> {
            Change change = CHANGES.get(i);
            String breaks = String.join("\n", after.get(i).breaks(before.get(i).listing()));
            assertTrue(
                    change.complaint().isEmpty() ? breaks.isEmpty() : breaks.contains(change.complaint()),
                    () -> change + ": " + breaks);
        }));
    }

    /** Compiles one side of all changes, each in a package of its own. */
    private List<JavaApi> compile(String side, Function<Change, String> source)
            throws IOException, ClassNotFoundException {
        Path root = directory.resolve(side);
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-cp", System.getProperty("java.class.path")));
        for (int i = 0; i < CHANGES.size(); i++) {
            Path file = Files.createDirectories(root.resolve("p" + i)).resolve("A.java");
            Files.writeString(
                    file,
                    "package p" + i + "; import java.util.List; import org.jspecify.annotations.Nullable; public "
                            + source.apply(CHANGES.get(i)));
            arguments.add(file.toString());
        }
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)));
        List<JavaApi> apis = new ArrayList<>();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {root.toUri().toURL()}, getClass().getClassLoader())) {
            for (int i = 0; i < CHANGES.size(); i++) {
                JavaApi api = new JavaApi();
                api.add(loader.loadClass("p" + i + ".A"));
                apis.add(api);
            }
        }
        return apis;
    }
}
