package io.sinkron;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import com.tngtech.archunit.library.Architectures;
import io.sinkron.common.FeatureLevel;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.core.Node;
import io.sinkron.runtime.EventLoop;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.Port;
import io.sinkron.service.Operation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the compiled classes: dependencies between layers, pure machines, no circles. */
class ArchitectureTest {
    private static final JavaClasses CORE = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.sinkron");

    /** The packages that applications use. */
    private static final String[] FACE = {
        "io.sinkron", "io.sinkron.cache", "io.sinkron.cluster", "io.sinkron.lock", "io.sinkron.queue", "io.sinkron.spi"
    };

    private static final String[] PURE = {
        "io.sinkron.common", "io.sinkron.snapshot", "io.sinkron.machine..", "io.sinkron.wire", "io.sinkron.node.."
    };

    /** A local hit runs on the reader's thread; its lossy touch picks a stripe by that thread's id. The machine never does. */
    private static final String READ_BY_ANY_THREAD = "TouchBuffers";

    @Test
    void layersDependOnlyOnLowerLayers() {
        Architectures.layeredArchitecture()
                .consideringOnlyDependenciesInLayers()
                .layer("service")
                .definedBy("io.sinkron.service..")
                .layer("runtime")
                .definedBy("io.sinkron.runtime")
                .layer("node")
                .definedBy("io.sinkron.node..")
                .layer("wire")
                .definedBy("io.sinkron.wire")
                .layer("machines")
                .definedBy("io.sinkron.machine..")
                .layer("wal")
                .definedBy("io.sinkron.wal")
                .layer("face")
                .definedBy(FACE)
                .whereLayer("service")
                .mayOnlyBeAccessedByLayers("face")
                .whereLayer("runtime")
                .mayOnlyBeAccessedByLayers("face", "service")
                .whereLayer("node")
                .mayOnlyBeAccessedByLayers("face", "service", "runtime")
                .whereLayer("wire")
                .mayOnlyBeAccessedByLayers("face", "service", "runtime", "node")
                .whereLayer("machines")
                .mayOnlyBeAccessedByLayers("face", "service", "runtime", "node", "wire")
                .whereLayer("wal")
                .mayOnlyBeAccessedByLayers("face", "service", "runtime")
                .check(CORE);
    }

