package io.sinkron.examples.dashboard;

import static org.junit.jupiter.api.Assertions.fail;

import io.sinkron.examples.testkit.LocalNodes;
import java.io.File;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A real browser without a window, driven through WebDriver. Not thread-safe. */
final class Browser {
    /** WebDriver's codes of two keys. */
    static final String ENTER = "\uE007";

    static final String ESCAPE = "\uE00C";

    private static final List<String> NAMES = List.of("chromium", "chromium-browser", "google-chrome");
    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final long POLL_MILLIS = 50;
    private static final int HEIGHT = 900;
    private static final int REPORTED_LOG_ENTRIES = 8;
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final Process driver;
    private final Path log;
    private String url;

    private Browser(Process driver, int port, Path log) {
        this.driver = driver;
        this.log = log;
        this.url = "http://127.0.0.1:" + port;
    }

    /**
     * Starts the browser, if it and its driver are on the path.
     *
     * @param directory for its profile and output
     */
    static Optional<Browser> start(Path directory) throws Exception {
        Optional<Path> program = find(NAMES);
        Optional<Path> driver = find(List.of("chromedriver"));
        if (program.isEmpty() || driver.isEmpty()) {
            return Optional.empty();
        }
        int port = LocalNodes.freePorts(1).get(0);
        Path log = directory.resolve("driver.log");
        Process process = new ProcessBuilder(driver.get().toString(), "--port=" + port, "--verbose")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Browser browser = new Browser(process, port, log);
        try {
            browser.openSession(program.get(), directory);
        } catch (Exception | AssertionError e) {
            browser.endProcesses();
            throw e;
        }
        return Optional.of(browser);
    }

    private static Optional<Path> find(List<String> names) {
        return Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
                .flatMap(folder -> names.stream().map(name -> Path.of(folder, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    private void openSession(Path program, Path directory) throws Exception {
        List<String> arguments = List.of(
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--hide-scrollbars",
                "--user-data-dir=" + directory.resolve("profile"));
        Map<String, Object> wanted = Map.of(
                "goog:chromeOptions", Map.of("binary", program.toString(), "args", arguments),
                "acceptInsecureCerts", true, // The tests' own CA signs their servers' certificates.
                "goog:loggingPrefs", Map.of("browser", "SEVERE"));
        await("the driver's port", () -> {
            try {
                JsonNode session = post("/session", Map.of("capabilities", Map.of("alwaysMatch", wanted)));
                url += "/session/" + session.path("sessionId").asString();
                return true;
            } catch (ConnectException notYet) {
                return false;
            }
        });
    }

    /** Loads a page anew in a window of the given width. */
    void open(String page, int width) throws Exception {
        post("/url", Map.of("url", "about:blank"));
        Map<String, Object> screen = Map.of("width", width, "height", HEIGHT, "deviceScaleFactor", 1, "mobile", false);
        devTools("Emulation.setDeviceMetricsOverride", screen);
        post("/url", Map.of("url", page));
    }

    /** Runs a command of the Chrome DevTools Protocol. */
    JsonNode devTools(String command, Map<String, Object> parameters) throws Exception {
        return post("/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
    }

    /** Returns the value of a JavaScript expression, in which {@code all(selector)} is an array of elements. */
    JsonNode evaluate(String expression, Object... arguments) throws Exception {
        String script = "const all = selector => [...document.querySelectorAll(selector)]; return " + expression;
        return post("/execute/sync", Map.of("script", script, "args", arguments));
    }

    /** Returns the text of each element that a selector finds. */
    List<String> texts(String selector) throws Exception {
        List<String> texts = new ArrayList<>();
        evaluate("all(arguments[0]).map(each => each.textContent)", selector)
                .forEach(text -> texts.add(text.asString()));
        return texts;
    }

    /** Waits until one of the elements contains a text. */
    void awaitText(String selector, String text) throws Exception {
        try {
            await(
                    "'" + text + "' in " + selector,
                    () -> texts(selector).stream().anyMatch(each -> each.contains(text)));
        } catch (AssertionError e) {
            fail(e.getMessage() + ", which has " + texts(selector) + "; the page reports "
                    + texts("#banner, #notices, .outdated"));
        }
    }

    /** Clicks with the mouse on the first enabled element that contains a text, as soon as there is one. */
    void click(String selector, String text) throws Exception {
        String find = "all(arguments[0]).find(each => !each.disabled && each.textContent.includes(arguments[1]))";
        await(
                "'" + text + "' in " + selector,
                () -> evaluate(find, selector, text).isObject());
        JsonNode element = evaluate(find, selector, text);
        evaluate("arguments[0].scrollIntoView({block: 'center'})", element);
        post("/element/" + element.iterator().next().asString() + "/click", Map.of());
    }

    /** Presses keys in the element that has the focus. */
    void press(String keys) throws Exception {
        JsonNode focus = evaluate("document.activeElement");
        post("/element/" + focus.iterator().next().asString() + "/value", Map.of("text", keys));
    }

    /** Returns what scripts have thrown and the page's policy has refused since the last call. */
    List<String> errors() throws Exception {
        List<String> errors = new ArrayList<>();
        for (JsonNode entry : post("/se/log", Map.of("type", "browser"))) {
            if (!entry.path("source").asString().equals("network")) {
                errors.add(entry.path("message").asString());
            }
        }
        return errors;
    }

    /** Saves a picture of the window. */
    void picture(Path file) throws Exception {
        JsonNode shot = devTools("Page.captureScreenshot", Map.of());
        Files.write(file, Base64.getDecoder().decode(shot.path("data").asString()));
    }

    /** Waits until a condition holds. */
    static void await(String what, Callable<Boolean> condition) throws Exception {
        long start = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - start > PATIENCE.toNanos()) {
                fail("waited in vain for " + what);
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Ends the browser and its driver. */
    void close() throws Exception {
        try {
            send(HttpRequest.newBuilder(URI.create(url)).DELETE());
        } finally {
            endProcesses();
        }
    }

    private void endProcesses() throws InterruptedException {
        driver.descendants().forEach(ProcessHandle::destroyForcibly);
        driver.destroyForcibly().waitFor();
    }

    private JsonNode post(String path, Map<String, Object> body) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(URI.create(url + path))
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body))));
    }

    private JsonNode send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response;
        try {
            response = HTTP.send(request.timeout(PATIENCE).build(), HttpResponse.BodyHandlers.ofString());
        } catch (HttpTimeoutException e) {
            throw new IOException(request.build() + " timed out. The driver's log ends with:\n" + endOfLog(), e);
        }
        JsonNode value = JSON.readTree(response.body()).path("value");
        if (response.statusCode() != 200) {
            throw new IOException(response.uri() + ": " + value.path("message").asString());
        }
        return value;
    }

    /** Shows whether the driver received a command, and which answer of the browser it is waiting for. */
    private String endOfLog() throws IOException {
        List<String> entries = Files.readAllLines(log, StandardCharsets.ISO_8859_1).stream()
                .filter(line -> line.startsWith("["))
                .toList();
        return String.join("\n", entries.subList(Math.max(0, entries.size() - REPORTED_LOG_ENTRIES), entries.size()));
    }
}
