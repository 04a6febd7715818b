package io.sinkron.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandId;
import io.sinkron.formats.Fuzzer;
import io.sinkron.formats.Golden;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.raft.ConfigurationFormat;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.Message;
import io.sinkron.wire.ImageWire.AnswerWire;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Bytes that are nearly a message, command, answer or membership are refused, or they are the only encoding of their value. */
class WireFuzzTest {
    @Test
    void messages() throws Exception {
        MessageWire wire = new MessageWire();
        int version = MessageWire.VERSIONS.max();
        new Fuzzer("messages", new Golden("messages").samples())
                .refusing(MalformedMessageException.class)
                .run(input -> {
                    Message message = wire.decode(ByteBuffer.wrap(input), version);
                    assertArrayEquals(input, wire.encode(message, version));
                    return message.getClass();
                });
    }

    @Test
    void commands() throws Exception {
        new Fuzzer("commands", new Golden("commands").samples())
                .refusing(MalformedMessageException.class)
                .run(input -> {
                    Command command = CommandWire.decode(Bytes.wrap(input));
                    assertArrayEquals(input, CommandWire.encode(command).array());
                    return command.body().getClass();
                });
    }

    @Test
    void answers() throws Exception {
        new Fuzzer("answers", new Golden("answers").samples())
                .refusing(MalformedMessageException.class)
                .run(input -> {
                    WireReader in = new WireReader(Bytes.wrap(input));
                    Answer answer = AnswerWire.read(in);
                    in.end();
                    WireWriter out = new WireWriter();
                    AnswerWire.write(out, answer);
                    assertArrayEquals(input, out.toByteArray());
                    return answer.getClass();
                });
    }

    @Test
    void memberships() throws Exception {
        new Fuzzer("memberships", new Golden("memberships").samples())
                .refusing(IllegalArgumentException.class)
                .run(input -> {
                    Configuration members = ConfigurationFormat.decode(Bytes.wrap(input));
                    assertEquals(Bytes.wrap(input), ConfigurationFormat.encode(members));
                    return members.voters().size();
                });
    }

    @Test
    void aFenceHasNoKey() {
        CommandId id = new CommandId(NodeId.of("n1"), 1, 2);
        byte[] right = CommandWire.encode(new Command(id, 1, new MemoryCommand(List.of(new MemoryOp.Fence(5)))))
                .array();
        byte[] wrong = Arrays.copyOf(right, right.length + 1);
        wrong[right.length - 2] = 1; // the length of the key; the key follows, then the epoch
        assertThrows(MalformedMessageException.class, () -> CommandWire.decode(Bytes.wrap(wrong)));
    }

    @Test
    void anAddressOfAMemberIsUtf8() throws Exception {
        byte[] members = new Golden("memberships").samples().get(0);
        String text = new String(members, StandardCharsets.ISO_8859_1);
        members[text.indexOf("host")] = (byte) 0xF3;
        assertThrows(IllegalArgumentException.class, () -> ConfigurationFormat.decode(Bytes.wrap(members)));
    }

    /** Found by {@link #answers}: an expired session has another type in the replies of a queue's owner. */
    @Test
    void aRememberedAnswerHasOneEncoding() {
        assertThrows(
                MalformedMessageException.class, () -> AnswerWire.read(new WireReader(Bytes.wrap(new byte[] {7, 0}))));
    }
}
