package io.sinkron.transport.inmemory.service;

import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;

import io.sinkron.CallOptions;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.runtime.SnapshotLoans;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.io.InputStream;
import java.time.Duration;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual saves Redis right after the cluster's backup, so recent cache writes must have reached it by then. */
class ExternalMemoryBackupTest {
    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode(new SimulatedNodes(SimulatedNodes.Memory.EXTERNAL));

    @ParameterizedTest
    @CsvSource({"60,2000", "1,0"})
    void aBackupWaitsForTheWriteBacksUnlessItsTimeoutIsShort(int timeoutSeconds, long waitMillis) {
        node.answer(Call.TakeSnapshot.class, new SnapshotLoans.Loan(InputStream.nullInputStream()));
        node.await(
                node.sinkron.cluster().openBackupAsync(CallOptions.DEFAULT.within(Duration.ofSeconds(timeoutSeconds))));
        assertAbout(waitMillis, node.times(LockCommand.ReadLocks.class).get(0));
    }
}
