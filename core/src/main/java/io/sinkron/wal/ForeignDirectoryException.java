package io.sinkron.wal;

import java.io.IOException;

/** A node was started with another node's data directory. Give each node its own directory; no file was changed. */
public final class ForeignDirectoryException extends IOException {
    private static final long serialVersionUID = 1L;

    ForeignDirectoryException(String directory, String owner, String self) {
        super("the data directory " + directory + " belongs to " + owner + ", this is " + self
                + ": give each node its own directory. If this one is a backup, restore it under this node's name"
                + " (cluster restore --id). To start as a new node, use an empty directory");
    }
}
