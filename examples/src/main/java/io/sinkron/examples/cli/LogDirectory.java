package io.sinkron.examples.cli;

import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileDisk.DirectoryInUseException;
import io.sinkron.wal.LogInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The data directory of a node that is stopped, as a parameter of the commands that look at it or change it. */
final class LogDirectory {
    @Parameters(index = "0", paramLabel = "DIR", description = "The node's data directory.")
    private Path path;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    /** The operation on the disk. */
    interface Use<T> {
        T with(FileDisk disk) throws IOException;
    }

    Path path() {
        return path;
    }

    /** Creates no missing directory, and fails if a node is using the existing one. */
    <T> T use(Use<T> use) throws IOException {
        if (!Files.isDirectory(path)) {
            throw wrong("'" + path + "' is not a directory");
        }
        FileDisk disk = FileDisk.open(path);
        if (!LogInspector.isLog(disk)) {
            throw wrong("'" + path + "' holds no log; give a member's --data-dir");
        }
        try {
            return use.with(disk);
        } catch (DirectoryInUseException e) {
            throw wrong(e.getMessage() + ": stop the node first");
        }
    }

    private ParameterException wrong(String reason) {
        return new ParameterException(spec.commandLine(), "Invalid value for DIR: " + reason);
    }
}
