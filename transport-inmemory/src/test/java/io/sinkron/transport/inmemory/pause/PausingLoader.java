package io.sinkron.transport.inmemory.pause;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Loads all of Sinkron's classes anew. In those that threads share, it inserts a call of {@link PausePoints#reach} at
 * each monitor, volatile field and call of {@code java.util.concurrent}.
 */
final class PausingLoader extends ClassLoader {
    private static final Pattern SHARED =
            Pattern.compile("io/sinkron/(runtime/|service/|Sinkron$|machine/cache/(Line|Region)).*");

    PausingLoader() {
        super(PausingLoader.class.getClassLoader());
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith("io.sinkron.")) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        String type = name.replace('.', '/');
        byte[] code = read(type + ".class");
        if (SHARED.matcher(type).matches()) {
            ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
            new ClassReader(code).accept(new SharedClass(name, writer), 0);
            code = writer.toByteArray();
        }
        return defineClass(name, code, 0, code.length);
    }

    private byte[] read(String file) throws ClassNotFoundException {
        // The loader of a planted bug has the changed class, and its parent has the original.
        URL url = getParent() instanceof URLClassLoader own ? own.findResource(file) : getResource(file);
        if (url == null) {
            throw new ClassNotFoundException(file);
        }
        try (InputStream code = url.openStream()) {
            return code.readAllBytes();
        } catch (IOException unreadable) {
            throw new ClassNotFoundException(file, unreadable);
        }
    }

    private static final class SharedClass extends ClassVisitor {
        private final String type;
        private final Set<String> volatiles = new HashSet<>();

        SharedClass(String type, ClassWriter writer) {
            super(Opcodes.ASM9, writer);
            this.type = type;
        }

        @Override
        public FieldVisitor visitField(int access, String name, String descriptor, String signature, Object value) {
            if ((access & Opcodes.ACC_VOLATILE) != 0) {
                volatiles.add(name);
            }
            return super.visitField(access, name, descriptor, signature, value);
        }

        @Override
        public MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] thrown) {
            MethodVisitor writer = super.visitMethod(access, name, descriptor, signature, thrown);
            return new SharedMethod(type + "." + name, (access & Opcodes.ACC_SYNCHRONIZED) != 0, volatiles, writer);
        }
    }

    private static final class SharedMethod extends MethodVisitor {
        private final String method;
        private final boolean isSynchronized;
        private final Set<String> volatiles;
        private int line;

        SharedMethod(String method, boolean isSynchronized, Set<String> volatiles, MethodVisitor writer) {
            super(Opcodes.ASM9, writer);
            this.method = method;
            this.isSynchronized = isSynchronized;
            this.volatiles = volatiles;
        }

        private void insertPoint(String before) {
            mv.visitLdcInsn(method + (line > 0 ? ":" + line : "") + " before " + before);
            String owner = PausePoints.class.getName().replace('.', '/');
            mv.visitMethodInsn(Opcodes.INVOKESTATIC, owner, "reach", "(Ljava/lang/String;)V", false);
        }

        @Override
        public void visitLineNumber(int number, Label start) {
            line = number;
            super.visitLineNumber(number, start);
        }

        @Override
        public void visitCode() {
            super.visitCode();
            if (isSynchronized) {
                insertPoint("its body");
            }
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == Opcodes.MONITORENTER) {
                insertPoint("synchronized");
            }
            super.visitInsn(opcode);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (volatiles.contains(name)) {
                insertPoint(name);
            }
            super.visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (owner.startsWith("java/util/concurrent/") && !owner.endsWith("TimeUnit") && !name.equals("<init>")) {
                insertPoint(name + "()");
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }
    }
}
