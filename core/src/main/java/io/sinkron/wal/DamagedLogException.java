package io.sinkron.wal;

import java.io.IOException;

/**
 * The log contains bytes that no crash can have left, or lacks a file that was durable. The node must not start with
 * it, because acknowledged data may be missing. No file was changed. Examine the log ({@link LogInspector}) and repair
 * the disk. Then empty the directory or repair the log ({@link LogRepair}); in both cases the node returns as another
 * server ({@code docs/backup.md}).
 */
public final class DamagedLogException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final long offset;
    private final String reason;

    /**
     * @param directory the log's directory
     * @param file the name of the damaged file
     * @param offset the first damaged byte, counted from the file's start
     * @param reason what was found and what should have been there
     */
    public DamagedLogException(String directory, String file, long offset, String reason) {
        super("log damaged in " + directory + "/" + file + " at offset " + offset + ": " + reason);
        this.file = file;
        this.offset = offset;
        this.reason = reason;
    }

    /** Returns the name of the damaged (or missing) file in the log's directory. */
    public String file() {
        return file;
    }

    /** Returns the offset of the first damaged byte, counted from the file's start. */
    public long offset() {
        return offset;
    }

    /** Returns what was found and what should have been there. */
    public String reason() {
        return reason;
    }
}
