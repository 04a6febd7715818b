package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that the main code of a library waits only through {@code Waits}, and interrupts other threads only through
 * {@code Interrupter}. It reads the constant pools of the class files, which takes milliseconds and needs no library.
 */
public final class ThreadRules {
    private static final Pattern FORBIDDEN = Pattern.compile(
            "java/util/concurrent/((CompletableFuture|Future|ForkJoinTask)\\.(join|get)|\\w+\\.shutdownNow)");
    private static final Pattern INTERRUPT = Pattern.compile(".*Thread(Group)?\\.interrupt");
    private static final Pattern NEW_THREAD = Pattern.compile(".*/(Thread|DefaultThreadFactory)\\.<init>");
    private static final Pattern MARKS_THREAD =
            Pattern.compile(".*/(ServingThreads\\.(marked|run)|AdapterThreads\\.watched)");
    private static final int INVOKE_VIRTUAL = 0xb6;
    private static final int INVOKE_STATIC = 0xb8;

    private ThreadRules() {}

    /** Checks the module whose tests run. Each exception has the form {@code File calls Owner.method}. */
    public static void assertKeptExcept(String... exceptions) throws IOException {
        assertEquals(
                new TreeSet<>(List.of(exceptions)), find(ThreadRules::forbiddenCalls), "use Waits and Interrupter");
    }

    /**
     * Checks that no thread of the module's own can wait for the logging backend. The exceptions are the files that use
     * SLF4J directly, or create threads that only run callers' or handlers' code.
     */
    public static void assertLoggingNeverBlocksExcept(String... exceptions) throws IOException {
        assertEquals(
                new TreeSet<>(List.of(exceptions)),
                find(ThreadRules::callsThatMayBlockInLogging),
                "use Log instead of SLF4J, and mark the threads that serve a node with ServingThreads");
    }

    private interface Rule {
        Set<String> offendingCalls(byte[] classFile) throws IOException;
    }

    private static Set<String> find(Rule rule) throws IOException {
        Set<String> found = new TreeSet<>();
        try (Stream<Path> all = Files.walk(Path.of("target", "classes", "io", "sinkron"))) {
            for (Path file :
                    all.filter(path -> path.toString().endsWith(".class")).toList()) {
                String source = String.valueOf(file.getFileName()).replaceFirst("[$.].*", "");
                rule.offendingCalls(Files.readAllBytes(file)).forEach(call -> found.add(source + " calls " + call));
            }
        }
        return found;
    }

    private static Set<String> callsThatMayBlockInLogging(byte[] classFile) throws IOException {
        ClassFile type = new ClassFile(classFile);
        List<String> methods = type.methods.stream().map(type::text).toList();
        boolean marksThreads = methods.stream().anyMatch(MARKS_THREAD.asMatchPredicate());
        return methods.stream()
                .filter(method -> method.equals("org/slf4j/LoggerFactory.getLogger")
                        || (!marksThreads && NEW_THREAD.matcher(method).matches()))
                .map(method -> method.substring(method.lastIndexOf('/') + 1))
                .collect(Collectors.toSet());
    }

    static Set<String> forbiddenCalls(byte[] classFile) throws IOException {
        ClassFile type = new ClassFile(classFile);
        Set<String> calls = new TreeSet<>();
        for (int index : type.methods) {
            String method = type.text(index);
            if (FORBIDDEN.matcher(method).matches()
                    || (INTERRUPT.matcher(method).matches() && !type.callsOnlyOnCurrentThread(index))) {
                calls.add(method.substring(method.lastIndexOf('/') + 1));
            }
        }
        return calls;
    }

    /** See section 4.4 of the JVM specification for the tags of the constants. */
    private static final class ClassFile {
        private final Map<Integer, String> texts = new HashMap<>();
        private final Map<Integer, List<Integer>> parts = new HashMap<>();
        private final Set<Integer> methods = new HashSet<>();
        private final Set<Integer> methodHandles = new HashSet<>();

        /** The bytes after the constant pool, one character each. */
        private final String code;

        ClassFile(byte[] bytes) throws IOException {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
            in.skipNBytes(8);
            int count = in.readUnsignedShort();
            for (int index = 1; index < count; index++) {
                switch (in.readUnsignedByte()) {
                    case 1 -> texts.put(index, in.readUTF());
                    case 5, 6 -> { // a long or double takes two places
                        in.skipNBytes(8);
                        index++;
                    }
                    case 7, 8, 16 -> parts.put(index, List.of(in.readUnsignedShort()));
                    case 10, 11 -> { // a method: its class, and its name with its type
                        parts.put(index, List.of(in.readUnsignedShort(), in.readUnsignedShort()));
                        methods.add(index);
                    }
                    case 12 -> { // a name with a type
                        parts.put(index, List.of(in.readUnsignedShort()));
                        in.skipNBytes(2);
                    }
                    case 15 -> {
                        in.skipNBytes(1);
                        methodHandles.add(in.readUnsignedShort());
                    }
                    default -> in.skipNBytes(4);
                }
            }
            code = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
        }

        String text(int index) {
            return texts.containsKey(index)
                    ? texts.get(index)
                    : parts.get(index).stream().map(this::text).collect(Collectors.joining("."));
        }

        boolean callsOnlyOnCurrentThread(int method) {
            int currentThread = methods.stream()
                    .filter(index -> text(index).equals("java/lang/Thread.currentThread"))
                    .findAny()
                    .orElse(0);
            String call = instruction(INVOKE_VIRTUAL, method);
            return !methodHandles.contains(method)
                    && !code.replace(instruction(INVOKE_STATIC, currentThread) + call, "")
                            .contains(call);
        }

        private static String instruction(int opcode, int index) {
            return new String(new int[] {opcode, index >> 8, index & 0xff}, 0, 3);
        }
    }
}
