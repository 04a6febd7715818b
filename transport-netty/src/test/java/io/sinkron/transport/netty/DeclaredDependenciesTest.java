package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** What an application inherits from this module must fit the libraries and the compiler that it has already. */
class DeclaredDependenciesTest {
    /** Maven keeps the first declaration of an artifact that it meets, together with the exclusions of that one. */
    @Test
    void nothingIsExcludedFromTheNettyOfAnotherLibrary() throws IOException {
        assertFalse(dependencies().contains("<exclusion>"));
        assertFalse(dependencies().contains("netty-all"));
    }

    /** The classes of epoll and Unix come with the native library, or Maven could take them from different versions. */
    @Test
    void eachRequiredPartOfNettyIsDeclaredExceptForTheEpollClasses() throws IOException {
        Set<String> required =
                matches("requires io\\.(netty[.\\w]+);", Files.readString(Path.of("src/main/java/module-info.java")))
                        .stream()
                        .map(module -> module.replace('.', '-'))
                        .collect(Collectors.toSet());
        assertTrue(required.remove("netty-codec"), required::toString);
        assertTrue(required.remove("netty-transport-classes-epoll"), required::toString);
        assertTrue(required.remove("netty-transport-unix-common"), required::toString);
        required.add("netty-codec-base");
        required.add("netty-transport-native-epoll");
        assertEquals(required, Set.copyOf(matches("<artifactId>(netty-[-\\w]+)<", dependencies())));
    }

    @Test
    void epollComesForAllThreeProcessors() throws IOException {
        assertEquals(
                List.of("linux-x86_64", "linux-aarch_64", "linux-riscv64"),
                matches("<classifier>(.+)</classifier>", dependencies()));
    }

    /** Without the annotations on its class path, Kotlin doesn't compile an ordinary lambda of {@code compute}. */
    @Test
    void applicationsInheritJSpecify() throws IOException {
        List<String> declarations = matches(
                "(?s)<artifactId>jspecify</artifactId>(.*?)</dependency>", Files.readString(Path.of("../pom.xml")));
        assertFalse(declarations.isEmpty());
        declarations.forEach(rest -> assertFalse(rest.contains("<scope>") || rest.contains("<optional>"), rest));
    }

    private static String dependencies() throws IOException {
        String text = Files.readString(Path.of("pom.xml"));
        return text.substring(text.indexOf("<dependencies>"), text.indexOf("</dependencies>"));
    }

    private static List<String> matches(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
