package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.sinkron.formats.Fuzzer;
import io.sinkron.spi.VersionRange;
import io.sinkron.spi.contract.Note;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Streams that are nearly frames and handshakes that are nearly right are refused, or they are the only encoding of their value. */
class FrameFuzzTest {
    private static final int LIMIT = 64 << 10;
    private static final VersionRange NOTES = new VersionRange(1, 1);

    @Test
    void frames() throws Exception {
        byte[] hello = RawPeer.frame(Frame.HELLO, RawPeer.hello("cluster", "n1", 7, "n2"));
        List<byte[]> samples = List.of(hello, RawPeer.message(Note.of(5, 100)), RawPeer.frame(Frame.PING, new byte[0]));
        new Fuzzer("frames", samples).refusing(BadFrameException.class).run(input -> {
            FrameDecoder decoder = new FrameDecoder(LIMIT);
            decoder.admitted();
            EmbeddedChannel channel = new EmbeddedChannel(decoder);
            ByteArrayOutputStream read = new ByteArrayOutputStream();
            try {
                channel.writeInbound(Unpooled.copiedBuffer(input));
                for (Frame frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
                    byte[] body = new byte[frame.body().remaining()];
                    frame.body().get(body);
                    read.writeBytes(RawPeer.frame(frame.kind(), body));
                }
                channel.finishAndReleaseAll();
            } catch (DecoderException e) {
                throw (Exception) e.getCause();
            }
            assertArrayEquals(Arrays.copyOf(input, read.size()), read.toByteArray());
            return read.size();
        });
    }

    @Test
    void handshakes() throws Exception {
        List<byte[]> samples =
                List.of(RawPeer.hello("cluster", "n1", 7, "n2"), RawPeer.hello("", "other", 1L << 60, "n2"));
        new Fuzzer("handshakes", samples).refusing(BadFrameException.class).run(input -> {
            Hello hello = Hello.decode(frame(input), NOTES);
            assertEquals(hello, Hello.decode(frame(hello.encode()), NOTES));
            return hello.lane();
        });
    }

    private static Frame frame(byte[] body) {
        byte[] content = new byte[body.length + 1];
        System.arraycopy(body, 0, content, 1, body.length);
        return new Frame(content);
    }
}
