package io.sinkron.wal;

import io.sinkron.spi.LogStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One directory of files, as the file log store sees it: the few operations whose failure and durability the store reasons about.
 * The real one is a directory of the file system; the simulator has one that loses, tears and reorders what was not forced.
 *
 * <p>This interface is not an adapter, and no builder accepts one. To keep the log elsewhere, implement
 * {@link LogStore}.
 *
 * <p>Contract, the strict POSIX reading: {@link File#write} is durable after {@link File#force} on the same file; a created,
 * renamed or deleted name is durable after {@link #forceDirectory}. A failed force leaves the file's unforced content unknown.
 * Several threads may work at once. Each changes only files with names of its own; a third one reads what another has written, through a {@link File} of its own, while
 * that one goes on writing or deletes the file. A {@link File} is for one thread, but for {@link File#read} and {@link File#close}, which any
 * thread may call. It stays readable after its name is deleted. {@link #lock} is thread-safe.
 */
@NullMarked
public interface Disk extends AutoCloseable {
    /**
     * Locks the directory for this process, until {@link #close}.
     *
     * @throws IOException if another process (or another store in this one) has it; the message names the directory
     */
    void lock() throws IOException;

    /**
     * {@return the names of all files, sorted}
     *
     * @throws IOException if the directory can't be read
     */
    List<String> list() throws IOException;

    /**
     * Opens a file for reading and writing.
     *
     * @param name the file's name, without a path
     * @param create whether to make it if it isn't there
     * @return the open file; to be closed by the caller
     * @throws IOException if it isn't there and wasn't to be made, or cannot be opened
     */
    File open(String name, boolean create) throws IOException;

    /**
     * Gives a file a new name in one atomic step, replacing any file of that name.
     *
     * @param from the name that the file has
     * @param to the name that it gets
     * @throws IOException if it can't be renamed; it then has its old name
     */
    void rename(String from, String to) throws IOException;

    /**
     * Removes a file if it exists.
     *
     * @param name the file's name
     * @throws IOException if it exists and can't be removed
     */
    void delete(String name) throws IOException;

    /**
     * Makes all names of the directory durable.
     *
     * @throws IOException if that fails; which names exist after a crash is then unknown
     */
    void forceDirectory() throws IOException;

    /**
     * Returns how many bytes the files here may still grow by, all together. Others may use the same room.
     *
     * @return bytes; {@link Long#MAX_VALUE} without a bound
     * @throws IOException if the disk doesn't say
     */
    long usableBytes() throws IOException;

    /**
     * {@return how many bytes the files here take, all together}
     *
     * @throws IOException if the directory can't be read
     */
    long usedBytes() throws IOException;

    /** {@return where this directory is, for error messages} */
    String describe();

    /** Frees the lock. Idempotent. */
    @Override
    void close() throws IOException;

    /** An open file. */
    interface File extends AutoCloseable {
        /**
         * {@return the size of the file in bytes}
         *
         * @throws IOException if the file was closed, or the disk fails
         */
        long size() throws IOException;

        /**
         * Reads from an offset until the buffer is full or the file ends.
         *
         * @param offset where to begin, from 0
         * @param into gets the bytes, from its position on
         * @return the number of bytes read; 0 at the end of the file
         * @throws IOException if the file was closed, or the disk fails
         */
        int read(long offset, ByteBuffer into) throws IOException;

        /**
         * Writes a whole buffer at an offset. The file grows if need be.
         *
         * @param offset where to begin, from 0
         * @param from the bytes, from its position to its limit
         * @throws IOException if the disk is full or fails; a part may be written
         */
        void write(long offset, ByteBuffer from) throws IOException;

        /**
         * Grows the file without writing to it, if the system can do so. The new part reads as zeros, and its space is
         * reserved as if they had been written. A sync is slower after the first write to each of its blocks.
         *
         * @param size the new size in bytes
         * @return whether the file has that size now; if not, it may have grown by less
         * @throws IOException if the file was closed, or the disk fails
         */
        default boolean allocate(long size) throws IOException {
            return false;
        }

        /**
         * Makes content and size durable (fdatasync where the platform has it).
         *
         * @throws IOException if that fails; the content that was not forced before is then unknown
         */
        void force() throws IOException;

        /**
         * Cuts the file to a size, or grows it with zeros.
         *
         * @param size the new size in bytes
         * @throws IOException if the disk is full or fails
         */
        void truncate(long size) throws IOException;

        /** Closes it. Idempotent. Doesn't force. */
        @Override
        void close() throws IOException;
    }
}
