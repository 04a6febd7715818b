package io.sinkron.benchmarks.report;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Draws successful against offered calls, both as multiples of each system's own capacity. */
@NullMarked
final class OverloadChart {
    private static final List<String> STROKES = List.of(
            "stroke='#2f5bea'",
            "stroke='#2f5bea' stroke-dasharray='8 4'",
            "stroke='#2f5bea' stroke-dasharray='2 3'",
            "stroke='#c2571a'",
            "stroke='#667085' stroke-dasharray='8 4'");

    private final StringBuilder shapes = new StringBuilder();
    private int curves;

    record Point(double offered, double successful) {}

    OverloadChart() {
        for (int half = 0; half <= 3; half++) {
            shapes.append("<path d='M" + x(0) + " " + y(half / 2.0) + "H" + x(5) + "' stroke='#ddd'/>\n");
            text(x(0) - 8, y(half / 2.0) + 4, "end", String.format(Locale.ROOT, "%.1f", half / 2.0));
        }
        for (int factor = 0; factor <= 5; factor++) {
            text(x(factor), y(0) + 18, "middle", Integer.toString(factor));
        }
        text(x(0) - 30, 18, "start", "successful calls ÷ capacity");
        text(x(2.5), y(0) + 38, "middle", "offered calls ÷ capacity");
        text(x(5) + 20, y(1.5) + 4, "start", "system (capacity at " + SlowNetwork.MEGABITS + " Mbit/s)");
    }

    void add(String title, List<Point> points) {
        String stroke = STROKES.get(curves++ % STROKES.size());
        long legendY = y(1.5) + 24L * curves;
        String line = points.stream()
                .map(point -> x(point.offered) + " " + y(point.successful))
                .collect(Collectors.joining("L"));
        shapes.append("<path d='M" + line + "M" + (x(5) + 20) + " " + legendY + "h28' fill='none' stroke-width='2' "
                + stroke + "/>\n");
        points.forEach(point ->
                shapes.append("<circle cx='" + x(point.offered) + "' cy='" + y(point.successful) + "' r='2.5'/>\n"));
        text(x(5) + 54, legendY + 4, "start", title);
    }

    boolean isEmpty() {
        return curves == 0;
    }

    String svg() {
        return "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 770 300' width='770' font-family='sans-serif'"
                + " font-size='13'>\n<rect width='100%' height='100%' fill='#fff'/>\n" + shapes + "</svg>\n";
    }

    private void text(long x, long y, String anchor, String text) {
        shapes.append("<text x='" + x + "' y='" + y + "' text-anchor='" + anchor + "'>" + text + "</text>\n");
    }

    private static long x(double offered) {
        return Math.round(44 + 84 * offered);
    }

    private static long y(double successful) {
        return Math.round(250 - 140 * successful);
    }
}
