package io.sinkron.release;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The modules and types that applications compile against.
 *
 * <p>A listing names each module and type on a line of its own, followed by its {@link Signatures}, indented.
 */
public final class JavaApi {
    private static final Pattern MODULE = Pattern.compile("(?m)^module ([\\w.]+)");
    /** What a module gives to every reader; an export with "to" doesn't match. */
    private static final Pattern DIRECTIVE = Pattern.compile("(exports|requires (?:static )?transitive) ([\\w.]+);");

    private static final Pattern QUALIFIED = Pattern.compile("\\b([a-z]\\w*\\.)+[A-Z][\\w$]*");
    private static final String INDENT = "  ";

    private final SortedMap<String, Set<String>> facts = new TreeMap<>();
    private final List<Class<?>> types = new ArrayList<>();

    /** Returns the exported packages of all modules of a source tree, and the contract tests of core's test jar. The classes come from the class path. */
    public static JavaApi of(Path project) throws IOException, ClassNotFoundException {
        JavaApi api = new JavaApi();
        for (Path module : list(project)) {
            Path sources = module.resolve("src/main/java");
            if (Files.exists(sources.resolve("module-info.java"))) {
                api.addModule(sources);
            }
        }
        api.addPackage(project.resolve("core/src/test/java"), "io.sinkron.spi.contract");
        return api;
    }

    /** Returns the public types of one package of the module under test, which has no module descriptor. */
    public static JavaApi ofPackage(String name) throws IOException, ClassNotFoundException {
        JavaApi api = new JavaApi();
        api.addPackage(Path.of("src/main/java"), name);
        return api;
    }

    private void addModule(Path sources) throws IOException, ClassNotFoundException {
        String descriptor = Files.readString(sources.resolve("module-info.java"));
        Set<String> directives = new TreeSet<>();
        facts.put(MODULE.matcher(descriptor).results().findFirst().orElseThrow().group(), directives);
        for (MatchResult directive : DIRECTIVE.matcher(descriptor).results().toList()) {
            directives.add(directive.group(1) + " " + directive.group(2));
            if (directive.group(1).equals("exports")) {
                addPackage(sources, directive.group(2));
            }
        }
    }

    private void addPackage(Path sources, String name) throws IOException, ClassNotFoundException {
        for (Path file : list(sources.resolve(name.replace('.', '/')))) {
            String fileName = String.valueOf(file.getFileName());
            if (fileName.matches("\\w+\\.java")) {
                add(Class.forName(name + "." + fileName.replace(".java", ""), false, JavaApi.class.getClassLoader()));
            }
        }
    }

    /** Adds a type with its nested types, as far as other packages see them. */
    private void add(Class<?> type) {
        if (Signatures.isVisible(type)) {
            types.add(type);
            facts.put(type.getName(), Signatures.of(type));
            Stream.of(type.getDeclaredClasses()).forEach(this::add);
        }
    }

    /** Returns the listing of the present code. */
    public List<String> listing() {
        List<String> lines = new ArrayList<>();
        facts.forEach((name, own) -> {
            lines.add(name);
            own.forEach(fact -> lines.add(INDENT + fact));
        });
        return lines;
    }

    /** Returns the members that show a type which neither is part of this API nor comes with the JDK or JUnit. */
    public Stream<String> leaks() {
        return types.stream()
                .flatMap(type -> facts.get(type.getName()).stream()
                        .filter(fact -> QUALIFIED
                                .matcher(fact)
                                .results()
                                .map(MatchResult::group)
                                .anyMatch(this::isInternal))
                        .map(fact -> type.getName() + ": " + fact));
    }

    private boolean isInternal(String type) {
        return !facts.containsKey(type) && !type.matches("(javax?|org[.]junit)[.].*");
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
