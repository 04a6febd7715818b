package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.examples.http.HttpLimits;
import io.sinkron.examples.http.HttpServer;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Specification;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A server whose node has stopped sends its clients to another one. */
@Tag("slow")
class ClosedNodeTest {
    @Test
    void refusalsAreRetryableOverHttp() throws Exception {
        Sinkron node = Sinkron.inMemory();
        Api api = new Api(node);
        try (HttpServer server = HttpServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), HttpLimits.DEFAULT, api, api::headers)) {
            node.close();
            ApiCaller caller = new ApiCaller(new Specification(), "http://127.0.0.1:" + server.port());
            for (ApiCaller.Answer answer : List.of(
                    caller.call("POST", "/sessions"),
                    caller.call("POST", "/queues/q/enqueue", "{'messages':[{'body':'x'}]}"),
                    caller.call("GET", "/cache/k"))) {
                assertTrue(
                        answer.is(503, "unavailable").body().path("retryable").asBoolean(), answer::toString);
            }
        }
    }
}
