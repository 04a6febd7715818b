package io.sinkron.wal;

import io.sinkron.wal.RecordFormat.RecordReader;
import io.sinkron.wal.RecordFormat.RecordReader.SegmentView;
import io.sinkron.wal.RecordFormat.RecordReader.Slot;
import io.sinkron.wal.RecordFormat.RecordType;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Thrown if a data directory holds a log in a format that this release can't read. The log isn't damaged, and no file
 * was changed.
 */
@NullMarked
public final class OtherFormatException extends IOException {
    private static final long serialVersionUID = 1L;

    /** The format before release 0.1.0, which {@code sinkron migrate} reads. */
    private static final int MIGRATED_FORMAT = 2;

    private OtherFormatException(String directory, int format) {
        super("the log in " + directory + " has format version " + format + ", this release knows "
                + RecordFormat.FORMAT_VERSION + "; nothing was changed. " + nextStep(format));
    }

    private static String nextStep(int format) {
        return format == MIGRATED_FORMAT
                ? "It is from before release 0.1.0: keep the directory, stop all nodes, and run `sinkron migrate`"
                        + " (see `sinkron migrate --help`)"
                : "Start the release that wrote it";
    }

    /** Throws if any log segment among the named files has a valid header with another format version. */
    static void check(Disk disk, List<String> names) throws IOException {
        for (int number : SegmentFiles.numbers(names)) {
            String name = SegmentFiles.name(number);
            try (Disk.File file = disk.open(name, false)) {
                if (new RecordReader().read(new SegmentView(number, name, file), 0) instanceof Slot.Valid head
                        && head.type() == RecordType.SEGMENT
                        && head.payload().remaining() == RecordFormat.SEGMENT_PAYLOAD_BYTES
                        && head.payload().getInt(Long.BYTES) != RecordFormat.FORMAT_VERSION) {
                    throw new OtherFormatException(
                            disk.describe(), head.payload().getInt(Long.BYTES));
                }
            }
        }
    }
}
