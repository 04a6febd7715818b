package io.sinkron.spring.cache;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Checks that the constructors and setters that Jackson calls depend only on their arguments and their own object. If
 * one of them reads a clock, a thread-local variable or a registry, each cache hit must decode its value again instead
 * of copying a {@link Template}. The check reads the bytecode, follows calls that can't be overridden, and refuses
 * whatever it doesn't know. Not thread-safe.
 */
@NullMarked
final class PureCode {
    /**
     * The value and collection classes of the JDK and Kotlin, whose methods count as pure without a look at their
     * bytecode.
     */
    private static final Pattern PURE_CLASSES = Pattern.compile(String.join(
            "|",
            "java/lang/(Object|Record|Enum|String|StringBuilder|Math|Iterable|\\w*Exception)",
            "java/lang/(Boolean|Character|Byte|Short|Integer|Long|Float|Double|Number)",
            "java/util/(Objects|Optional|Arrays|Collections?|Iterator|Locale|\\w*(List|Set|Map)|stream/\\w+)",
            "java/(math|time)/\\w+",
            "kotlin/(jvm/internal/Intrinsics|collections/\\w+)",
            "\\[.*"));

    /**
     * The methods of {@link #PURE_CLASSES} that count as impure nevertheless. They depend on more than their arguments,
     * or return something that a {@link Template} can't reproduce, such as a view or a map in access order.
     */
    private static final Pattern IMPURE_METHODS = Pattern.compile(
            "\\.(now|random|shuffle|system|[gs]etDefault|get(Boolean|Integer|Long)\\(Ljava/lang/String|hash|asList)"
                    + "|/(Clock|InstantSource)\\.|<init>\\(IFZ\\)");

    private final Set<List<Object>> checked = new HashSet<>();

    /** Throws an {@link IllegalArgumentException} with the reason, unless this method or constructor is pure. */
    void check(Executable member) {
        Class<?> owner = member.getDeclaringClass();
        if (member instanceof Method method) {
            check(owner, method.getName(), Type.getMethodDescriptor(method), false);
        } else {
            check(owner, "<init>", Type.getConstructorDescriptor((Constructor<?>) member), false);
        }
    }

    private void check(Class<?> owner, String name, String descriptor, boolean isVirtual) {
        String path = Type.getInternalName(owner);
        String call = path + "." + name + descriptor;
        if (isLibrary(path)) {
            Assert.isTrue(!IMPURE_METHODS.matcher(call).find(), "Jackson runs " + call);
        } else if (checked.add(List.of(owner, call, isVirtual))) {
            Assert.isTrue(!ValueFields.isOfJdk(owner), "Jackson runs " + call);
            Finder finder = new Finder(owner, name, descriptor);
            try (InputStream bytecode = owner.getResourceAsStream("/" + path + ".class")) {
                new ClassReader(bytecode).accept(finder, ClassReader.SKIP_DEBUG);
            } catch (IOException unreadable) {
                throw new IllegalArgumentException(
                        "The bytecode of " + call
                                + " can't be read, so the cache can't check that a value is safe to copy",
                        unreadable);
            }
            Assert.isTrue(finder.hasCode && (finder.isFinal || !isVirtual), "Jackson runs unknown code in " + call);
        }
    }

    private static boolean isLibrary(String path) {
        return PURE_CLASSES.matcher(path).matches();
    }

    /** Finds one method in a class file, and checks its instructions. */
    private final class Finder extends ClassVisitor {
        private final Class<?> owner;
        private final String wantedName;
        private final String wantedDescriptor;
        private boolean hasCode;
        private boolean isFinal;

        Finder(Class<?> owner, String name, String descriptor) {
            super(SpringAsmInfo.ASM_VERSION);
            this.owner = owner;
            this.wantedName = name;
            this.wantedDescriptor = descriptor;
        }

        @Override
        public @Nullable MethodVisitor visitMethod(
                int access, String name, String descriptor, String signature, String[] exceptions) {
            if (name.equals(wantedName) && descriptor.equals(wantedDescriptor)) {
                hasCode = (access & (Opcodes.ACC_ABSTRACT | Opcodes.ACC_NATIVE)) == 0;
                isFinal = (access & Opcodes.ACC_PRIVATE) != 0
                        || ((access | owner.getModifiers()) & Opcodes.ACC_FINAL) != 0;
                return new Instructions(owner);
            }
            // Kotlin computes default arguments in a synthetic overload, which Jackson calls if a property is missing.
            boolean hasDefaults = name.equals(wantedName + "$default")
                    || (name.equals(wantedName) && descriptor.contains("DefaultConstructorMarker"));
            return hasDefaults ? new Instructions(owner) : null;
        }
    }

    private final class Instructions extends MethodVisitor {
        private final Class<?> caller;

        Instructions(Class<?> caller) {
            super(SpringAsmInfo.ASM_VERSION);
            this.caller = caller;
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            boolean isOfEnum = load(owner).isEnum();
            if (isOfEnum || opcode == Opcodes.GETSTATIC || opcode == Opcodes.PUTSTATIC) {
                Field field = Objects.requireNonNull(ReflectionUtils.findField(load(owner), name));
                // An enum may be a singleton with mutable state. So of its fields, only the constants and the final
                // fields that are synthetic, primitive or strings count as safe.
                boolean isPlain = field.isEnumConstant()
                        || field.isSynthetic()
                        || field.getType().isPrimitive()
                        || field.getType() == String.class;
                boolean isConstant =
                        (field.getModifiers() & Opcodes.ACC_FINAL) != 0 && (isLibrary(owner) || (isOfEnum && isPlain));
                Assert.isTrue(isConstant, caller.getName() + " uses the shared field " + name);
            }
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            check(load(owner), name, descriptor, opcode == Opcodes.INVOKEVIRTUAL || opcode == Opcodes.INVOKEINTERFACE);
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            Assert.isTrue(name.startsWith("makeConcat"), caller.getName() + " uses a lambda or a dynamic call");
        }

        private Class<?> load(String path) {
            return ClassUtils.resolveClassName(path.replace('/', '.'), caller.getClassLoader());
        }
    }
}
