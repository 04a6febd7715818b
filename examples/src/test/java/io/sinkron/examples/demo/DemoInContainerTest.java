package io.sinkron.examples.demo;

import io.sinkron.examples.server.HostPort;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Specification;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DemoInContainerTest {
    @Test
    void theDemoListensOnAllAddressesWithoutCredentials(@TempDir Path directory) throws Exception {
        try (DemoCluster cluster = DemoCluster.start(directory, new HostPort("0.0.0.0", 0), Optional.empty())) {
            new ApiCaller(new Specification(), cluster.urls().get(0))
                    .call("GET", "/")
                    .is(200);
        }
    }
}
