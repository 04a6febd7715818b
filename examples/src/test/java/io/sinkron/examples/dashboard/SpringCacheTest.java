package io.sinkron.examples.dashboard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.io.File;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An operator repairs the cache of a Spring application in the browser. The starter is on the class path only in the
 * long tier, so that this module's other tests needn't wait for the starter's build.
 */
@Tag("long")
class SpringCacheTest {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    @TempDir
    private Path directory;

    @Test
    void aKeyThatIsRemovedInTheBrowserIsLoadedByTheNextCall() throws Exception {
        Optional<Browser> found = Browser.start(directory);
        assumeTrue(found.isPresent(), "no browser on the path: apt-get install chromium chromium-driver");
        Browser browser = found.get();
        try (LocalNodes nodes = LocalNodes.start(1, new Specification());
                Program shop = startShop(nodes)) {
            assertEquals(List.of(1, 2, 1), List.of(load(shop, "tea"), load(shop, "coffee"), load(shop, "tea")));

            browser.open(nodes.node(0).url() + "/#cache", 1280);
            browser.click(".stored button", "products");
            browser.evaluate("all('[name=entry]')[0].value = 'tea'");
            browser.click("form button", "Show entry");
            browser.awaitText("#details pre", "{\"name\":\"tea\",\"load\":1}");
            browser.click("#details button", "Remove");
            browser.click("dialog button", "Remove entry");
            browser.awaitText("#notices", "Removed tea from products");
            assertEquals(List.of(3, 3, 2), List.of(load(shop, "tea"), load(shop, "tea"), load(shop, "coffee")));

            browser.click("#details button", "✕");
            browser.click(".stored [data-key='/products'] button", "Empty");
            browser.click("dialog button", "Empty cache");
            browser.awaitText("#notices", "Emptied products");
            assertEquals(4, load(shop, "coffee"));
            assertEquals(List.of(), browser.errors());
        } finally {
            browser.close();
        }
    }

    private Program startShop(LocalNodes nodes) throws Exception {
        String[] compilation = {
            "-proc:none", "-cp", CLASS_PATH, "-d", directory.toString(), "src/test/resources/spring/Shop.java"
        };
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, compilation));
        return Program.startCommand(
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dorg.springframework.boot.logging.LoggingSystem=none",
                        "-cp",
                        directory + File.pathSeparator + CLASS_PATH,
                        "shop.Shop",
                        "--sinkron.servers="
                                + nodes.library().cluster().members().get(0).address()),
                Map.of());
    }

    /** Calls the cached method, and returns the number of the load that its result comes from. */
    private static int load(Program shop, String product) throws Exception {
        String url = shop.awaitLine(line -> line.startsWith("http://"), Duration.ofMinutes(2));
        try (InputStream answer = URI.create(url + "/" + product).toURL().openStream()) {
            return Integer.parseInt(new String(answer.readAllBytes(), StandardCharsets.UTF_8));
        }
    }
}
