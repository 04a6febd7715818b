package io.sinkron.transport.inmemory.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.JumpInsnNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.bytecode.analysis.MethodTree;
import org.pitest.classinfo.ClassName;
import org.pitest.classpath.ClassloaderByteArraySource;
import org.pitest.classpath.CodeSource;
import org.pitest.classpath.DefaultCodeSource;
import org.pitest.mutationtest.build.InterceptorType;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.config.PluginServices;
import org.pitest.mutationtest.config.ReportOptions;
import org.pitest.mutationtest.config.SettingsFactory;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.mutationtest.engine.gregor.GregorMutater;
import org.pitest.mutationtest.engine.gregor.config.Mutator;

/** The mutants that PIT makes of some classes, with its default mutators and filters. */
final class Mutants {
    private final CodeSource code;
    private final Mutater mutater;
    private final List<MutationDetails> all = new ArrayList<>();

    /**
     * Finds the mutants.
     *
     * @param classes the directory of the classes
     * @param globs the names of those to mutate
     */
    Mutants(Path classes, List<String> globs) {
        ReportOptions options = new ReportOptions();
        options.setClassPathElements(HuntProcess.places(classes.toString()).stream()
                .map(Path::toString)
                .toList());
        options.setCodePaths(List.of(classes.toString()));
        options.setTargetClasses(globs);
        code = new DefaultCodeSource(options.getMutationClassPaths());
        mutater = new GregorMutater(ClassloaderByteArraySource.fromContext(), method -> true, Mutator.newDefaults());
        MutationInterceptor filters = new SettingsFactory(options, PluginServices.makeForContextLoader())
                .getInterceptor()
                .createInterceptor(options, null, code, null, code, null)
                .filter(type -> type != InterceptorType.REPORT);
        filters.initialise(code);
        for (ClassName name : code.getCodeUnderTestNames()) {
            ClassTree tree = tree(name);
            filters.begin(tree);
            filters.intercept(mutater.findMutations(name), mutater).stream()
                    .filter(mutant -> !isTestOfCaseLabel(instruction(method(tree, mutant), mutant)))
                    .forEach(all::add);
            filters.end();
        }
        all.sort(Comparator.comparing(MutationDetails::getId));
    }

    /**
     * Whether the compiler has generated this jump for a label such as {@code case A _, B _}. It tests each type again,
     * and restarts the switch if none matches. PIT has no filter for that code.
     */
    private static boolean isTestOfCaseLabel(AbstractInsnNode instruction) {
        if (!(instruction instanceof JumpInsnNode jump)
                || jump.getPrevious().getOpcode() != Opcodes.INSTANCEOF
                || after(jump).getOpcode() != Opcodes.GOTO) {
            return false;
        }
        AbstractInsnNode load = after(jump.label);
        AbstractInsnNode use = load.getNext();
        return use != null
                && (use.getOpcode() == Opcodes.INSTANCEOF
                        ? isTestOfCaseLabel(after(use))
                        : use.getOpcode() == Opcodes.ISTORE && after(use).getOpcode() == Opcodes.GOTO);
    }

    /** Returns the next instruction, skipping labels, line numbers and frames. */
    private static AbstractInsnNode after(AbstractInsnNode node) {
        return node.getNext().getOpcode() < 0 ? after(node.getNext()) : node.getNext();
    }

    private static MethodTree method(ClassTree tree, MutationDetails mutant) {
        return tree.method(mutant.getId().getLocation()).orElseThrow();
    }

    private static AbstractInsnNode instruction(MethodTree method, MutationDetails mutant) {
        return method.instructionForIndex(mutant.getInstructionIndex()).orElseThrow();
    }

    int count() {
        return all.size();
    }

    /** Returns a mutant's place and change, for people. */
    static String name(MutationDetails mutant) {
        return mutant.getFilename() + ":" + mutant.getLineNumber() + " " + mutant.getMethod() + ": "
                + mutant.getDescription();
    }

    /** Draws from the mutants in whose names an expression is found. */
    List<MutationDetails> sample(Pattern only, int size, long seed) {
        List<MutationDetails> shuffled = new ArrayList<>(all);
        shuffled.removeIf(mutant -> !only.matcher(name(mutant)).find());
        Collections.shuffle(shuffled, new Random(seed));
        return shuffled.subList(0, Math.min(size, shuffled.size()));
    }

    /** Writes the mutated class below a directory, and returns its file. */
    Path write(MutationDetails mutant, Path directory) throws IOException {
        return write(mutant.getClassName(), mutater.getMutation(mutant.getId()).getBytes(), directory);
    }

    /** Writes unmutated classes that call {@link MutantRunner#reach} before the instruction of each mutant. */
    void writeProbes(List<MutationDetails> sample, Path directory) throws IOException {
        Map<ClassName, ClassTree> trees = new HashMap<>();
        List<Runnable> insertions = new ArrayList<>();
        for (int number = 0; number < sample.size(); number++) {
            MutationDetails mutant = sample.get(number);
            MethodTree method = method(trees.computeIfAbsent(mutant.getClassName(), this::tree), mutant);
            AbstractInsnNode mutated = instruction(method, mutant);
            InsnList probe = new InsnList();
            probe.add(new LdcInsnNode(number));
            probe.add(new MethodInsnNode(
                    Opcodes.INVOKESTATIC, Type.getInternalName(MutantRunner.class), "reach", "(I)V"));
            // An insertion moves the instructions after it, so all are looked up first.
            insertions.add(() -> method.rawNode().instructions.insertBefore(mutated, probe));
        }
        insertions.forEach(Runnable::run);
        for (ClassTree tree : trees.values()) {
            ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
            tree.rawNode().accept(writer);
            write(tree.name(), writer.toByteArray(), directory);
        }
    }

    private ClassTree tree(ClassName name) {
        return ClassTree.fromBytes(code.fetchClassBytes(name).orElseThrow());
    }

    private static Path write(ClassName name, byte[] bytes, Path directory) throws IOException {
        Path file = directory.resolve(name.asInternalName() + ".class");
        Files.createDirectories(file.getParent());
        return Files.write(file, bytes);
    }
}
