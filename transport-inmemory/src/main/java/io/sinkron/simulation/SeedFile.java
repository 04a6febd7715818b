package io.sinkron.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * The seeds that failed once in the tests of a class, each on a line with the test's name: {@code noMoneyVanishes 17 #
 * no money appears or vanishes}.
 */
final class SeedFile {
    private static final List<String> SOURCES = List.of("src/test/java", "src/test/kotlin", "src/test/groovy");

    private final Path path;

    SeedFile(Path path) {
        this.path = path;
    }

    /** The file in the directory of the class's source; in the working directory if there is none. */
    static SeedFile beside(Class<?> test) {
        Class<?> top = test;
        while (top.getEnclosingClass() != null) {
            top = top.getEnclosingClass();
        }
        String name = top.getSimpleName() + ".seeds";
        String directory = top.getPackageName().replace('.', '/');
        for (String source : SOURCES) {
            Path beside = Path.of(source, directory);
            if (Files.isDirectory(beside)) {
                return new SeedFile(beside.resolve(name));
            }
        }
        return new SeedFile(Path.of(name));
    }

    /** The seeds of a test in the order in which they failed. */
    List<Long> read(String test) {
        List<Long> seeds = new ArrayList<>();
        for (String line : lines()) {
            String[] words = line.split("#", 2)[0].trim().split("\\s+");
            if (words.length == 2 && words[0].equals(test)) {
                seeds.add(seed(words[1], line));
            }
        }
        return seeds;
    }

    private long seed(String text, String line) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalStateException(
                    "the line '" + line + "' in the file of failed seeds, " + path + ", has no seed; delete that line",
                    e);
        }
    }

    private List<String> lines() {
        try {
            return Files.exists(path) ? Files.readAllLines(path) : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException("the seeds that failed can't be read from " + path, e);
        }
    }

    /** Adds a seed unless it is there. */
    void add(String test, long seed, String invariant) {
        if (read(test).contains(seed)) {
            return;
        }
        String line = test + " " + seed + " # " + invariant.replace('\n', ' ') + "\n";
        try {
            Files.writeString(path, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot record the failed seed " + seed + " in " + path, e);
        }
    }
}
