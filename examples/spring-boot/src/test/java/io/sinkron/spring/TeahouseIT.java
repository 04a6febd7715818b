package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** Runs the Kotlin application of {@code src/it/teahouse}. */
@Tag("slow")
class TeahouseIT {
    private static final int STARTS = 3;

    @Test
    void devToolsRestartsAMemberWithItsPortAndDiskAndAllServicesWork(@TempDir Path directory) throws IOException {
        Path built = Path.of("target", "it", "teahouse", "target");
        Path classes = directory.resolve("classes");
        FileSystemUtils.copyRecursively(built.resolve("classes"), classes);
        try (Child app = Child.java(
                "-cp",
                classes + File.pathSeparator + Files.readString(built.resolve("classpath.txt")),
                "teahouse.TeahouseKt",
                "--sinkron.node=n1",
                "--sinkron.members=n1=127.0.0.1:" + FreePorts.next(),
                "--sinkron.data-directory=" + directory.resolve("data"),
                "--spring.devtools.livereload.enabled=false",
                "--spring.devtools.restart.poll-interval=200ms",
                "--spring.devtools.restart.quiet-period=100ms")) {
            for (int start = 1; start <= STARTS; start++) {
                assertEquals("true, 1 loop, RestartClassLoader", app.await("START " + start + ":"), app::toString);
                if (start < STARTS) {
                    Files.writeString(classes.resolve("change-" + start + ".properties"), "");
                }
            }
            assertFalse(app.toString().contains(" ERROR "), app::toString);
            app.assertNoStarterWarning();
        }
    }
}
