package io.sinkron.common;

import org.jspecify.annotations.NullMarked;

/** The release of this library. */
@NullMarked
public final class Release {
    /** Its name, as the build has it. */
    public static final String NAME = "1.0.0";

    /**
     * The entry of a member's metadata that names its release. Older releases pass metadata on as it is, so this works
     * in a mixed cluster, where it matters.
     */
    public static final String METADATA_KEY = "sinkron.release";

    private Release() {}
}
