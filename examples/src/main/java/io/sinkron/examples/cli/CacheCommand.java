package io.sinkron.examples.cli;

import java.io.IOException;
import java.util.Base64;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code cache}: clients of the coherent cache. */
@Command(
        name = "cache",
        description = "Reads, writes and clears caches.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            CacheAdminCommands.ListAll.class,
            CacheAdminCommands.Show.class,
            CacheAdminCommands.Remove.class,
            CacheAdminCommands.Clear.class,
            CacheCommand.Get.class,
            CacheCommand.Put.class
        })
final class CacheCommand {
    @Mixin
    private CommonOptions common;

    /** {@code cache get KEY}. */
    @Command(name = "get", description = "Prints a key's value in the unnamed cache, the one that HTTP callers share.")
    static final class Get extends ClientCommand {
        @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
        private String key;

        @Override
        public Integer call() throws IOException {
            JsonNode found = client.client().call("GET", ApiClient.path("/cache/", key, ""), null);
            if (found.has("value_base64")) {
                out().write(Base64.getDecoder()
                        .decode(found.path("value_base64").asString()));
                out().println();
            } else {
                out().println(found.path("value").asString());
            }
            return 0;
        }
    }

    /** {@code cache put KEY VALUE}. */
    @Command(name = "put", description = "Writes a key of the unnamed cache; prints the new version.")
    static final class Put extends ClientCommand {
        @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
        private String key;

        @Parameters(index = "1", paramLabel = "VALUE", description = "The value.")
        private String value;

        @Override
        public Integer call() {
            JsonNode written = client.client()
                    .call(
                            "POST",
                            ApiClient.path("/cache/", key, ""),
                            ApiClient.body().put("value", value));
            out().println(written.path("version").asLong());
            return 0;
        }
    }
}
