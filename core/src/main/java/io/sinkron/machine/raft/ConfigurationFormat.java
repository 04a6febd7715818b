package io.sinkron.machine.raft;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.ElectionTimeouts;
import io.sinkron.cluster.Server;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Encodes a {@link Configuration} for log entries and snapshots: a version byte; 8 bytes cluster id; voters, outgoing,
 * learners and target, each as a count byte and servers (length byte, ASCII name, 8 bytes identity); a count byte and
 * addresses (length byte and name, 2 bytes length and UTF-8); 2 bytes length and the settings; 4 bytes each of the
 * promised, the counted and the longest election timeout in milliseconds.
 */
public final class ConfigurationFormat {
    private static final byte FORMAT = 4;
    private static final int MAX_ADDRESS_BYTES = 1024;
    private static final int MAX_SETTINGS_BYTES = 16_384;

    private ConfigurationFormat() {}

    /** Returns the bytes of a configuration. */
    public static Bytes encode(Configuration configuration) {
        int size = 2 + Long.BYTES + 2 + configuration.settings().size() + 3 * Integer.BYTES;
        List<List<Server>> lists = List.of(
                configuration.voters(), configuration.outgoing(), configuration.learners(), configuration.target());
        for (List<Server> servers : lists) {
            size += 1;
            for (Server server : servers) {
                size += 1 + server.id().value().length() + Long.BYTES;
            }
        }
        List<byte[]> addresses = new ArrayList<>();
        for (var entry : configuration.addresses().entrySet()) {
            byte[] address = entry.getValue().getBytes(StandardCharsets.UTF_8);
            addresses.add(address);
            size += 1 + entry.getKey().value().length() + 2 + address.length;
        }
        ByteBuffer out = ByteBuffer.allocate(size);
        out.put(FORMAT).putLong(configuration.cluster());
        for (List<Server> servers : lists) {
            out.put((byte) servers.size());
            for (Server server : servers) {
                putName(out, server.id());
                out.putLong(server.identity());
            }
        }
        out.put((byte) addresses.size());
        int at = 0;
        for (NodeId id : configuration.addresses().keySet()) {
            putName(out, id);
            byte[] address = addresses.get(at++);
            out.putShort((short) address.length).put(address);
        }
        out.putShort((short) configuration.settings().size())
                .put(configuration.settings().array());
        ElectionTimeouts timeouts = configuration.timeouts();
        out.putInt((int) timeouts.promisedMillis())
                .putInt((int) timeouts.countedMillis())
                .putInt((int) timeouts.maxMillis());
        return Bytes.wrap(out.array());
    }

    private static void putName(ByteBuffer out, NodeId id) {
        byte[] name = id.value().getBytes(StandardCharsets.US_ASCII);
        out.put((byte) name.length).put(name);
    }

    /**
     * Reads the result of {@link #encode}.
     *
     * @throws IllegalArgumentException if the bytes are invalid
     */
    public static Configuration decode(Bytes bytes) {
        if (bytes.isEmpty() || bytes.at(0) != FORMAT) {
            throw new IllegalArgumentException("membership in an unknown format: " + bytes);
        }
        ByteBuffer in = ByteBuffer.wrap(bytes.array());
        in.get();
        try {
            long cluster = in.getLong();
            List<Server> voters = servers(in);
            List<Server> outgoing = servers(in);
            List<Server> learners = servers(in);
            List<Server> target = servers(in);
            TreeMap<NodeId, String> addresses = new TreeMap<>();
            for (int count = count(in); count > 0; count--) {
                NodeId id = NodeId.of(text(in, in.get(), 64));
                addresses.put(id, text(in, in.getShort(), MAX_ADDRESS_BYTES));
            }
            byte[] settings = bytes(in, in.getShort(), MAX_SETTINGS_BYTES);
            ElectionTimeouts timeouts = new ElectionTimeouts(in.getInt(), in.getInt(), in.getInt());
            if (in.hasRemaining()) {
                throw new IllegalArgumentException("membership has " + in.remaining() + " bytes too many");
            }
            return new Configuration(
                    voters, outgoing, learners, target, addresses, cluster, Bytes.wrap(settings), timeouts);
        } catch (java.nio.BufferUnderflowException e) {
            throw new IllegalArgumentException("membership is incomplete: " + bytes, e);
        }
    }

    private static List<Server> servers(ByteBuffer in) {
        List<Server> servers = new ArrayList<>();
        for (int count = count(in); count > 0; count--) {
            servers.add(new Server(NodeId.of(text(in, in.get(), 64)), in.getLong()));
        }
        return servers;
    }

    /** A negative count must not be read as zero, because each membership must have exactly one encoding. */
    private static int count(ByteBuffer in) {
        int count = in.get();
        if (count < 0) {
            throw new IllegalArgumentException("membership has a negative count: " + count);
        }
        return count;
    }

    private static String text(ByteBuffer in, int length, int max) {
        ByteBuffer text = ByteBuffer.wrap(bytes(in, length, max));
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(text).toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("membership has a text that is not UTF-8", e);
        }
    }

    private static byte[] bytes(ByteBuffer in, int length, int max) {
        if (length < 0 || length > max) {
            throw new IllegalArgumentException(
                    "membership has a text of " + length + " bytes, but the limit is " + max);
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
