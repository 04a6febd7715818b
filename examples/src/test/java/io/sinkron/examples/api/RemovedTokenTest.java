package io.sinkron.examples.api;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.examples.server.Security;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Eventually;
import io.sinkron.examples.testkit.TokenServers;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a token has begun ends with its access. */
@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RemovedTokenTest {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private TokenServers servers;

    private HttpRequest.Builder request(String token, String path) {
        return HttpRequest.newBuilder(URI.create(servers.url(0) + path)).header("Authorization", "Bearer " + token);
    }

    private InputStream events(String token) throws Exception {
        var answer = HTTP.send(request(token, "/events").build(), HttpResponse.BodyHandlers.ofInputStream());
        assertEquals(200, answer.statusCode());
        return answer.body();
    }

    private CompletableFuture<HttpResponse<String>> post(String token, String path, String body) {
        return HTTP.sendAsync(
                request(token, path)
                        .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private CompletableFuture<HttpResponse<String>> acquire(String token, String query) {
        String session = ApiCaller.json(
                        post(token, "/sessions", "{'ttl_ms':600000}").join().body())
                .path("session")
                .asString();
        return post(
                token,
                "/locks/stock/acquire" + query,
                "{'session':'" + session + "','mode':'exclusive','wait_ms':170000}");
    }

    private int waiters() {
        return servers.library(0)
                .locks()
                .administration()
                .status("stock")
                .waiters()
                .size();
    }

    @Test
    void itsStreamsAndWaitsEndAndThoseOfOtherTokensGoOn(@TempDir Path directory) throws Exception {
        Security tokens = TokenServers.withTokens(
                directory, "leaked write\ndemoted read\nnarrowed write service/a use/stock\nkept write\n");
        try (TokenServers started = new TokenServers(directory, List.of(tokens, Security.NONE))) {
            servers = started;
            var held = servers.library(0).locks().lock("stock", Duration.ofSeconds(60));
            List<InputStream> streams = List.of(events("leaked"), events("demoted"));
            var waits = List.of(acquire("leaked", ""), acquire("leaked", "?at=n2"), acquire("narrowed", ""));
            var kept = acquire("kept", "");
            Eventually.await("all wait", () -> waiters() == 4);

            Path next = Files.writeString(
                    directory.resolve("next"), "demoted monitor\nnarrowed write service/a\nkept admin\n");
            Files.move(next, directory.resolve("tokens"), StandardCopyOption.ATOMIC_MOVE);
            for (InputStream stream : streams) {
                assertThrows(IOException.class, () -> stream.transferTo(OutputStream.nullOutputStream()));
            }
            for (var wait : waits) {
                assertThrows(ExecutionException.class, () -> wait.get(60, SECONDS));
            }
            Eventually.await("their waits are withdrawn", () -> waiters() == 1);
            assertFalse(kept.isDone());
            held.close();
            assertEquals(200, kept.get(60, SECONDS).statusCode());
        }
    }
}
