package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the fat jar of {@code src/it/shop}. */
@Tag("slow")
class ShopIT {
    static final String JAR =
            Path.of("target", "it", "shop", "target", "shop.jar").toString();

    static Child redis(String port, Path directory) {
        try {
            return new Child(List.of(
                    "redis-server",
                    "--bind",
                    "127.0.0.1",
                    "--port",
                    port,
                    "--appendonly",
                    "yes",
                    "--dir",
                    directory.toString()));
        } catch (IOException missing) {
            return Assumptions.abort("redis-server is not on the path");
        }
    }

    @Test
    void aJarWithoutAClusterIsRefusedEvenWithinItsProject() throws Exception {
        try (Child shop = Child.java("-jar", JAR)) {
            assertEquals(1, shop.exitStatus(), shop::toString);
            shop.await("sinkron.allow-single-node=true");
        }
    }

    @Test
    void theShopPassesWithAndWithoutRedis(@TempDir Path directory) throws Exception {
        String port = String.valueOf(FreePorts.next());
        try (Child redis = redis(port, directory)) {
            Apps.await("Redis serves", () -> redis.toString().contains("Ready to accept"));
            try (Child plain = Child.java(
                            "-jar",
                            JAR,
                            "--spring.profiles.active=single",
                            "--sinkron.data-directory=" + directory.resolve("plain"));
                    Child stored = Child.java(
                            "-jar",
                            JAR,
                            "--spring.profiles.active=single",
                            "--sinkron.data-directory=" + directory.resolve("stored"),
                            "--sinkron.redis.uri=redis://127.0.0.1:" + port,
                            "--sinkron.redis.prefix=tenant")) {
                for (Child shop : List.of(plain, stored)) {
                    assertEquals(0, shop.exitStatus(), shop::toString);
                    shop.await("PASS");
                    assertFalse(shop.toString().contains(" ERROR "), shop::toString);
                    shop.assertNoStarterWarning();
                }
            }
            try (Child keys = new Child(List.of("redis-cli", "-p", port, "keys", "tenant:*orders*"))) {
                keys.await("tenant");
            }
        }
    }
}
