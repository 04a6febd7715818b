package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.lock.Schedule;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the manual's cron rule with the built-in schedules, around both changes of daylight saving time. */
@Tag("slow")
class CronRecipeTest {
    private static final List<ZoneId> ZONES = Stream.of(
                    "Europe/Berlin", "America/New_York", "Europe/London", "America/Santiago", "America/Havana")
            .map(ZoneId::of)
            .toList();

    private static URLClassLoader recipe;

    @BeforeAll
    static void compile(@TempDir Path directory) throws Exception {
        String page = Files.readString(Path.of("..", "docs", "locks.md"));
        int start = page.indexOf("import com.cronutils");
        Path file =
                Files.writeString(directory.resolve("Cron.java"), page.substring(start, page.indexOf("```", start)));
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString()));
        recipe = new URLClassLoader(new URL[] {directory.toUri().toURL()});
    }

    @AfterAll
    static void close() throws Exception {
        recipe.close();
    }

    @Test
    void fixedHoursAreDueAsWithDailyAt() throws Exception {
        for (ZoneId zone : ZONES) {
            for (int hour : List.of(0, 1, 2, 3, 6, 23)) {
                assertSameTicks(daily(zone, "%02d:00".formatted(hour)), "0 " + hour + " * * *", zone);
                assertSameTicks(daily(zone, "%02d:30".formatted(hour)), "30 " + hour + " * * *", zone);
            }
            assertSameTicks(daily(zone, "01:15", "01:45", "02:15", "02:45", "03:15", "03:45"), "15,45 1-3 * * *", zone);
        }
    }

    @Test
    void everyHourGoesByRealTime() throws Exception {
        Schedule hourly = Schedule.every(Duration.ofHours(1));
        for (ZoneId zone : ZONES) {
            assertSameTicks(Schedule.every(Duration.ofMinutes(1)), "* * * * *", zone);
            assertSameTicks(Schedule.every(Duration.ofMinutes(15)), " */15  * * * *", zone);
            for (String hours : List.of("*", "*/1", "0-23")) {
                assertSameTicks(hourly, "0 " + hours + " * * *", zone);
            }
            assertSameTicks(after -> hourly.next(after.minusSeconds(1_800)).plusSeconds(1_800), "30 * * * *", zone);
        }
    }

    private static Schedule daily(ZoneId zone, String... times) {
        return after -> Stream.of(times)
                .map(time -> Schedule.dailyAt(LocalTime.parse(time), zone).next(after))
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** A process may start at any moment, and must find the tick that the running ones have. */
    private static void assertSameTicks(Schedule expected, String line, ZoneId zone) throws Exception {
        Schedule cron = (Schedule) recipe.loadClass("Cron")
                .getMethod("schedule", String.class, ZoneId.class)
                .invoke(null, line, zone);
        for (String half : List.of("2023-01-01T00:00:00Z", "2023-07-01T00:00:00Z")) {
            Instant change = zone.getRules().nextTransition(Instant.parse(half)).getInstant();
            for (int quarter = -100; quarter <= 16; quarter++) {
                for (int millis = -1; millis <= 1; millis++) {
                    Instant after = change.plusSeconds(quarter * 900L).plusMillis(millis);
                    assertEquals(
                            expected.next(after), cron.next(after), () -> line + " in " + zone + " after " + after);
                }
            }
        }
    }
}
