package io.sinkron.text;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Reads the small files that operators write. Error messages never include a file's content. */
@NullMarked
public final class TextFile {
    private TextFile() {}

    /** Returns the lines of a file in any encoding that {@link TextReader} knows. LF, CRLF or CR ends a line. */
    public static List<String> lines(Path file) throws IOException {
        try {
            // A file that was concatenated from several can have byte order marks in the middle, so remove them all.
            return TextReader.decode(bytes(file)).replace("\uFEFF", "").lines().toList();
        } catch (TextReader.BadLineException e) {
            throw new IOException("'" + file + "' " + e.getMessage() + "; save the file as UTF-8", e);
        }
    }

    /** Returns the content of a file. */
    public static byte[] bytes(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException("'" + file + "' is a directory, not a file");
        }
        byte[] content;
        try (InputStream in = Files.newInputStream(file)) {
            content = in.readNBytes(TextReader.MAX_BYTES + 1);
        } catch (FileSystemException e) {
            throw new IOException(describe(e), e);
        }
        if (content.length > TextReader.MAX_BYTES) {
            throw new IOException("'" + file + "' has more than " + TextReader.MAX_BYTES + " bytes");
        }
        return content;
    }

    /** Describes a failure with the file's name and the cause. The JDK's own message is often just the name. */
    public static String describe(FileSystemException failure) {
        String file = "'" + failure.getFile() + "' ";
        if (failure instanceof NoSuchFileException) {
            return file + "does not exist";
        }
        if (failure instanceof AccessDeniedException) {
            return file + "is not accessible to the user " + System.getProperty("user.name");
        }
        if (failure instanceof FileAlreadyExistsException) {
            return file + "exists already" + (new File(failure.getFile()).isFile() ? " as a file" : "");
        }
        if (failure instanceof NotDirectoryException) {
            return file + "is not a directory";
        }
        if (failure instanceof DirectoryNotEmptyException) {
            return file + "is not empty";
        }
        return file + "cannot be used" + (failure.getReason() == null ? "" : ": " + failure.getReason());
    }
}
