package io.sinkron.node.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.machine.lock.LockAnswer.LockView;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.LogInspector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays a data directory of each release and finds the waiters, which no running cluster shows for long. */
class ReleasedLogTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "1.0.0", "1.1.0",
                "2.0.0"
            })
    void waitersAreInTheSnapshotAndInTheLogAfterIt(String release) throws Exception {
        try (ZipFile zip = new ZipFile("src/test/resources/formats/release-" + release + "/directories.zip")) {
            for (ZipEntry file : zip.stream()
                    .filter(entry -> entry.getName().startsWith("n2/"))
                    .toList()) {
                Files.copy(
                        zip.getInputStream(file),
                        directory.resolve(file.getName().substring("n2/".length())));
            }
        }
        try (FileDisk disk = FileDisk.open(directory);
                LogInspector.Contents log = LogInspector.open(disk)) {
            ReplicatedState state =
                    StateLoader.restore(log.recovered().snapshot().orElseThrow());
            assertEquals(List.of("snapshot-second"), waiters(state, "snapshot-held"));
            assertFalse(state.locks().hasSession("log-first"));

            log.entries().forEachRemaining(entry -> state.apply(entry, StateCodec.command(entry), StateSink.NOBODY));
            assertEquals(List.of("snapshot-second"), waiters(state, "snapshot-held"));
            assertEquals(List.of("log-second"), waiters(state, "log-held"));
        }
    }

    private static List<String> waiters(ReplicatedState state, String lock) {
        LockView view = (LockView) state.locks().read(new LockCommand.ReadLock(lock), state.stampMillis());
        return view.waiters().stream().map(waiter -> waiter.owner().session()).toList();
    }
}
