package io.sinkron.machine.raft.search;

import io.sinkron.machine.raft.Raft;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.NullMarked;

/**
 * The Raft machine with one place of its source changed: the changed file is compiled in memory, and a loader of its
 * own defines the machine's and the search's classes anew around it. So nothing in production code knows of planted
 * bugs.
 */
final class MutatedRaft extends ClassLoader {
    /** Where the machine and the data types that it shares with the API are. */
    private static final List<String> PACKAGES = List.of("io.sinkron.machine.raft.", "io.sinkron.cluster.");

    private static final Path SOURCES = Path.of("src", "main", "java");

    private final Map<String, byte[]> compiled;

    private MutatedRaft(Map<String, byte[]> compiled) {
        super(MutatedRaft.class.getClassLoader());
        this.compiled = compiled;
    }

    /**
     * Searches a machine with a bug.
     *
     * @param file which file it's planted in
     * @param place the text that stands there, once
     * @param instead the text with the bug
     * @return what {@link Search#summary} returns
     */
    static List<String> search(String file, String place, String instead, Setup setup, int limit) {
        return search(file, place, instead, Search.class, setup.toNumbers(), limit);
    }

    /** As above, with any search that has a method like {@link Search#summary}. */
    static List<String> search(String file, String place, String instead, Class<?> kind, int[] bounds, int limit) {
        try {
            MutatedRaft loader = new MutatedRaft(compile(file, mutated(file, place, instead)));
            Class<?> search = loader.loadClass(kind.getName());
            Method summary = search.getDeclaredMethod("summary", int[].class, int.class);
            summary.setAccessible(true);
            List<?> lines = (List<?>) summary.invoke(null, bounds, limit);
            return lines.stream().map(String.class::cast).toList();
        } catch (ReflectiveOperationException e) {
            throw new AssertionError(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String mutated(String file, String place, String instead) throws IOException {
        Path path = PACKAGES.stream()
                .map(name -> SOURCES.resolve(name.replace('.', '/') + file + ".java"))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no " + file));
        String source = Files.readString(path);
        int at = source.indexOf(place);
        if (at < 0 || source.indexOf(place, at + 1) >= 0) {
            throw new AssertionError(file + " doesn't have exactly one place to plant the bug in: " + place);
        }
        return source.replace(place, instead);
    }

    private static Map<String, byte[]> compile(String file, String source) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        Map<String, byte[]> classes = new HashMap<>();
        JavaFileObject input =
                new SimpleJavaFileObject(URI.create("string:///" + file + ".java"), JavaFileObject.Kind.SOURCE) {
                    @Override
                    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                        return source;
                    }
                };
        String classPath = location(Raft.class) + File.pathSeparator + location(NullMarked.class);
        List<String> options = List.of("-proc:none", "-nowarn", "-cp", classPath);
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null);
                JavaFileManager memory = new InMemory(files, classes)) {
            boolean isDone = compiler.getTask(null, memory, null, options, null, List.of(input))
                    .call();
            if (!isDone) {
                throw new AssertionError(file + " doesn't compile with its bug");
            }
        }
        return classes;
    }

    private static Path location(Class<?> type) {
        return Path.of(URI.create(
                type.getProtectionDomain().getCodeSource().getLocation().toString()));
    }

    /** Keeps what is compiled. */
    private static final class InMemory extends ForwardingJavaFileManager<StandardJavaFileManager> {
        private final Map<String, byte[]> classes;

        InMemory(StandardJavaFileManager files, Map<String, byte[]> classes) {
            super(files);
            this.classes = classes;
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String name, JavaFileObject.Kind kind, FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("mem:///" + name.replace('.', '/') + ".class"), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return new ByteArrayOutputStream() {
                        @Override
                        public void close() {
                            classes.put(name, toByteArray());
                        }
                    };
                }
            };
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (PACKAGES.stream().noneMatch(name::startsWith)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> known = findLoadedClass(name);
            return known != null ? known : define(name);
        }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
        byte[] bytes = compiled.get(name);
        if (bytes == null) {
            try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                bytes = in.readAllBytes();
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
        return defineClass(name, bytes, 0, bytes.length);
    }
}
