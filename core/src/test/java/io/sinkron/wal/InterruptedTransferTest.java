package io.sinkron.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.snapshot.BodyFrame;
import io.sinkron.snapshot.BodyRef;
import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.snapshot.SnapshotStep.Outcome;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The bodies of a leader's snapshot that never arrives whole must not fill the disk. */
class InterruptedTransferTest {
    private static final int SEGMENT = 8_192;
    private static final int BODIES = 50;
    private static final Bytes BODY = Bytes.utf8("x".repeat(1_000));

    @TempDir
    Path directory;

    private FileLogStore open() throws IOException {
        FileLogStore store = new FileLogStore(FileDisk.open(directory), FileLogOptions.ofSegmentBytes(SEGMENT));
        store.recover();
        return store;
    }

    /** Begins a snapshot, and returns where its bodies are. */
    private static List<BodyRef> begin(SnapshotIntake intake, long snapshot) {
        BodyRef ref = new BodyRef(BodyRef.LOST, BODY.size(), BodyRef.checksum(BODY));
        Bytes frame = new BodyFrame(ref, new BodyFrame.Sizes(1, 1, 1), BODY).encode();
        List<BodyRef> stored = new ArrayList<>();
        for (int i = 0; i < BODIES; i++) {
            Outcome outcome =
                    intake.perform(new SnapshotStep.Append(snapshot, frame)).orElseThrow();
            stored.addAll(assertInstanceOf(Outcome.Written.class, outcome).bodies());
        }
        return stored;
    }

    private long filedBytes() {
        return Arrays.stream(directory.toFile().listFiles((_, name) -> BodyFiles.isBodyFile(name)))
                .mapToLong(File::length)
                .sum();
    }

    @Test
    void onlyTheBodiesOfTheLeadersSnapshotsAreDeleted() throws IOException {
        try (FileLogStore store = open()) {
            SnapshotIntake intake = new SnapshotIntake(store);
            // The state refers to the bodies that its own snapshot has written, even if that is never finished.
            List<BodyRef> own = begin(intake, -1);
            intake.perform(new SnapshotStep.Discard(-1));
            for (int transfer = 1; transfer <= 5; transfer++) {
                begin(intake, transfer);
                intake.perform(new SnapshotStep.Discard(transfer));
                assertTrue(filedBytes() <= BODIES * BODY.size() + 2 * SEGMENT, filedBytes() + " bytes");
            }
            List<BodyRef> last = begin(intake, 6);
            assertEquals(Collections.nCopies(BODIES, BODY), store.bodies().read(own));
            assertEquals(Collections.nCopies(BODIES, BODY), store.bodies().read(last));
        }
    }

    @Test
    void aStartDeletesWhatNoSnapshotRefersTo() throws IOException {
        try (FileLogStore store = open()) {
            begin(new SnapshotIntake(store), 1);
        }
        open().close();
        assertEquals(0, filedBytes());
    }
}
