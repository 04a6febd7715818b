package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Finds the code in the README and the manual, and compiles it, so that a test runs the very text that users copy.
 * Pages and files are named by their paths in the repository.
 *
 * <pre>{@code
 * Class<?> recipe = Manual.load(Manual.block("docs/queues.md", "static void charge("));
 * Manual.call(recipe, "charge", database, delivery);
 * }</pre>
 *
 * <p>A block of Java has one of four forms:
 *
 * <ul>
 *   <li>A block that begins with imports is a whole file.
 *   <li>A block that begins with an annotation is a Spring bean. It gets the usual imports, as do the next two.
 *   <li>A block with a static method holds the members of a class.
 *   <li>Any other block holds statements. They become the method {@code run(Sinkron node)}.
 * </ul>
 *
 * <p>A block whose fence names a file after the language, such as {@code java StockTable.java}, quotes that file.
 */
public final class Manual {
    /** The root of the repository. */
    public static final Path ROOT = root();

    private static final Pattern BLOCK =
            Pattern.compile("^ *```(\\w*) ?([^\n]*)\n(.*?)^ *```", Pattern.DOTALL | Pattern.MULTILINE);
    private static final Pattern LEADING_COMMENTS =
            Pattern.compile("\\A(?:\\s*+(?://[^\n]*+|/\\*.*?\\*/))*+\\s*+", Pattern.DOTALL);
    private static final Pattern STATIC_METHOD = Pattern.compile("^static [^=\n]*\\(", Pattern.MULTILINE);
    private static final Pattern TYPE =
            Pattern.compile("^(?:(?:public|abstract|final) )*(?:class|record|interface) (\\w+)", Pattern.MULTILINE);

    private static final String IMPORTS = imports(
            "io.sinkron",
            "io.sinkron.cache",
            "io.sinkron.lock",
            "io.sinkron.outbox",
            "io.sinkron.queue",
            "io.sinkron.transport.inmemory");
    private static final String JDK_IMPORTS = """
            import java.nio.charset.StandardCharsets; import java.sql.*; import java.time.*; import java.util.*; \
            import java.util.concurrent.*; import java.util.concurrent.locks.Lock; import javax.sql.DataSource;""";
    private static final String SPRING_IMPORTS = imports(
                    "io.sinkron.spring",
                    "jakarta.persistence",
                    "org.junit.jupiter.api",
                    "org.springframework.beans.factory.annotation",
                    "org.springframework.boot.autoconfigure",
                    "org.springframework.boot.test.context",
                    "org.springframework.cache.annotation",
                    "org.springframework.context",
                    "org.springframework.context.annotation",
                    "org.springframework.jdbc.core",
                    "org.springframework.messaging.handler.annotation",
                    "org.springframework.modulith.events",
                    "org.springframework.scheduling.annotation",
                    "org.springframework.stereotype",
                    "org.springframework.transaction.annotation",
                    "org.springframework.transaction.event",
                    "org.springframework.transaction.support",
                    "org.springframework.util",
                    "reactor.core.publisher")
            + "import org.springframework.cache.annotation.Cacheable;";

    private Manual() {}

    /**
     * A fenced block of a page.
     *
     * @param label what the fence says after the language; empty for most blocks
     */
    public record Block(String page, long line, String language, String label, String code) {
        /** Whether the block is Java that stands on its own. */
        public boolean isSnippet() {
            return language.equals("java") && label.isEmpty();
        }

        public boolean isBean() {
            return isSnippet() && start(code).startsWith("@");
        }

        public boolean isQuotation() {
            return label.contains(".");
        }

        @Override
        public String toString() {
            return page + ":" + line;
        }
    }

