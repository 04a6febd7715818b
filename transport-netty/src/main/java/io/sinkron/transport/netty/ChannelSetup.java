package io.sinkron.transport.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.sinkron.transport.netty.QuietLog.Subject;
import org.jspecify.annotations.NullMarked;

/**
 * A channel initializer that logs advice if it fails because of incompatible Netty versions. It must do that itself,
 * because the channel's other handlers never see a failure of the initializer.
 */
@NullMarked
abstract class ChannelSetup extends ChannelInitializer<Channel> {
    private final QuietLog log;

    ChannelSetup(QuietLog log) {
        this.log = log;
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) throws Exception {
        NettyVersions.explain(cause).ifPresent(why -> log.warn(Subject.CONNECT, "cannot set up a connection: " + why));
        super.exceptionCaught(ctx, cause);
    }
}
