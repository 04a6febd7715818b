package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Javadoc of all packages has valid links and markup. The compiler checks the exported packages in the build, by stricter rules; it can't check other packages by other rules in the same run.
 */
@Tag("slow")
class JavadocTest {
    @Test
    void linksAndMarkupAreValidInEveryPackage(@TempDir Path output) throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module : List.of(
                "core",
                "transport-netty",
                "transport-inmemory",
                "redis-store",
                "examples/micrometer",
                "examples/outbox",
                "examples")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
                files.filter(file -> file.toString().endsWith(".java") && !file.endsWith("module-info.java"))
                        .forEach(sources::add);
            }
        }
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        StringWriter warnings = new StringWriter();
        List<String> options = List.of(
                "-proc:none",
                "-Xdoclint:all,-missing",
                "--should-stop=ifNoError=FLOW",
                "-d",
                output.toString(),
                "-cp",
                System.getProperty("java.class.path"));
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            compiler.getTask(warnings, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
                    .call();
        }
        assertEquals("", warnings.toString());
    }
}
