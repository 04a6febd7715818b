package io.sinkron.release;

import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The modules and types that applications compile against, and their comparison with the listing of a release.
 *
 * <p>A listing names each module and type on a line of its own, followed by its {@link Signatures}, indented.
 */
public final class JavaApi {
    private static final Pattern MODULE = Pattern.compile("(?m)^module ([\\w.]+)");
    /** What a module gives to every reader; an export with "to" doesn't match. */
    private static final Pattern DIRECTIVE = Pattern.compile("(exports|requires (?:static )?transitive) ([\\w.]+);");
    /** Matches the modifier of a method that restricts subclasses. */
    private static final Pattern RESTRICTION = Pattern.compile("\\b(abstract|final) (?=.*\\()");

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
    public void add(Class<?> type) {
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

    /** Returns every reason why a program written against this listing could fail to link or to compile. */
    public List<String> breaks(List<String> listing) {
        Map<String, Set<String>> released = parse(listing);
        List<String> breaks = new ArrayList<>();
        released.forEach((name, before) -> {
            if (facts.containsKey(name)) {
                changes(before, facts.get(name)).forEach(change -> breaks.add(name + ": " + change));
            } else {
                breaks.add(name + " is gone");
            }
        });
        for (Class<?> type : types) {
            ambiguities(type, released.getOrDefault(type.getName(), Set.of()))
                    .forEach(ambiguity -> breaks.add(type.getName() + ": " + ambiguity));
        }
        return breaks;
    }

    private static Stream<String> changes(Set<String> before, Set<String> after) {
        Set<String> kept = after.stream().map(JavaApi::unrestricted).collect(Collectors.toSet());
        Stream<String> lost = before.stream()
                .filter(fact -> !kept.contains(unrestricted(fact)))
                .map(fact -> "\"" + fact + "\" is gone or has changed");
        Stream<String> demanded = after.stream()
                .filter(fact -> before.contains(Signatures.EXTENSIBLE) && !before.contains(fact))
                .filter(fact -> RESTRICTION.matcher(fact).find())
                .map(fact -> "\"" + fact + "\" breaks existing subclasses");
        return Stream.concat(lost, demanded);
    }

    /** Returns the new overloads between which and a released one the compiler can't choose. */
    private static Stream<String> ambiguities(Class<?> type, Set<String> before) {
        Set<String> known = before.stream().map(JavaApi::unrestricted).collect(Collectors.toSet());
        Map<Boolean, List<Executable>> byRelease = Signatures.executables(type).stream()
                .filter(member -> !member.isSynthetic())
                .collect(Collectors.partitioningBy(member -> known.contains(unrestricted(Signatures.line(member)))));
        return byRelease.get(false).stream()
                .flatMap(added -> byRelease.get(true).stream()
                        .filter(old -> takeTheSameCall(old, added))
                        .map(old -> "\"" + Signatures.line(added) + "\" makes calls of \"" + Signatures.line(old)
                                + "\" with a lambda or null ambiguous"));
    }

    private static boolean takeTheSameCall(Executable old, Executable added) {
        return old.getName().equals(added.getName())
                && old.getParameterCount() == added.getParameterCount()
                && IntStream.range(0, old.getParameterCount()).allMatch(i -> takeTheSameArgument(old, added, i));
    }

    private static boolean takeTheSameArgument(Executable old, Executable added, int index) {
        Class<?> first = old.getParameterTypes()[index];
        Class<?> second = added.getParameterTypes()[index];
        if (first.isAssignableFrom(second) || second.isAssignableFrom(first)) {
            return first.equals(second);
        }
        Optional<Integer> arity = Signatures.lambdaMethod(first).map(Method::getParameterCount);
        return (arity.isPresent()
                        && arity.equals(Signatures.lambdaMethod(second).map(Method::getParameterCount)))
                || (old.getParameters()[index].getAnnotatedType().isAnnotationPresent(Nullable.class)
                        && !second.isPrimitive());
    }

    private static String unrestricted(String fact) {
        return RESTRICTION.matcher(fact).replaceFirst("");
    }

    private static Map<String, Set<String>> parse(List<String> listing) {
        Map<String, Set<String>> parsed = new TreeMap<>();
        Set<String> current = new TreeSet<>();
        for (String line : listing) {
            if (line.startsWith(INDENT)) {
                current.add(line.strip());
            } else {
                current = new TreeSet<>();
                parsed.put(line, current);
            }
        }
        return parsed;
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }
}
