package io.sinkron.wal;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Linux's {@code fallocate}, for which the JDK has no method. */
@NullMarked
final class Fallocate {
    /** Without native access, the first call would make the JVM print a warning. */
    private static final boolean IS_AVAILABLE = "Linux".equals(System.getProperty("os.name"))
            && Fallocate.class.getModule().isNativeAccessEnabled();

    private static final int O_WRONLY = 1;
    private static final int O_CLOEXEC = 0x80000;

    private Fallocate() {}

    /** Grows an existing file to this size, and reserves its space. Returns whether that has succeeded. */
    static boolean grow(Path file, long size) {
        if (!IS_AVAILABLE) {
            return false;
        }
        try (Arena arena = Arena.ofConfined()) {
            int descriptor = (int) Libc.OPEN.invokeExact(arena.allocateFrom(file.toString()), O_WRONLY | O_CLOEXEC);
            if (descriptor < 0) {
                return false;
            }
            int result = (int) Libc.FALLOCATE.invokeExact(descriptor, 0, 0L, size);
            return (int) Libc.CLOSE.invokeExact(descriptor) == 0 && result == 0;
        } catch (VirtualMachineError e) {
            throw e;
        } catch (Throwable unsupported) {
            return false;
        }
    }

    /** Linking takes time, so it waits for the first use. */
    private static final class Libc {
        static final MethodHandle OPEN =
                link("open", new MemoryLayout[] {ADDRESS, JAVA_INT}, Linker.Option.firstVariadicArg(2));
        static final MethodHandle FALLOCATE =
                link("fallocate", new MemoryLayout[] {JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG});
        static final MethodHandle CLOSE = link("close", new MemoryLayout[] {JAVA_INT});

        @SuppressWarnings("restricted")
        private static MethodHandle link(String name, MemoryLayout[] parameters, Linker.Option... options) {
            Linker linker = Linker.nativeLinker();
            return linker.downcallHandle(
                    linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, parameters), options);
        }
    }
}
