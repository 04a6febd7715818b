package io.sinkron.common;

import org.jspecify.annotations.NullMarked;

/** The release of this library. */
@NullMarked
public final class Release {
    /** The version number, which must match the one in the build. */
    public static final String NAME = "3.0.0";

    /**
     * The key under which a member's metadata holds its release. Metadata is used because older releases pass it on
     * unchanged, so the release is also visible in a cluster that is being upgraded.
     */
    public static final String METADATA_KEY = "sinkron.release";

    private Release() {}
}
