package io.sinkron.outbox;

import io.sinkron.release.JavaApi;
import io.sinkron.release.Surface;
import org.junit.jupiter.api.Test;

/** {@link OutboxContract} lists the meters, and checks the released tables. */
class ReleasedOutboxTest {
    @Test
    void surfaceListsTheTypes() throws Exception {
        Surface.assertListed(JavaApi.ofPackage("io.sinkron.outbox"));
    }
}
