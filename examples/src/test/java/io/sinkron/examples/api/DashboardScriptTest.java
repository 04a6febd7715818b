package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Finds without a browser the mistakes in the list of modules that would leave the dashboard blank. */
class DashboardScriptTest {
    private static final Path FOLDER = Path.of("src/main/resources/io/sinkron/examples/dashboard");
    private static final Pattern REQUIRE = Pattern.compile("require\\('\\./(.+?)'\\)");
    private static final Pattern ECMASCRIPT_MODULE = Pattern.compile("(?m)^(import|export) ");

    @Test
    void everyModuleIsInTheScript() throws IOException {
        try (Stream<Path> files = Files.list(FOLDER)) {
            assertEquals(
                    files.map(file -> file.getFileName().toString())
                            .filter(name -> name.endsWith(".js"))
                            .sorted()
                            .toList(),
                    DashboardScript.MODULES.stream().sorted().toList());
        }
    }

    @Test
    void eachModuleRequiresOnlyEarlierOnes() throws IOException {
        List<String> earlier = new ArrayList<>();
        for (String module : DashboardScript.MODULES) {
            String source = Files.readString(FOLDER.resolve(module));
            assertFalse(ECMASCRIPT_MODULE.matcher(source).find(), module + " must use require and module.exports");
            REQUIRE.matcher(source)
                    .results()
                    .forEach(found -> assertTrue(earlier.contains(found.group(1)), module + ": " + found.group()));
            earlier.add(module);
        }
    }

    @Test
    void theServedScriptDefinesEveryModule() {
        CompletableFuture<Response> served = new CompletableFuture<>();
        new StaticFiles()
                .handle(Request.of("GET", DashboardScript.PATH, field -> null, new byte[0]))
                .whenDone((response, failure) -> served.complete(response), Runnable::run);
        String script = new String(served.join().body(), StandardCharsets.UTF_8);
        DashboardScript.MODULES.forEach(module -> assertTrue(script.contains("define('./" + module + "'"), module));
    }
}
