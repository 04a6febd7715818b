package io.sinkron.examples.cli;

import io.sinkron.examples.cli.LoadCommand.Service;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/** The results of a load test: a table, and on demand a self-contained page with a chart. Not thread-safe. */
final class LoadReport {
    /** The resolution of latencies. */
    static final long MIN_NANOS = 1_000;

    /** The longest latency. */
    static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final String PAGE = """
        <!doctype html>
        <html lang="en"><meta charset="utf-8"><title>%1$s</title>
        <style>
        body { font: 15px system-ui, sans-serif; margin: 2em auto; max-width: 900px; color-scheme: light dark }
        table { border-collapse: collapse; margin: 1em 0 } th, td { padding: .3em 1em; text-align: right }
        th:first-child { text-align: left } text { fill: currentColor; font-size: 12px }
        </style>
        <h1>%1$s</h1>
        <p>Latencies count from the time at which a request was due. Milliseconds, on a logarithmic scale, for each second of the test.</p>
        %2$s
        <table><tr><th><th>requests<th>p50<th>p99<th>p99.9<th>max
        %3$s</table>
        <h2>Errors</h2>
        %4$s
        </html>
        """;

    private static final double NANOS_PER_MILLI = 1e6;
    private static final int WIDTH = 900;
    private static final int HEIGHT = 320;
    private static final int LEFT = 60;
    private static final int BOTTOM = 30;

    /** The chart's lines: solid, dashed and dotted, so that they are told apart without colours. */
    private static final List<Line> LINES = List.of(
            new Line("p50", "#2563eb", "", Second::p50),
            new Line("p99", "#b45309", "6 3", Second::p99),
            new Line("p99.9", "#b91c1c", "2 3", Second::p999));

    private record Line(String name, String colour, String dashes, ToDoubleFunction<Second> value) {}

    private final Map<Service, Histogram> byService = new EnumMap<>(Service.class);
    private final List<Second> seconds = new ArrayList<>();

    /**
     * One second of the test; latencies in milliseconds.
     *
     * @param errors so far, by code
     */
    record Second(int number, long count, double p50, double p99, double p999, Map<String, Long> errors) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%4d s  %7d/s  p50 %8.2f ms  p99 %8.2f ms  p99.9 %8.2f ms%s",
                    number,
                    count,
                    p50,
                    p99,
                    p999,
                    errors.isEmpty() ? "" : "  errors " + errors);
        }
    }

    /** Returns an empty histogram. All have the same buckets, which makes adding them cheap. */
    static Histogram newHistogram() {
        return new Histogram(MIN_NANOS, MAX_NANOS, 3);
    }

    /** All latencies of a service so far. */
    Histogram of(Service service) {
        return byService.computeIfAbsent(service, each -> newHistogram());
    }

    /** Adds a second, and returns it. */
    Second add(Histogram all, Map<String, Long> errors) {
        Second second = new Second(
                seconds.size() + 1, all.getTotalCount(), millis(all, 50), millis(all, 99), millis(all, 99.9), errors);
        seconds.add(second);
        return second;
    }

    private static double millis(Histogram histogram, double percentile) {
        return histogram.getValueAtPercentile(percentile) / NANOS_PER_MILLI;
    }

    void print(PrintStream out, Map<String, Long> errors) {
        out.printf(
                Locale.ROOT, "%n%-6s %10s %10s %10s %10s %10s   (ms)%n", "", "requests", "p50", "p99", "p99.9", "max");
        byService.forEach((service, histogram) -> {
            if (histogram.getTotalCount() > 0) {
                out.printf(
                        Locale.ROOT,
                        "%-6s %10d %10.2f %10.2f %10.2f %10.2f%n",
                        service,
                        histogram.getTotalCount(),
                        millis(histogram, 50),
                        millis(histogram, 99),
                        millis(histogram, 99.9),
                        histogram.getMaxValue() / NANOS_PER_MILLI);
            }
        });
        errors.forEach((code, count) -> out.printf(Locale.ROOT, "%-24s %d%n", code, count));
        out.println(errors.isEmpty() ? "no errors" : "");
    }

    /** The page. */
    String html(String title, Map<String, Long> errors) {
        StringBuilder rows = new StringBuilder();
        byService.forEach((service, histogram) -> {
            if (histogram.getTotalCount() > 0) {
                rows.append(String.format(
                        Locale.ROOT,
                        "<tr><th>%s<td>%d<td>%.2f<td>%.2f<td>%.2f<td>%.2f%n",
                        service,
                        histogram.getTotalCount(),
                        millis(histogram, 50),
                        millis(histogram, 99),
                        millis(histogram, 99.9),
                        histogram.getMaxValue() / NANOS_PER_MILLI));
            }
        });
        StringBuilder failed = new StringBuilder();
        errors.forEach((code, count) -> failed.append("<tr><th>" + code + "<td>" + count + "\n"));
        return String.format(
                Locale.ROOT,
                PAGE,
                title,
                chart(),
                rows,
                failed.isEmpty() ? "<p>None.</p>" : "<table><tr><th>code<th>requests\n" + failed + "</table>");
    }

    private String chart() {
        double most = seconds.stream().mapToDouble(Second::p999).max().orElse(1);
        int decades = (int) Math.max(1, Math.ceil(Math.log10(Math.max(most, 0.2)) + 1));
        StringBuilder svg = new StringBuilder("<svg viewBox=\"0 0 " + WIDTH + " " + HEIGHT + "\" role=\"img\">\n");
        for (int i = 0; i <= decades; i++) {
            double value = Math.pow(10, i - 1);
            svg.append(String.format(
                    Locale.ROOT,
                    "<path d=\"M%d %.1fH%d\" stroke=\"#8884\"/><text x=\"4\" y=\"%.1f\">%s ms</text>%n",
                    LEFT,
                    y(value, decades),
                    WIDTH,
                    y(value, decades) + 4,
                    value < 1 ? "0.1" : String.valueOf((long) value)));
        }
        for (int i = 0; i < LINES.size(); i++) {
            Line line = LINES.get(i);
            StringBuilder points = new StringBuilder();
            for (Second second : seconds) {
                if (second.count() > 0) {
                    double x = LEFT
                            + (double) (WIDTH - LEFT - 10) * (second.number() - 1) / Math.max(1, seconds.size() - 1);
                    points.append(String.format(
                            Locale.ROOT, "%.1f,%.1f ", x, y(line.value().applyAsDouble(second), decades)));
                }
            }
            svg.append(String.format(
                    Locale.ROOT,
                    "<polyline points=\"%1$s\" fill=\"none\" stroke=\"%2$s\" stroke-width=\"2\" stroke-dasharray=\"%3$s\"/>"
                            + "<path d=\"M%4$d %5$dh30\" stroke=\"%2$s\" stroke-width=\"2\" stroke-dasharray=\"%3$s\"/>"
                            + "<text x=\"%6$d\" y=\"%7$d\">%8$s</text>%n",
                    points,
                    line.colour(),
                    line.dashes(),
                    LEFT + i * 110,
                    HEIGHT - 8,
                    LEFT + i * 110 + 36,
                    HEIGHT - 4,
                    line.name()));
        }
        return svg + "</svg>";
    }

    /** From 0.1 ms at the bottom, a decade after the other. */
    private static double y(double millis, int decades) {
        double share = (Math.log10(Math.max(millis, 0.1)) + 1) / decades;
        return (HEIGHT - BOTTOM) - share * (HEIGHT - BOTTOM - 15);
    }
}
