package io.sinkron.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CronLineTest {
    private static final Instant FRIDAY_NOON = Instant.parse("2027-01-01T12:00:00Z");

    private static String firstTimes(String line, String pattern) {
        Schedule schedule = Schedule.cron(line, ZoneOffset.UTC);
        return Stream.iterate(schedule.next(FRIDAY_NOON), schedule::next)
                .limit(4)
                .map(DateTimeFormatter.ofPattern(pattern).withZone(ZoneOffset.UTC)::format)
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            * * * * *         | HH:mm      | 12:01 12:02 12:03 12:04
            5/20 * * * *      | HH:mm      | 12:05 12:25 12:45 13:05
            */45 * * * *      | HH:mm      | 12:45 13:00 13:45 14:00
            */60 */24 * * *   | dd,HH:mm   | 02,00:00 03,00:00 04,00:00 05,00:00
            05 9-17/4,22 * * *| HH:mm      | 13:05 17:05 22:05 09:05
            0 0 * * 0         | MM-dd      | 01-03 01-10 01-17 01-24
            0 0 * * 7         | MM-dd      | 01-03 01-10 01-17 01-24
            0 0 * * sat-Sun   | MM-dd      | 01-02 01-03 01-09 01-10
            0 0 * * SUN-TUE   | MM-dd      | 01-03 01-04 01-05 01-10
            0 0 * * SUN-SUN   | MM-dd      | 01-03 01-10 01-17 01-24
            0 0 * * */2       | MM-dd      | 01-02 01-03 01-05 01-07
            0 0 * * 7/2       | MM-dd      | 01-02 01-03 01-05 01-07
            0 0 * * 1/2       | MM-dd      | 01-03 01-04 01-06 01-08
            0 0 13 * FRI      | MM-dd      | 01-08 01-13 01-15 01-22
            0 0 1-31 * 1      | MM-dd      | 01-02 01-03 01-04 01-05
            0 0 30 2 1        | MM-dd      | 02-01 02-08 02-15 02-22
            0 0 31 * *        | MM-dd      | 01-31 03-31 05-31 07-31
            0 0 1 jul,Nov-DEC * | MM-dd    | 07-01 11-01 12-01 07-01
            0 0 29 2 *        | yyyy       | 2028 2032 2036 2040
            @hourly           | HH:mm      | 13:00 14:00 15:00 16:00
            @DAILY            | dd,HH:mm   | 02,00:00 03,00:00 04,00:00 05,00:00
            @midnight         | dd,HH:mm   | 02,00:00 03,00:00 04,00:00 05,00:00
            @weekly           | dd,HH:mm   | 03,00:00 10,00:00 17,00:00 24,00:00
            @monthly          | MM-dd,HH   | 02-01,00 03-01,00 04-01,00 05-01,00
            @yearly           | yy-MM-dd   | 28-01-01 29-01-01 30-01-01 31-01-01
            @annually         | yy-MM-dd   | 28-01-01 29-01-01 30-01-01 31-01-01
            """)
    void aLineIsDueAtItsTimes(String line, String pattern, String times) {
        assertEquals(times, firstTimes(line, pattern));
    }

    @ParameterizedTest
    @ValueSource(strings = {"  30   6 * *\t\t1 ", "\uFEFF30 6 * * 1\r\n", "30\u00A06 * * 1"})
    void whiteSpaceDoesNotMatter(String line) {
        assertEquals(firstTimes("30 6 * * 1", "dd HH:mm"), firstTimes(line, "dd HH:mm"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            ""                    | has 0 field(s), but must have 5
            0 3 * *               | has 4 field(s), but must have 5
            0 0 3 * * *           | no field for seconds
            @reboot               | is '@reboot', but must have five fields or be one of @hourly
            60 * * * *            | minute is '60', but may contain only *, the values 0 to 59,
            99999999999 * * * *   | minute is '99999999999', but may contain only
            1, * * * *            | minute is '1,', but may contain only
            -1 * * * *            | minute is '-1', but may contain only
            0 24 * * *            | hour is '24', but may contain only *, the values 0 to 23,
            0 0 0 * *             | day of month is '0', but may contain only *, the values 1 to 31,
            0 0 ? * 1             | day of month is '?', but may contain only
            0 0 L * *             | day of month is 'L', but may contain only
            0 0 15W * *           | day of month is '15W', but may contain only
            0 0 * MON *           | month is 'MON', but may contain only *, the values 1 to 12 or JAN to DEC,
            0 0 * * 5L            | day of week is '5L', but may contain only
            0 0 * * 5#2           | day of week is '5#2', but may contain only
            0 0 * * MONDAY        | day of week is 'MONDAY', but may contain only *, the values 0 to 7 or SUN to SAT,
            0 22-2 * * *          | hour is '22-2', a range must go from a lower to a higher value
            0 0 * * FRI-MON       | day of week is 'FRI-MON', a range must go
            0 0 * * 7-2           | day of week is '7-2', a range must go
            */0 * * * *           | minute is '*/0', but a step must be between 1 and 60
            */90 * * * *          | minute is '*/90', but a step must be between 1 and 60
            0 0 30 2 *            | day of month is '30', so the line is never due
            0 0 31 4,jun *        | day of month is '31', so the line is never due
            0 0 */2 * 1           | day of month is '*/2', and the other day field is restricted too
            0 0 13 * */2          | day of week is '*/2', and the other day field is restricted too
            """)
    void aWrongLineIsRefusedWithItsFieldAndWhatThatAccepts(String line, String text) {
        String message = assertThrows(IllegalArgumentException.class, () -> Schedule.cron(line, ZoneOffset.UTC))
                .getMessage();
        assertTrue(message.contains(text), message);
    }

    /** Santiago changes at midnight, Lord Howe by half an hour, and Apia has skipped the whole of 2011-12-30. */
    @ParameterizedTest
    @CsvSource({
        "Europe/Berlin, 2023-01-01T00:00:00Z",
        "America/Santiago, 2023-01-01T00:00:00Z",
        "Australia/Lord_Howe, 2023-01-01T00:00:00Z",
        "Pacific/Apia, 2011-12-01T00:00:00Z"
    })
    void everyProcessFindsTheSameTimesWhenTheClocksChange(ZoneId zone, Instant start) {
        Map<String, Predicate<LocalDateTime>> lines = Map.of(
                "30 2 * * *", time -> time.getHour() == 2 && time.getMinute() == 30,
                "30 23,0 * * *", time -> time.getHour() % 23 == 0 && time.getMinute() == 30,
                "15,40 1-3 * * *", time -> time.getHour() >= 1 && time.getHour() <= 3 && time.getMinute() % 25 == 15,
                "0 */2 * * *", time -> time.getHour() % 2 == 0 && time.getMinute() == 0,
                "*/15 * * * *", time -> time.getMinute() % 15 == 0,
                "0 */1 * * *", time -> time.getMinute() == 0,
                "30 0-23 * * SUN",
                        time -> time.getMinute() == 30 && time.getDayOfWeek().getValue() == 7);
        ZoneOffsetTransition first = zone.getRules().nextTransition(start);
        ZoneOffsetTransition second = zone.getRules().nextTransition(first.getInstant());
        lines.forEach((line, matches) -> {
            assertTimesAround(first, zone, line, matches);
            assertTimesAround(second, zone, line, matches);
        });
    }

    private static void assertTimesAround(
            ZoneOffsetTransition change, ZoneId zone, String line, Predicate<LocalDateTime> matches) {
        boolean isEveryHour = line.split(" ", -1)[1].matches("\\*|\\*/1|0-23");
        TreeSet<Instant> expected = new TreeSet<>();
        LocalDateTime from =
                change.getDateTimeBefore().truncatedTo(ChronoUnit.DAYS).minusDays(2);
        Stream.iterate(from, time -> time.isBefore(from.plusDays(12)), time -> time.plusMinutes(5))
                .filter(matches)
                .forEach(time -> {
                    if (isEveryHour) {
                        zone.getRules().getValidOffsets(time).forEach(offset -> expected.add(time.toInstant(offset)));
                    } else {
                        expected.add(time.atZone(zone).toInstant());
                    }
                });
        Schedule cron = Schedule.cron(line, zone);
        for (int minutes = -26 * 60; minutes <= 26 * 60; minutes += Math.abs(minutes) <= 120 ? 5 : 60) {
            for (int millis = -1; millis <= 0; millis++) {
                Instant after = change.getInstant().plusSeconds(minutes * 60L).plusMillis(millis);
                assertEquals(expected.higher(after), cron.next(after), () -> "'" + line + "' after " + after);
            }
        }
    }
}
