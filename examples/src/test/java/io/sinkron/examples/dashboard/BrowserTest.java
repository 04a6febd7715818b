package io.sinkron.examples.dashboard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Gives the tests of a class one browser. {@code -Dsinkron.pictures=DIR} saves pictures of the pages. */
@Tag("slow")
abstract class BrowserTest {
    static final int WIDE = 1280;
    static final int NARROW = 390;
    static final String PANEL_BUTTON = "#details button";
    static final String BODIES = "#details summary code";

    static Browser browser;

    @BeforeAll
    static void startBrowser(@TempDir Path directory) throws Exception {
        browser = null;
        Optional<Browser> found = Browser.start(directory);
        assumeTrue(found.isPresent(), "no browser on the path: apt-get install chromium chromium-driver");
        browser = found.get();
    }

    @AfterAll
    static void stopBrowser() throws Exception {
        if (browser != null) {
            browser.close();
        }
    }

    @AfterEach
    void noScriptHasThrown() throws Exception {
        assertEquals(List.of(), browser.errors());
    }

    /** Turns to another page without loading the dashboard anew. */
    static void go(String page, String selector, String text) throws Exception {
        browser.evaluate("location.hash = arguments[0]", page);
        browser.awaitText(selector, text);
    }

    /** Waits for a notice, and then removes all, so that the next step can't find an earlier one. */
    static void awaitNotice(String text) throws Exception {
        browser.awaitText("#notices p", text);
        browser.evaluate("all('#notices p').forEach(each => each.remove())");
    }

    static void awaitNone(String selector) throws Exception {
        Browser.await("the end of " + selector, () -> browser.texts(selector).isEmpty());
    }

    static void signIn(String token) throws Exception {
        browser.awaitText("dialog[open]", "asks for a token");
        browser.press(token + Browser.ENTER);
    }

    static void picture(String name, int width) throws Exception {
        String pictures = System.getProperty("sinkron.pictures");
        if (pictures != null) {
            Browser.await("the events", () -> !browser.texts(".status").get(0).contains("no events"));
            Path folder = Files.createDirectories(Path.of(pictures));
            browser.picture(folder.resolve(width == WIDE ? name + ".png" : name + "-narrow.png"));
        }
    }
}
