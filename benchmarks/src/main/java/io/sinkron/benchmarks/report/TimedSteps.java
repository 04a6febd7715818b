package io.sinkron.benchmarks.report;

import io.sinkron.runtime.Loop;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import org.jspecify.annotations.NullMarked;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

/** Puts a copy of the server's {@link Loop} that calls {@link StepClock} in front of the server's jar, and reads the result. */
@NullMarked
final class TimedSteps {
    private static final String LOOP = Type.getInternalName(Loop.class);
    private static final String CLOCK = Type.getInternalName(StepClock.class);

    private final Path classes;
    private final Path file;

    TimedSteps(Path directory) throws IOException {
        classes = directory.resolve("classes");
        file = Files.createFile(directory.resolve("steps"));
        try (JarFile jar = new JarFile(Servers.JAR.toFile());
                InputStream clock = StepClock.class.getResourceAsStream("StepClock.class")) {
            write(LOOP, timed(new ClassReader(jar.getInputStream(jar.getEntry(LOOP + ".class")))));
            write(CLOCK, clock.readAllBytes());
        }
    }

    private void write(String name, byte[] code) throws IOException {
        Path target = classes.resolve(name + ".class");
        Files.createDirectories(target.getParent());
        Files.write(target, code);
    }

    private static byte[] timed(ClassReader loop) {
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        ClassVisitor visitor = new ClassVisitor(Opcodes.ASM9, writer) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
                MethodVisitor method = super.visitMethod(access, name, type, signature, thrown);
                return name.equals("tryTurn") ? new TimedTurn(method) : method;
            }
        };
        loop.accept(visitor, 0);
        return writer.toByteArray();
    }

    /** Returns the program for {@link Servers}, with these options of the JVM. */
    List<String> program(List<String> options) {
        List<String> program = new ArrayList<>(List.of(Worker.JAVA, "-D" + StepClock.FILE_PROPERTY + "=" + file));
        program.addAll(options);
        program.addAll(List.of("-cp", classes + File.pathSeparator + Servers.JAR, "io.sinkron.examples.Main"));
        return program;
    }

    /** Returns the longest step of any server so far. */
    long longestMillis() throws IOException {
        return Files.readAllLines(file).stream()
                .mapToLong(Long::parseLong)
                .max()
                .orElseThrow(() -> new IOException("no step was measured; has Loop.tryTurn been renamed?"));
    }

    private static final class TimedTurn extends MethodVisitor {
        TimedTurn(MethodVisitor method) {
            super(Opcodes.ASM9, method);
        }

        @Override
        public void visitCode() {
            super.visitCode();
            visitVarInsn(Opcodes.ALOAD, 0);
            visitMethodInsn(Opcodes.INVOKESTATIC, CLOCK, "begin", "(L" + LOOP + ";)V", false);
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == Opcodes.LRETURN) {
                visitMethodInsn(Opcodes.INVOKESTATIC, CLOCK, "end", "()V", false);
            }
            super.visitInsn(opcode);
        }
    }
}
