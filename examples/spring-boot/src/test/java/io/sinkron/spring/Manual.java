package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** The code on the manual's pages. */
final class Manual {
    /** Begins a block of Java that begins with an annotation. */
    static final String BEAN = "java\n(?=@)";

    private static final Path ROOT = Path.of("..", "..");
    private static final String PACKAGE = "package docs;";
    private static final String IMPORTS = Stream.of(
                    "io.sinkron",
                    "io.sinkron.lock",
                    "io.sinkron.queue",
                    "io.sinkron.spring",
                    "jakarta.persistence",
                    "org.junit.jupiter.api",
                    "org.springframework.beans.factory.annotation",
                    "org.springframework.boot.autoconfigure",
                    "org.springframework.boot.test.context",
                    "org.springframework.cache.annotation",
                    "org.springframework.messaging.handler.annotation",
                    "org.springframework.scheduling.annotation",
                    "org.springframework.stereotype",
                    "org.springframework.transaction.annotation",
                    "org.springframework.transaction.event",
                    "org.springframework.util")
            .map(name -> "import " + name + ".*;")
            .collect(Collectors.joining("", PACKAGE, "import org.springframework.cache.annotation.Cacheable;\n"));

    private Manual() {}

    static List<String> blocks(String page, String start) throws IOException {
        return Pattern.compile("```" + start + "(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(ROOT.resolve(page)))
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    /** Compiles a block into a directory, and returns the name of its class. */
    static String compile(String block, Path directory) throws IOException {
        String name = Pattern.compile("class (\\w+)")
                .matcher(block)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        Path file = Files.writeString(
                directory.resolve(name + ".java"), block.startsWith("import ") ? PACKAGE + block : IMPORTS + block);
        String[] arguments = {"-proc:none", "-parameters", "-d", directory.toString(), file.toString()};
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments), block);
        return "docs." + name;
    }
}
