package io.sinkron.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * Reads and writes the file that records how many milliseconds this machine's wall clock was ahead of the cluster time.
 * The file holds a decimal number, which is negative if the clock was behind. Release 0.3.0 reads a negative number as
 * 0. The file is not part of the log: older releases ignore it, and operators may delete it.
 */
@NullMarked
final class ClockGapFile {
    private static final String NAME = "clock-gap";
    private static final int MAX_BYTES = 32;

    private ClockGapFile() {}

    /** Returns the recorded milliseconds, or 0 if the file is missing or doesn't contain a number. */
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
