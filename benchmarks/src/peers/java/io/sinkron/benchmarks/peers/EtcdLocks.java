package io.sinkron.benchmarks.peers;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import io.grpc.MethodDescriptor;
import io.sinkron.benchmarks.report.Contender;
import io.sinkron.benchmarks.report.OverloadTarget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * Lock pairs at three etcd members, under one lease. Callers stay at their member. The numbers of the fields are those
 * of etcd's {@code rpc.proto} and {@code v3lock.proto}.
 */
@NullMarked
public abstract class EtcdLocks implements Contender {
    private static final MethodDescriptor<byte[], byte[]> GRANT = EtcdMembers.method("etcdserverpb.Lease/LeaseGrant");
    private static final MethodDescriptor<byte[], byte[]> TXN = EtcdMembers.method("etcdserverpb.KV/Txn");
    private static final MethodDescriptor<byte[], byte[]> DELETE = EtcdMembers.method("etcdserverpb.KV/DeleteRange");
    private static final MethodDescriptor<byte[], byte[]> LOCK = EtcdMembers.method("v3lockpb.Lock/Lock");
    private static final MethodDescriptor<byte[], byte[]> UNLOCK = EtcdMembers.method("v3lockpb.Lock/Unlock");
    private static final long LEASE = 1;
    private static final long LEASE_SECONDS = 3_600;

    final EtcdMembers members;

    EtcdLocks() throws IOException {
        this(port -> port);
    }

    EtcdLocks(IntUnaryOperator proxy) throws IOException {
        members = new EtcdMembers(proxy);
        members.call(0, GRANT, new Message().with(1, LEASE_SECONDS).with(2, LEASE).encoded()).join();
    }

    /** etcd's lock service, in which callers wait in order, as Sinkron's do. */
    public static final class Service extends EtcdLocks {
        /** Starts the members. */
        public Service() throws IOException {}

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            byte[] lock = new Message().with(1, name(number)).with(2, LEASE).encoded();
            return members.call(caller, LOCK, lock).thenCompose(locked -> {
                ByteString key = field(locked, 2).getLengthDelimitedList().get(0);
                return members.call(caller, UNLOCK, new Message().with(1, key).encoded());
            });
        }
    }

    /** The lock service in the part {@code overload}. */
    public static final class Overloaded extends EtcdLocks implements OverloadTarget {
        /** Starts the members behind proxies. */
        public Overloaded(IntUnaryOperator proxy) throws IOException {
            super(proxy);
        }

        @Override
        public CompletionStage<?> lock(int client, long number) {
            return operate(client, number);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            Message lock = new Message().with(1, ByteString.copyFromUtf8("lock-" + number)).with(2, LEASE);
            return members.call(caller, LOCK, lock.encoded(), TIMEOUT).thenAccept(locked -> {
                ByteString key = field(locked, 2).getLengthDelimitedList().get(0);
                var _ = members.call(caller, UNLOCK, new Message().with(1, key).encoded());
            });
        }
    }

    /** The cheapest lock that etcd allows: create a key if it is absent, and delete it. No caller can wait for it. */
    public static final class Keys extends EtcdLocks {
        private static final int CREATE_REVISION = 1;

        /** Starts the members. */
        public Keys() throws IOException {}

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            ByteString key = name(number);
            Message isAbsent = new Message().with(2, CREATE_REVISION).with(3, key).with(5, 0);
            Message put = new Message().with(2, new Message().with(1, key).with(3, LEASE));
            byte[] create = new Message().with(1, isAbsent).with(2, put).encoded();
            return members.call(caller, TXN, create)
                    .thenCompose(answer -> field(answer, 2).getVarintList().contains(1L)
                            ? members.call(caller, DELETE, new Message().with(1, key).encoded())
                            : operate(caller, number).thenApply(pair -> answer));
        }
    }

    @Override
    public CompletionStage<?> operate(long number) {
        return operate(number, number);
    }

    @Override
    public abstract CompletionStage<?> operate(long caller, long number);

    private static ByteString name(long number) {
        return ByteString.copyFromUtf8("lock-" + number % KEYS);
    }

    private static Field field(byte[] message, int number) {
        try {
            return UnknownFieldSet.parseFrom(message).getField(number);
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        members.close();
    }

    /** Builds a message of Protocol Buffers by the numbers of its fields. */
    private static final class Message {
        private final UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder();

        Message with(int number, long value) {
            fields.addField(number, Field.newBuilder().addVarint(value).build());
            return this;
        }

        Message with(int number, ByteString value) {
            fields.addField(number, Field.newBuilder().addLengthDelimited(value).build());
            return this;
        }

        Message with(int number, Message value) {
            return with(number, value.fields.build().toByteString());
        }

        byte[] encoded() {
            return fields.build().toByteArray();
        }
    }
}
