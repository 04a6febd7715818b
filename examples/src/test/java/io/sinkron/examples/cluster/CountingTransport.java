package io.sinkron.examples.cluster;

import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.spi.ForwardingTransport;
import io.sinkron.spi.Transport;
import java.io.IOException;
import java.util.concurrent.atomic.LongAdder;

/** Another transport, and a count of the pieces of snapshots that come in by it. */
final class CountingTransport extends ForwardingTransport {
    private final LongAdder snapshotPieces;

    CountingTransport(Transport inner, LongAdder snapshotPieces) {
        super(inner);
        this.snapshotPieces = snapshotPieces;
    }

    @Override
    public void start(Context context) throws IOException {
        Receiver receiver = (from, incarnation, message) -> {
            if (message instanceof RaftMessage.InstallSnapshot) {
                snapshotPieces.increment();
            }
            context.receiver().received(from, incarnation, message);
        };
        super.start(new Context(context.cluster(), context.self(), context.incarnation(), context.codec(), receiver));
    }
}
