package io.sinkron.outbox;

import io.sinkron.release.Baselines;
import io.sinkron.release.JavaApi;
import org.junit.jupiter.api.Test;

/** {@link OutboxContract} checks the released tables and meters. */
class ReleasedOutboxTest {
    @Test
    void programsStillLinkAndCompile() throws Exception {
        Baselines.assertKept(JavaApi.ofPackage("io.sinkron.outbox"));
    }
}