    /** Returns the blocks of the README and of all pages in {@code docs}. {@code -Dsinkron.page=queues} selects pages. */
    public static List<Block> blocks() {
        try (Stream<Path> files = Files.list(ROOT.resolve("docs"))) {
            Stream<String> pages = files.map(file -> "docs/" + file.getFileName())
                    .filter(page -> page.endsWith(".md"))
                    .sorted();
            return Stream.concat(Stream.of("README.md"), pages)
                    .filter(page -> page.contains(System.getProperty("sinkron.page", "")))
                    .flatMap(page -> blocks(page).stream())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static List<Block> blocks(String page) {
        return blocks(page, file(page));
    }

    /** Returns the blocks of a page that has this text. */
    public static List<Block> blocks(String page, String text) {
        return BLOCK.matcher(text)
                .results()
                .map(found -> new Block(
                        page,
                        text.substring(0, found.start()).lines().count() + 1,
                        found.group(1),
                        found.group(2),
                        found.group(3)))
                .toList();
    }

    /** Returns the code of the only block of a page that contains a text. The block may have any language. */
    public static String block(String page, String text) {
        List<Block> found = blocks(page).stream()
                .filter(block -> block.code().contains(text))
                .toList();
        assertEquals(1, found.size(), () -> "blocks of " + page + " that contain '" + text + "': " + found);
        return found.get(0).code();
    }

    /** Returns the text of a file. */
    public static String file(String path) {
        try {
            return Files.readString(ROOT.resolve(path));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Compiles a block or the text of a file, and loads its first class with a class loader of its own. */
    public static Class<?> load(String code) {
        try {
            Path directory = Files.createTempDirectory(Files.createDirectories(Path.of("target", "manual")), "");
            String name = compile(code, directory);
            return new URLClassLoader(new URL[] {directory.toUri().toURL()}, Manual.class.getClassLoader())
                    .loadClass(name);
        } catch (IOException | ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }

    /** Compiles a block or the text of a file into a directory, and returns the full name of its first class. */
    public static String compile(String code, Path directory) throws IOException {
        String source = source(code);
        Matcher type = TYPE.matcher(source);
        assertTrue(type.find(), () -> "no class in " + code);
        Path file = Files.writeString(directory.resolve(type.group(1) + ".java"), "package docs; " + source);
        List<String> options = List.of("-proc:none", "-parameters", "-encoding", "UTF-8", "-d", directory.toString());
        StringWriter errors = new StringWriter();
        var compiler = ToolProvider.getSystemJavaCompiler();
        try (var files = compiler.getStandardFileManager(null, null, null)) {
            assertTrue(
                    compiler.getTask(errors, files, null, options, null, files.getJavaFileObjects(file))
                            .call(),
                    errors::toString);
        }
        return "docs." + type.group(1);
    }

    /**
     * Calls the only method that has this name and takes so many arguments, and throws what it throws.
     *
     * @param target an object, or a class for a static method
     */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public static <T> T call(Object target, String name, Object... arguments) throws Exception {
        Class<?> type = target instanceof Class<?> itself ? itself : target.getClass();
        List<Method> methods = new ArrayList<>(List.of(type.getDeclaredMethods()));
        methods.removeIf(method ->
                method.isBridge() || !method.getName().equals(name) || method.getParameterCount() != arguments.length);
        assertEquals(1, methods.size(), () -> "methods " + name + " of " + type + ": " + methods);
        methods.get(0).setAccessible(true);
        try {
            return (T) methods.get(0).invoke(target, arguments);
        } catch (InvocationTargetException failed) {
            if (failed.getCause() instanceof Exception cause) {
                throw cause;
            }
            throw new AssertionError("the code failed", failed.getCause());
        }
    }

    private static String source(String code) {
        String start = start(code);
        if (start.startsWith("import ")) {
            return code;
        }
        if (start.startsWith("@")) {
            return IMPORTS + JDK_IMPORTS + SPRING_IMPORTS + "\n" + code;
        }
        String members = STATIC_METHOD.matcher(code).find()
                ? code
                : "public static void run(Sinkron node) throws Exception {\n" + code + "}";
        return IMPORTS + JDK_IMPORTS + "\npublic class Snippet {" + members + "}";
    }

    private static String start(String code) {
        return LEADING_COMMENTS.matcher(code).replaceFirst("");
    }

    /** Leaves out the packages that the running module doesn't have. */
    private static String imports(String... packages) {
        return Stream.of(packages)
                .filter(name -> Manual.class.getClassLoader().getResource(name.replace('.', '/')) != null)
                .map(name -> "import " + name + ".*;")
                .collect(Collectors.joining());
    }

    private static Path root() {
        Path directory = Path.of("").toAbsolutePath();
        while (!Files.exists(directory.resolve("docs/api_spec.yaml"))) {
            directory = directory.getParent();
        }
        return directory;
    }
}
