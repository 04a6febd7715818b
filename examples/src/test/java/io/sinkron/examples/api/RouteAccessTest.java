package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.examples.server.Security;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.examples.testkit.TokenServers;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tries every route with every kind of caller at the server n1, directly and through each parameter that reaches the
 * server n2. Only n1 has tokens, so every refusal is its own.
 */
@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RouteAccessTest {
    private static final List<String> ROLES = List.of("none", "monitor", "read", "write", "admin");
    private static final List<String> QUERIES = List.of("", "?at=n1", "?at=n2", "?scope=cluster", "?%61t=n2");
    private static final String LIMITED = "limited write service/billing send/orders\n";
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Specification SPECIFICATION = new Specification();

    private static TokenServers servers;
    private static ApiCaller api;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        Security tokens = TokenServers.withTokens(directory, TokenServers.EACH_ROLE + LIMITED);
        servers = new TokenServers(directory, List.of(tokens, Security.NONE));
        api = new ApiCaller(SPECIFICATION, servers.url(0));
    }

    @AfterAll
    static void stop() {
        servers.close();
    }

    /** Returns the word that a file has for each route. */
    static Map<String, String> decisions(String file) throws IOException {
        Map<String, String> byRoute = new TreeMap<>();
        Files.readAllLines(Path.of("src/test/resources", file)).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(" +", 2))
                .forEach(words -> byRoute.put(words[1], words[0]));
        return byRoute;
    }

    @Test
    void eachRouteOfTheSpecificationIsTried() throws IOException {
        Set<String> routes = Set.copyOf(SPECIFICATION.operations());
        assertEquals(routes, decisions("roles.txt").keySet());
        assertEquals(routes, decisions("rights.txt").keySet());
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "monitor", "read", "write", "admin"})
    void aRoleMayUseItsRoutesAndNoOther(String role) throws Exception {
        for (Map.Entry<String, String> route : decisions("roles.txt").entrySet()) {
            boolean isAllowed = ROLES.indexOf(role) >= ROLES.indexOf(route.getValue());
            assertAccess(isAllowed, role, route.getKey(), "x", "write");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"billing:x", "orders", "shop:x"})
    void aLimitedTokenMayUseItsNamesAndNoOther(String name) throws Exception {
        boolean isOwn = name.startsWith("billing:");
        for (Map.Entry<String, String> route : decisions("rights.txt").entrySet()) {
            boolean isAllowed = switch (route.getValue()) {
                case "free" -> true;
                case "send" -> isOwn || name.equals("orders");
                case "use", "session" -> isOwn;
                default -> false;
            };
            assertAccess(isAllowed, "limited", route.getKey(), name, isOwn ? "limited" : "write");
        }
    }

    /** @param opener the token that opens the session which a route needs */
    private static void assertAccess(boolean hasRight, String token, String route, String name, String opener)
            throws Exception {
        for (String query : QUERIES) {
            String session = route.contains("{session}")
                    ? api.call("POST", "/sessions", null, "Authorization", "Bearer " + opener)
                            .is(201)
                            .text("session")
                    : "";
            String call = route.replace("{session}", session).replaceAll("\\{\\w+}", name) + query;
            // The rights for the origins of a redrive can be checked only at the server that runs it.
            boolean isAllowed =
                    hasRight && !(token.equals("limited") && route.endsWith("/redrive") && query.contains("t=n"));
            HttpResponse<?> answer = send(token, call, name);
            int status = answer.statusCode();
            if (isAllowed) {
                assertFalse(status == 401 || status == 403, call);
            } else {
                assertEquals(token.equals("none") ? 401 : 403, status, call);
            }
            boolean isRelayed = isAllowed && query.endsWith("=n2") && !route.equals("GET /events");
            assertEquals(
                    isRelayed ? "n2" : "n1",
                    answer.headers().firstValue("Sinkron-Node").orElseThrow(),
                    call);
        }
    }

    /** Sends a body that no route takes, so that an admitted request leaves the members as they are. */
    private static HttpResponse<?> send(String token, String call, String name) throws Exception {
        String[] words = call.split(" ", 2);
        String body = "{\"locks\":[{\"name\":\"" + name + "\"}],\"unknown\":1}";
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(api.url() + words[1]))
                .method(words[0], HttpRequest.BodyPublishers.ofString(call.startsWith("P") ? body : ""));
        if (!token.equals("none")) {
            request.header("Authorization", "Bearer " + token);
        }
        var answer = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
        answer.body().close();
        return answer;
    }
}
