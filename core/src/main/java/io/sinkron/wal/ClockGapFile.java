package io.sinkron.wal;

import io.sinkron.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * The file that says by how many milliseconds this machine's wall clock was ahead of the cluster's time, as a decimal
 * number; negative if it was behind, which release 0.3.0 reads as 0. It is no part of the log: releases that don't know it ignore it, and operators may delete it.
 */
@NullMarked
final class ClockGapFile {
    private static final String NAME = "clock-gap";
    private static final int MAX_BYTES = 32;

    private ClockGapFile() {}

    /** Returns 0 if there is no file, or no number in it. */
    static long read(Disk disk) throws IOException {
        if (!disk.list().contains(NAME)) {
            return 0;
        }
        try (Disk.File file = disk.open(NAME, false)) {
            ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
            file.read(0, bytes);
            String text =
                    StandardCharsets.US_ASCII.decode(bytes.flip()).toString().strip();
            return text.matches("-?[0-9]{1,18}") ? Long.parseLong(text) : 0;
        }
    }

    /** Replaces the file atomically and durably. */
    static void write(Disk disk, long millis) throws IOException {
        String temporary = NAME + SegmentFiles.TEMPORARY_SUFFIX;
        disk.delete(temporary);
        try (Disk.File file = disk.open(temporary, true)) {
            file.write(0, StandardCharsets.US_ASCII.encode(millis + "\n"));
            file.force();
        }
        disk.rename(temporary, NAME);
        disk.forceDirectory();
    }
}
