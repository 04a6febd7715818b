package io.sinkron.node.state;

import io.sinkron.Bytes;
import io.sinkron.cluster.Setting;
import io.sinkron.cluster.Settings;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.InvariantViolation;
import io.sinkron.lock.LockLimits;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.wire.ClusterWire;
import io.sinkron.wire.WireReader;
import io.sinkron.wire.WireWriter;
import org.jspecify.annotations.NullMarked;

/**
 * Derives the lock table's limits from the cluster's settings. Also encodes and decodes a new cluster's initial
 * settings, which are stored with its Raft membership.
 */
@NullMarked
public final class SharedSettings {
    private SharedSettings() {}

    /** Returns the lock table's limits in these settings. */
    public static LockLimits locks(Settings settings) {
        return LockLimits.of(
                (int) settings.get(Setting.MAX_SESSIONS),
                (int) settings.get(Setting.MAX_LOCKS),
                (int) settings.get(Setting.MAX_HOLDS),
                (int) settings.get(Setting.MAX_WAITERS_PER_LOCK),
                (int) settings.get(Setting.MAX_WAITS));
    }

    /** The settings and the feature level with which a cluster begins. */
    public record Founding(Settings settings, int level) {}

    /**
     * Encodes the initial settings. The feature level is appended only if it is above 1, because the format of level 1
     * has no such field.
     */
    public static Bytes encode(Settings settings, int level) {
        WireWriter out = new WireWriter(256);
        ClusterWire.writeSettings(out, settings);
        if (level > FeatureLevel.V1) {
            out.varint(level);
        }
        return out.toBytes();
    }

    /**
     * Decodes the result of {@link #encode}. Empty bytes mean the default settings at feature level 1.
     *
     * @throws InvariantViolation if this release can't read the settings
     */
    public static Founding decode(Bytes bytes) {
        if (bytes.isEmpty()) {
            return new Founding(Settings.DEFAULT, FeatureLevel.V1);
        }
        try {
            WireReader in = new WireReader(bytes);
            Settings settings = ClusterWire.readSettings(in);
            long level = in.remaining() == 0
                    ? FeatureLevel.V1
                    : in.varint("feature level", FeatureLevel.V2, Integer.MAX_VALUE);
            in.end();
            return new Founding(settings, (int) level);
        } catch (MalformedMessageException e) {
            throw new InvariantViolation(
                    "the cluster has settings that this release doesn't know; start a newer release on this node: "
                            + e.getMessage());
        }
    }
}
