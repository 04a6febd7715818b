package io.sinkron.transport.netty;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * An incoming connection: first its handshake, within the time allowed for it, then messages to be delivered. Nothing but refusals and
 * signs of life goes back by it. One a connection; all on its event loop.
 */
final class InboundHandler extends SimpleChannelInboundHandler<Frame> {
    /** The idle timeouts after which a silent peer counts as gone. A live peer pings all the time. */
    private static final int IDLE_TIMEOUTS = 2;

    /** How often a peer is checked again that connected before this node knew its cluster. */
    private static final int EARLY_MILLIS = 25;

    private final Wiring wiring;
    private final Admission admission;
    private final FrameDecoder decoder;
    private final BiConsumer<Hello, InetSocketAddress> admitted;
    private final Runnable early;
    private final long acceptedAtNanos = System.nanoTime();
    private long earlyUntilNanos;
    private InetAddress address;
    private boolean entered;
    private boolean over;
    private boolean hasIntroducedItself;
    private Hello peer;
    private int version;
    private ScheduledFuture<?> timer;
    private Admission.Guest guest;
    private long heardAtNanos;
    private long answeredAtNanos = acceptedAtNanos;

    /**
     * @param admitted called for each admitted peer, with the address that its connection comes from
     * @param early called when a peer connects before this node knows its own cluster
     */
    InboundHandler(
            Wiring wiring,
            Admission admission,
            FrameDecoder decoder,
            BiConsumer<Hello, InetSocketAddress> admitted,
            Runnable early) {
        this.admitted = admitted;
        this.early = early;
        this.wiring = wiring;
        this.admission = admission;
        this.decoder = decoder;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        address = ctx.channel().remoteAddress() instanceof InetSocketAddress from ? from.getAddress() : null;
        entered = admission.halfOpen().enter(address);
        if (!entered) {
            over = true;
            wiring.sockets().crowdedOut();
            ctx.close();
            return;
        }
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - acceptedAtNanos);
        timer = ctx.executor()
                .schedule(
                        () -> bad(
                                ctx,
                                "no handshake within the time allowed;"
                                        + " the other end is overloaded, or not a Sinkron node"),
                        wiring.options().handshakeTimeoutMillis() - waitedMillis,
                        TimeUnit.MILLISECONDS);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        over = true;
        if (timer != null) {
            timer.cancel(false);
        }
        leave();
        if (peer != null) {
            wiring.counters().of(peer.lane()).connectedIn.decrementAndGet();
            if (!admission.isConnected(guest)) {
                wiring.context().receiver().closed(peer.from(), peer.incarnation());
            }
            peer = null;
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, Frame frame) {
        if (over) {
            return;
        }
        if (peer == null) {
            introduced(ctx, frame);
            return;
        }
        heardAtNanos = System.nanoTime();
        guest.heard(heardAtNanos);
        if (frame.kind() == Frame.MESSAGE) {
            deliver(ctx, frame);
        } else if (frame.kind() == Frame.PING) {
            pong(ctx);
        } else if (frame.kind() == Frame.HELLO) {
            joined(ctx, frame);
        } else {
            bad(ctx, "protocol error: received a frame of kind " + frame.kind() + " from an admitted peer");
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (peer != null && !over && decoder.heldBytes() > 0) {
            stillArriving(ctx);
        }
        ctx.flush();
        wiring.context().receiver().receivedAll();
    }

    /** Bytes that flow count as life at both ends, while the peer's pings wait behind a long frame. */
    private void stillArriving(ChannelHandlerContext ctx) {
        long now = System.nanoTime();
        heardAtNanos = now;
        guest.heard(now);
        long pause = TimeUnit.MILLISECONDS.toNanos(wiring.options().keepAliveMillis());
        if (now - answeredAtNanos >= pause && ctx.channel().isWritable()) {
            answeredAtNanos = now;
            ctx.write(Frame.control(ctx.alloc(), Frame.PONG, new byte[1]));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof IOException) {
            ctx.close();
            return;
        }
        bad(ctx, QuietLog.describe(cause));
    }

    private void introduced(ChannelHandlerContext ctx, Frame frame) {
        Hello hello;
        try {
            if (hasIntroducedItself || frame.kind() != Frame.HELLO) {
                bad(ctx, "protocol error: received a frame of kind " + frame.kind() + " before the handshake");
                return;
            }
            hello = Hello.decode(frame, wiring.context().codec().versions());
        } catch (BadFrameException e) {
            refuse(ctx, e.getMessage());
            return;
        }
        SslHandler ssl = ctx.pipeline().get(SslHandler.class);
        if (ssl != null
                && !Credentials.ofPeer(ssl)
                        .isMember(wiring.context().cluster(), hello.from().value())) {
            refuse(
                    ctx,
                    "the certificate does not name node " + hello.from()
                            + Credentials.ofPeer(ssl).explanation());
            return;
        }
        hasIntroducedItself = true;
        admit(ctx, hello);
    }

    /** Answers the handshake, a little later if this node has yet to find out which cluster it belongs to. */
    private void admit(ChannelHandlerContext ctx, Hello hello) {
        if (over) {
            return;
        }
        Admission.Verdict verdict = admission.admit(hello, ctx.channel(), System.nanoTime());
        wiring.identity().takeNews().ifPresent(wiring.log()::info);
        if (verdict.isEarly()) {
            long now = System.nanoTime();
            if (earlyUntilNanos == 0) {
                earlyUntilNanos =
                        now + TimeUnit.MILLISECONDS.toNanos(wiring.options().handshakeTimeoutMillis() / 2);
                early.run();
            }
            if (earlyUntilNanos - now > 0) {
                ctx.executor().schedule(() -> admit(ctx, hello), EARLY_MILLIS, TimeUnit.MILLISECONDS);
                return;
            }
        }
        if (verdict.latest() > 0) {
            byte[] latest =
                    ByteBuffer.allocate(Long.BYTES).putLong(verdict.latest()).array();
            ctx.write(Frame.control(ctx.alloc(), Frame.OUTNUMBERED, latest));
        }
        if (verdict.refusal().isPresent()) {
            refuse(ctx, verdict.refusal().get());
            return;
        }
        guest = verdict.guest();
        peer = hello;
        leave();
        wiring.counters().of(hello.lane()).connectedIn.incrementAndGet();
        decoder.admitted();
        heardAtNanos = System.nanoTime();
        timer.cancel(false);
        long idle = (long) IDLE_TIMEOUTS * wiring.options().idleTimeoutMillis();
        timer = ctx.executor().scheduleAtFixedRate(() -> closeIfIdle(ctx, idle), idle, idle, TimeUnit.MILLISECONDS);
        version = hello.agreed(wiring.context().codec().versions());
        byte[] answer =
                Hello.of(wiring, hello.from(), Hello.NOWHERE, hello.lane()).encode();
        ctx.writeAndFlush(Frame.control(ctx.alloc(), Frame.WELCOME, answer));
        if (ctx.channel().remoteAddress() instanceof InetSocketAddress from) {
            admitted.accept(hello, from);
        }
    }

    /** The peer had a new disk when it was admitted, and has learned its cluster since. */
    private void joined(ChannelHandlerContext ctx, Frame frame) {
        Hello hello;
        try {
            hello = Hello.decode(frame, wiring.context().codec().versions());
        } catch (BadFrameException e) {
            refuse(ctx, e.getMessage());
            return;
        }
        if (peer.clusterId() != 0 || hello.clusterId() == 0 || !hello.equals(peer.in(hello.clusterId()))) {
            bad(ctx, "the other node changed its name or cluster on an open connection, which is a protocol error");
        } else if (wiring.identity().judge(hello.from(), hello.clusterId()) == ClusterIdentity.Answer.FOREIGN) {
            refuse(ctx, wiring.identity().refusal(hello.from(), hello.clusterId()));
        } else {
            peer = hello;
            admission.joined(hello);
        }
    }

    private void deliver(ChannelHandlerContext ctx, Frame frame) {
        Message message;
        try {
            message = wiring.context().codec().decode(frame.message(), version);
        } catch (BadFrameException e) {
            bad(ctx, e.getMessage());
            return;
        } catch (MalformedMessageException e) {
            bad(ctx, "a malformed message of " + peer.from() + ": " + e.getMessage());
            return;
        }
        wiring.counters().of(peer.lane()).received.increment();
        try {
            wiring.context().receiver().receivedMore(peer.from(), peer.incarnation(), message);
        } catch (RuntimeException e) {
            wiring.log()
                    .error(
                            "internal error while handling a message from node " + peer.from() + "; please report it",
                            e);
        }
    }

    /** Answers only while the answers are read: else a peer could fill the memory with them. */
    private void pong(ChannelHandlerContext ctx) {
        if (ctx.channel().isWritable()) {
            answeredAtNanos = heardAtNanos;
            ctx.write(Frame.control(ctx.alloc(), Frame.PONG, new byte[0]));
        } else {
            bad(ctx, "the other end sends heartbeats, but does not read the replies; check its load");
        }
    }

    private void closeIfIdle(ChannelHandlerContext ctx, long idleMillis) {
        if (System.nanoTime() - heardAtNanos >= TimeUnit.MILLISECONDS.toNanos(idleMillis)) {
            ctx.close();
        }
    }

    private void refuse(ChannelHandlerContext ctx, String reason) {
        over = true;
        wiring.sockets().refuse(ctx, reason);
    }

    private void bad(ChannelHandlerContext ctx, String what) {
        if (!over) {
            over = true;
            wiring.sockets().badInput(ctx.channel().remoteAddress(), what);
        }
        ctx.close();
    }

    private void leave() {
        if (entered) {
            entered = false;
            admission.halfOpen().leave(address);
        }
    }
}