    /**
     * No member serves below {@link FeatureLevel#LOWEST_SERVED}, so only the code that replays old logs, and the stores
     * of queues, may name a lower level. This reads the sources of all modules, because the compiler inlines constants.
     */
    @Test
    void onlyTheReplicatedStateAndTheStoresKnowTheLowLevels() throws IOException {
        Pattern low = Pattern.compile("FeatureLevel\\.V[1-6]\\b|level\\(\\) [<>]=? [1-7]\\b");
        Set<String> found = new TreeSet<>();
        for (String module : List.of("core", "transport-inmemory", "transport-netty", "redis-store", "examples")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module))) {
                for (Path file : files.filter(ArchitectureTest::isMainSource).toList()) {
                    if (low.matcher(Files.readString(file)).find()) {
                        found.add(file.getFileName().toString().replace(".java", ""));
                    }
                }
            }
        }
        assertEquals(
                Set.of(
                        "Holds",
                        "LockState",
                        "LockTable",
                        "NeededLevel",
                        "QueueTable",
                        "QueueTables",
                        "RedisQueueStore",
                        "ReplicatedState",
                        "SharedSettings",
                        "StateImage"),
                found);
    }

    private static boolean isMainSource(Path file) {
        String path = file.toString().replace('\\', '/');
        return path.endsWith(".java") && path.contains("/src/main/java/") && !path.contains("/target/");
    }

    /** All other types for applications are data: interfaces, results, options. */
    @Test
    void onlyTheNodeBuilderDependsOnTheRuntime() {
        noClasses()
                .that()
                .resideInAnyPackage(FACE)
                .and(not(belongToAnyOf(
                        Sinkron.class,
                        NodeInternals.class,
                        AbstractClientBuilder.class,
                        ClusterRecovery.class,
                        ClusterBackup.class)))
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.sinkron.service..",
                        "io.sinkron.runtime",
                        "io.sinkron.node..",
                        "io.sinkron.wire",
                        "io.sinkron.wal")
                .check(CORE);
    }

    /** So they can run in a process that has no node. A cache reads its lines in the node's own memory. */
    @Test
    void locksAndQueuesKnowOnlyThePort() {
        noClasses()
                .that()
                .resideInAnyPackage("io.sinkron.service.lock", "io.sinkron.service.queue")
                .should()
                .dependOnClassesThat(belongToAnyOf(LocalNode.class, EventLoop.class)
                        .or(resideInAPackage("io.sinkron.node..")
                                .and(not(belongToAnyOf(Call.class, NodeEffect.class)))))
                .check(CORE);
    }

    @Test
    void onlyOperationsCallTheNode() {
        noClasses()
                .that()
                .resideInAPackage("io.sinkron.service..")
                .and(not(belongToAnyOf(Operation.class)))
                .should()
                .callMethod(Port.class, "call", Call.class, Consumer.class)
                .check(CORE);
    }

    @Test
    void machinesDoNotDependOnEachOther() {
        slices().matching("io.sinkron.machine.(raft|lock|queue|cache)")
                .should()
                .notDependOnEachOther()
                .check(CORE);
    }

    @Test
    void thePackagesOfTheNodeUseOnlyLowerOnes() {
        List<String> downwards = Stream.of(
                        ".core", ".client", ".entrance", ".relay", ".stores", ".group", ".log", "", ".state")
                .map(name -> "io.sinkron.node" + name)
                .toList();
        for (int i = 1; i < downwards.size(); i++) {
            noClasses()
                    .that()
                    .resideInAPackage(downwards.get(i))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(downwards.subList(0, i).toArray(String[]::new))
                    .check(CORE);
        }
    }

    @Test
    void onlyInputsEnterTheNodeAndOnlyEffectsLeaveIt() {
        noClasses()
                .that()
                .resideOutsideOfPackage("io.sinkron.node..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.sinkron.node.relay",
                        "io.sinkron.node.stores",
                        "io.sinkron.node.group",
                        "io.sinkron.node.log")
                .check(CORE);
        ArchRuleDefinition.methods()
                .that()
                .areDeclaredIn(Node.class)
                .and()
                .arePublic()
                .and()
                .haveRawReturnType(void.class)
                .should()
                .haveName("step")
                .check(CORE);
    }

    /** Small records, and the interfaces and enums that belong to a signature, may stay nested. */
    @Test
    void aClassBetweenTheApiAndTheMachinesThatAnotherFileUsesHasAFile() {
        List<String> nested =
                CORE
                        .that(resideInAnyPackage("io.sinkron.node..", "io.sinkron.runtime", "io.sinkron.service.."))
                        .stream()
                        .filter(type ->
                                type.isMemberClass() && !type.isRecord() && !type.isInterface() && !type.isEnum())
                        .filter(type -> !type.getEnclosingClass()
                                .orElseThrow()
                                .reflect()
                                .isSealed())
                        .filter(type -> type.getDirectDependenciesToSelf().stream()
                                .anyMatch(use -> !file(use.getOriginClass()).equals(file(type))))
                        .map(JavaClass::getName)
                        .toList();
        assertEquals(List.of(), nested);
    }

    @Test
    void packagesFormNoCircle() {
        slices().matching("io.sinkron.(*)..").should().beFreeOfCycles().check(CORE);
    }

    @Test
    void filesFormNoCircle() {
        FileGraph graph = new FileGraph();
        for (JavaClass type : CORE) {
            for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                graph.add(file(type), file(dependency.getTargetClass()));
            }
        }
        assertEquals(List.of(), graph.circles());
    }

    @Test
    void noTwoThreadsCanDeadlockWhileTheyInitializeClasses() {
        assertEquals(List.of(), InitializationCycles.in(CORE));
    }

    private static String file(JavaClass type) {
        JavaClass top = type.getBaseComponentType();
        while (top.getEnclosingClass().isPresent()) {
            top = top.getEnclosingClass().get();
        }
        return top.getFullName();
    }

    /** A clock that stops while the machine is suspended would keep leases alive. */
    @Test
    void leasesAndDeadlinesGoByOneClock() {
        noClasses()
                .that()
                .resideInAnyPackage("io.sinkron", "io.sinkron.runtime")
                .and()
                .doNotHaveSimpleName("SystemClock")
                .should()
                .callMethod(System.class, "nanoTime")
                .check(CORE);
    }

    // covers raft BUG-5: Machines are used by one thread
    @Test
    void machinesHaveNoThreadLockFutureClockOrInput() {
        noClasses()
                .that()
                .resideInAnyPackage(PURE)
                .and()
                .doNotHaveSimpleName(READ_BY_ANY_THREAD)
                .should()
                .dependOnClassesThat(new Impure())
                .check(CORE);
    }

    @Test
    void machinesAskNoClockAndNoUnseededGenerator() {
        ArchRuleDefinition.classes()
                .that()
                .resideInAnyPackage(PURE)
                .should(new CallNothingImpure())
                .check(CORE);
    }

    @Test
    void machinesAreNeverSynchronized() {
        ArchRuleDefinition.noMethods()
                .that()
                .areDeclaredInClassesThat()
                .resideInAnyPackage(PURE)
                .should()
                .haveModifier(com.tngtech.archunit.core.domain.JavaModifier.SYNCHRONIZED)
                .check(CORE);
    }

    @Test
    void nothingDeserializesJavaObjects() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.io.ObjectInputStream")
                .check(CORE);
    }

    @Test
    void theOnlyExternalDependencyIsLogging() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideOutsideOfPackages(
                        "java..",
                        "javax.security.auth.x500",
                        "io.sinkron..",
                        "org.slf4j..",
                        "org.jspecify.annotations..")
                .check(CORE);
    }

    /** Types that bring threads, locks, futures, clocks, I/O, logging or randomness of their own. */
    private static final class Impure extends DescribedPredicate<JavaClass> {
        private static final Set<String> BANNED = Set.of(
                "java.lang.Thread",
                "java.util.Random",
                "java.util.UUID",
                "java.util.Timer",
                "java.time.Clock",
                "java.time.Instant",
                "java.time.LocalDateTime",
                "java.util.concurrent.ThreadLocalRandom",
                "java.util.concurrent.CompletableFuture",
                "java.util.concurrent.CompletionStage",
                "java.util.concurrent.Future",
                "java.util.concurrent.Executor",
                "java.util.concurrent.ExecutorService");

        Impure() {
            super("are threads, locks, futures, clocks, I/O, loggers or unseeded randomness");
        }

        @Override
        public boolean test(JavaClass type) {
            String name = type.getFullName();
            return BANNED.contains(name)
                    || name.startsWith("java.io.")
                            && !name.equals("java.io.Serializable")
                            && !name.equals("java.io.PrintStream")
                    || name.startsWith("java.nio.channels.")
                    || name.startsWith("java.nio.file.")
                    || name.startsWith("java.net.")
                    || name.startsWith("java.util.concurrent.locks.")
                    || name.startsWith("io.sinkron.logging.")
                    || name.startsWith("org.slf4j.");
        }
    }

    private static final class CallNothingImpure extends ArchCondition<JavaClass> {
        private static final Map<String, Set<String>> BANNED = new HashMap<>();

        static {
            BANNED.put(
                    "java.lang.System",
                    new HashSet<>(
                            Set.of("nanoTime", "currentTimeMillis", "identityHashCode", "getenv", "getProperty")));
            BANNED.put("java.lang.Math", new HashSet<>(Set.of("random")));
        }

        CallNothingImpure() {
            super("ask no clock, no environment and no unseeded generator");
        }

        @Override
        public void check(JavaClass type, ConditionEvents events) {
            for (JavaMethodCall call : type.getMethodCallsFromSelf()) {
                Set<String> banned = BANNED.get(call.getTargetOwner().getFullName());
                if (banned != null && banned.contains(call.getName())) {
                    events.add(SimpleConditionEvent.violated(call, call.getDescription()));
                }
            }
        }
    }
}
