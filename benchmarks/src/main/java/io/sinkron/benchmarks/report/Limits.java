package io.sinkron.benchmarks.report;

import io.sinkron.wal.FileRetry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * The raw limits of the machine, measured in the same minutes: nothing that syncs or asks another process can be faster.
 *
 * @param forceMicros median time to write 4 KiB to a file and sync it
 * @param roundTripMicros median time of a byte to another thread and back, over loopback TCP
 */
record Limits(double forceMicros, double roundTripMicros) {
    private static final int ROUNDS = 400;
    private static final double NANOS_PER_MICRO = 1_000;

    private interface Step {
        void run() throws IOException;
    }

    static Limits measure() throws IOException {
        return new Limits(force(), roundTrip());
    }

    private static double median(Step step) throws IOException {
        long[] nanos = new long[ROUNDS];
        for (int i = 0; i < ROUNDS; i++) {
            long begin = System.nanoTime();
            step.run();
            nanos[i] = System.nanoTime() - begin;
        }
        Arrays.sort(nanos);
        return nanos[ROUNDS / 2] / NANOS_PER_MICRO;
    }

    private static double force() throws IOException {
        Path file = Files.createTempFile("sinkron-force", "");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer block = ByteBuffer.allocateDirect(4_096);
            channel.write(ByteBuffer.allocate(ROUNDS * 4_096), 0);
            channel.force(true);
            long[] at = {0};
            return median(() -> {
                block.clear();
                channel.write(block, at[0]++ * 4_096);
                channel.force(false);
            });
        } finally {
            FileRetry.upTo(FileRetry.PATIENCE).delete(file);
        }
    }

    private static double roundTrip() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
                Socket other = server.accept()) {
            client.setTcpNoDelay(true);
            other.setTcpNoDelay(true);
            Thread echo = new Thread(() -> {
                try {
                    int read;
                    while ((read = other.getInputStream().read()) >= 0) {
                        other.getOutputStream().write(read);
                    }
                } catch (IOException closed) {
                    return;
                }
            });
            echo.setDaemon(true);
            echo.start();
            return median(() -> {
                client.getOutputStream().write(1);
                client.getInputStream().read();
            });
        }
    }
}
