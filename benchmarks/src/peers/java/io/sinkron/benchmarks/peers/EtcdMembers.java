package io.sinkron.benchmarks.peers;

import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.sinkron.benchmarks.LoopbackCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Three processes of the {@code etcd} on the path, with default options, and a gRPC channel to each. Thread-safe. */
@NullMarked
final class EtcdMembers implements AutoCloseable {
    private static final int COUNT = 3;

    /** A call waits until its member listens. Its answer is handled on gRPC's own thread, which costs the least. */
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withWaitForReady();

    private final List<Process> processes = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Path directory = Files.createTempDirectory("etcd");

    /** @param proxy returns the port through which members and clients reach a real one */
    EtcdMembers(IntUnaryOperator proxy) throws IOException {
        List<Integer> ports = LoopbackCluster.freePorts(2 * COUNT);
        String cluster = IntStream.range(0, COUNT)
                .mapToObj(i -> "e" + i + "=" + url(proxy.applyAsInt(ports.get(COUNT + i))))
                .collect(Collectors.joining(","));
        for (int i = 0; i < COUNT; i++) {
            String clients = url(ports.get(i));
            String peers = url(ports.get(COUNT + i));
            String advertised = url(proxy.applyAsInt(ports.get(COUNT + i)));
            int port = proxy.applyAsInt(ports.get(i));
            List<String> command = new ArrayList<>(List.of("etcd", "--name", "e" + i, "--initial-cluster", cluster));
            command.addAll(List.of("--data-dir", directory.resolve("e" + i).toString()));
            command.addAll(List.of("--listen-client-urls", clients, "--advertise-client-urls", clients));
            command.addAll(List.of("--listen-peer-urls", peers, "--initial-advertise-peer-urls", advertised));
            processes.add(new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(Redirect.DISCARD)
                    .start());
            channels.add(Grpc.newChannelBuilderForAddress("127.0.0.1", port, InsecureChannelCredentials.create())
                    .proxyDetector(address -> null)
                    .directExecutor()
                    .disableRetry()
                    .build());
        }
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** Returns a method of etcd's API whose messages are given and returned in their encoded form. */
    static MethodDescriptor<byte[], byte[]> method(String name) {
        return MethodDescriptor.newBuilder(new Encoded(), new Encoded())
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
    }

    /** Calls the member of a caller. */
    CompletableFuture<byte[]> call(long caller, MethodDescriptor<byte[], byte[]> method, byte[] request) {
        return call(caller, method, request, OPTIONS);
    }

    /** Calls the member of a caller, with a deadline that the member learns too. */
    CompletableFuture<byte[]> call(long caller, MethodDescriptor<byte[], byte[]> method, byte[] request, Duration time) {
        return call(caller, method, request, OPTIONS.withDeadlineAfter(time.toNanos(), TimeUnit.NANOSECONDS));
    }

    private CompletableFuture<byte[]> call(
            long caller, MethodDescriptor<byte[], byte[]> method, byte[] request, CallOptions options) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        ManagedChannel channel = channels.get((int) (caller % COUNT));
        ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, new StreamObserver<byte[]>() {
            @Override
            public void onNext(byte[] message) {
                answer.complete(message);
            }

            @Override
            public void onError(Throwable failure) {
                answer.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        });
        return answer;
    }

    @Override
    public void close() throws IOException {
        channels.forEach(ManagedChannel::shutdownNow);
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        LoopbackCluster.deleteTree(directory);
    }

    private static final class Encoded implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
