package io.sinkron.formats;

import io.sinkron.Effort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Gives mutated copies of valid inputs to a reader of bytes from outside. Each time the reader must return, or throw its declared exception, within the memory and the time that an input of this
 * size deserves. An input that is read with a new result, or refused at a new place, is mutated further.
 *
 * <p>A test reads a fixed number of inputs from a fixed seed. With {@code sinkron.fuzz.seconds} it goes on for that long with a new seed, which it prints, and which {@code sinkron.fuzz.seed}
 * repeats. {@code mvn -Pfuzz} sets that property and adds Jazzer, which then makes the inputs ({@link JazzerTarget}): it sees which code they reach.
 */
public final class Fuzzer {
    private static final int INPUTS = Effort.scale(1_000);
    private static final long SECONDS = Long.getLong("sinkron.fuzz.seconds", 0);
    private static final long SEED = Long.getLong("sinkron.fuzz.seed", SECONDS > 0 ? System.nanoTime() : 1);
    private static final int MAX_POOL = 4_096;
    private static final int MAX_INPUT_BYTES = 64 << 10;
    private static final int TRACE_FRAMES = 12;
    private static final long MAX_CPU_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long[] NUMBERS = {
        0,
        1,
        2,
        127,
        128,
        255,
        256,
        511,
        512,
        513,
        4096,
        65_535,
        65_536,
        1 << 20,
        Integer.MAX_VALUE,
        1L << 31,
        0xFFFF_FFFFL,
        1L << 32,
        1L << 53,
        Long.MAX_VALUE,
        Long.MIN_VALUE,
        -1
    };
    private static final com.sun.management.ThreadMXBean THREADS =
            (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final String name;
    private final List<Class<? extends Exception>> declared = new ArrayList<>();
    /** The samples, and inputs that were read with a new result. */
    private final List<byte[]> valid;
    /** Inputs that were refused at a new place. */
    private final List<byte[]> refused = new ArrayList<>();

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final Set<Integer> seen = new HashSet<>();
    private List<byte[]> words = List.of();
    private long fixedBytes = 64 << 10;
    private long bytesEach = 300;

    /** Reads an input. */
    @FunctionalInterface
    public interface Reader {
        /**
         * Reads an input, and fails with an {@link AssertionError} if the result is wrong.
         *
         * @return the kind of the result, such as its class
         */
        Object read(byte[] input) throws Exception;
    }

    /**
     * Creates a fuzzer.
     *
     * @param name what is read, for its reports
     * @param samples valid inputs, to start from
     */
    public Fuzzer(String name, Collection<byte[]> samples) {
        this.name = name;
        this.valid = new ArrayList<>(samples);
    }

    /** Adds an exception by which the reader refuses inputs. Without any, each input must have a result. */
    public Fuzzer refusing(Class<? extends Exception> refusal) {
        declared.add(refusal);
        return this;
    }

    /** Inserts these words, too. */
    public Fuzzer words(String... texts) {
        words = Arrays.stream(texts)
                .map(text -> text.getBytes(StandardCharsets.ISO_8859_1))
                .toList();
        return this;
    }

    /** Sets how much the reader may allocate: so many bytes, and so many for each byte of the input. */
    public Fuzzer allocating(long fixed, long each) {
        fixedBytes = fixed;
        bytesEach = each;
        return this;
    }

    /** Reads the samples, then mutations of them. */
    public void run(Reader reader) throws InterruptedException, IOException {
        if (JazzerTarget.isTarget()) {
            JazzerTarget.give(input -> read(reader, input));
        } else if (SECONDS > 0 && JazzerTarget.isAvailable()) {
            JazzerTarget.fuzz(name, List.copyOf(valid), SECONDS);
        } else {
            runHere(reader);
        }
    }

    private void runHere(Reader reader) throws InterruptedException {
        Throwable[] failure = new Throwable[1];
        // On a thread of its own the traces of refusals are short.
        Thread thread = new Thread(
                () -> {
                    try {
                        readAll(reader);
                    } catch (Throwable e) {
                        failure[0] = e;
                    }
                },
                "fuzzer");
        thread.start();
        thread.join();
        if (failure[0] != null) {
            throw new AssertionError(failure[0].getMessage(), failure[0]);
        }
    }

    private void readAll(Reader reader) {
        List.copyOf(valid).forEach(sample -> read(reader, sample));
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        long count = 0;
        for (; SECONDS > 0 ? System.nanoTime() - end < 0 : count < INPUTS; count++) {
            read(reader, mutated());
        }
        if (SECONDS > 0) {
            System.out.printf(
                    "fuzzed %s with %d inputs, %d results and places, seed %d%n", name, count, seen.size(), SEED);
        }
    }

    private void read(Reader reader, byte[] input) {
        long bytes = allocated();
        long nanos = System.nanoTime();
        List<byte[]> pool = valid;
        int result;
        try {
            result = reader.read(input).hashCode();
        } catch (Exception | Error e) {
            if (declared.stream().noneMatch(each -> each.isInstance(e))) {
                throw failed(input, "threw " + e, e);
            }
            pool = refused;
            result = place(e);
        }
        if (allocated() - bytes > mayAllocate(input) || System.nanoTime() - nanos > MAX_CPU_NANOS) {
            checkCosts(reader, input);
        }
        if (seen.add(result) && pool.size() < MAX_POOL) {
            pool.add(input);
        }
    }

    private static long allocated() {
        return THREADS.getThreadAllocatedBytes(Thread.currentThread().threadId());
    }

    private long mayAllocate(byte[] input) {
        return fixedBytes + bytesEach * input.length;
    }

    /** Checks the least costs of three more runs: in the first one classes may have been loaded, or other programs have had the processor. */
    private void checkCosts(Reader reader, byte[] input) {
        long leastBytes = Long.MAX_VALUE;
        long leastNanos = Long.MAX_VALUE;
        for (int i = 0; i < 3; i++) {
            long bytes = allocated();
            long nanos = THREADS.getCurrentThreadCpuTime();
            try {
                reader.read(input);
            } catch (Exception refused) {
                // Refusals cost something as well.
            }
            leastNanos = Math.min(leastNanos, THREADS.getCurrentThreadCpuTime() - nanos);
            leastBytes = Math.min(leastBytes, allocated() - bytes);
        }
        if (leastBytes > mayAllocate(input)) {
            throw failed(input, "allocated " + leastBytes + " bytes", null);
        }
        if (leastNanos > MAX_CPU_NANOS) {
            throw failed(input, "took " + TimeUnit.NANOSECONDS.toMillis(leastNanos) + " ms", null);
        }
    }

    private AssertionError failed(byte[] input, String what, Throwable cause) {
        return new AssertionError(
                "the reader of " + name + " " + what + " for " + input.length + " bytes (seed " + SEED + "): "
                        + HexFormat.of().formatHex(input),
                cause);
    }

    /** Returns where an input was refused; without a trace, the kind of the refusal. */
    private static int place(Throwable refusal) {
        StackTraceElement[] trace = refusal.getStackTrace();
        int place = refusal.getClass().hashCode();
        for (int i = 0; i < Math.min(TRACE_FRAMES, trace.length); i++) {
            place = 31 * place + trace[i].getLineNumber();
        }
        if (trace.length == 0) {
            for (char c : String.valueOf(refusal.getMessage()).toCharArray()) {
                place = Character.isDigit(c) ? place : 31 * place + c;
            }
        }
        return place;
    }

    private byte[] mutated() {
        byte[] input = any(refused.isEmpty() || random.nextInt(4) > 0 ? valid : refused);
        do {
            input = changed(input);
        } while (random.nextInt(3) == 0);
        return input.length > MAX_INPUT_BYTES ? Arrays.copyOf(input, MAX_INPUT_BYTES) : input;
    }

    private byte[] any(List<byte[]> pool) {
        return pool.get(random.nextInt(pool.size()));
    }

    private byte[] changed(byte[] input) {
        int from = random.nextInt(input.length + 1);
        int to = from + random.nextInt(Math.min(64, input.length - from) + 1);
        int kind = random.nextInt(words.isEmpty() ? 10 : 12);
        return switch (kind) {
            case 0, 1 -> flipped(input);
            case 2 -> replaced(input, from, Math.min(from + 1, input.length), bytes(1));
            case 3 -> replaced(input, from, to, new byte[0]);
            case 4 -> replaced(input, from, from, Arrays.copyOfRange(input, from, to));
            case 5 -> replaced(input, from, Math.min(from + 1, input.length), varint(number()));
            case 6 -> {
                byte[] fixed = ByteBuffer.allocate(Long.BYTES).putLong(number()).array();
                byte[] part = random.nextBoolean() ? fixed : Arrays.copyOfRange(fixed, Integer.BYTES, Long.BYTES);
                yield replaced(input, from, Math.min(from + part.length, input.length), part);
            }
            case 7 -> Arrays.copyOf(input, from);
            case 8 -> {
                byte[] other = any(valid);
                int at = random.nextInt(other.length + 1);
                yield replaced(input, from, input.length, Arrays.copyOfRange(other, at, other.length));
            }
            case 9 -> replaced(input, from, from, bytes(1 + random.nextInt(8)));
            default -> replaced(input, from, kind == 10 ? from : to, words.get(random.nextInt(words.size())));
        };
    }

    private long number() {
        return NUMBERS[random.nextInt(NUMBERS.length)] + random.nextInt(-1, 2);
    }

    private byte[] flipped(byte[] input) {
        byte[] copy = input.clone();
        if (copy.length > 0) {
            copy[random.nextInt(copy.length)] ^= (byte) (1 << random.nextInt(8));
        }
        return copy;
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) random.nextInt();
        }
        return bytes;
    }

    private static byte[] replaced(byte[] input, int from, int to, byte[] with) {
        byte[] result = new byte[input.length - (to - from) + with.length];
        System.arraycopy(input, 0, result, 0, from);
        System.arraycopy(with, 0, result, from, with.length);
        System.arraycopy(input, to, result, from + with.length, input.length - to);
        return result;
    }

    private static byte[] varint(long value) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.write((int) (rest & 0x7F | 0x80));
            rest >>>= 7;
        }
        out.write((int) rest);
        return out.toByteArray();
    }
}
