package io.sinkron.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Writes the report as a page: the marks, a summary and a chart for each contest, and all loads. Not thread-safe. */
final class Page {
    private static final int BAR_HEIGHT = 22;
    private static final int LABEL_WIDTH = 250;
    private static final int BARS_WIDTH = 430;
    private static final String CONDITIONS = "<!-- produced: conditions -->";
    private static final String DETAILS = "<!-- produced: contests -->";
    private static final String END = "<!-- end -->";

    private final Path file;
    private final List<String> conditions = new ArrayList<>();
    private final List<String> marks = new ArrayList<>();
    private final List<String> summaries = new ArrayList<>();
    private final List<String> loads = new ArrayList<>();
    private final Map<String, String> charts = new LinkedHashMap<>();

    Page(Path file) {
        this.file = file;
    }

    void addCondition(String line) {
        conditions.add(line);
    }

    void addMarks(List<Mark> more) {
        more.forEach(mark -> marks.add(mark.row()));
    }

    void addChart(String name, String title, String svg) {
        charts.put(name + ".svg", svg);
        summaries.addAll(List.of("", "### " + title, "", "![" + title + "](charts/" + name + ".svg)"));
    }

    /** Returns the table of marks. */
    String marks() {
        return "\n" + Mark.HEAD + "\n" + String.join("\n", marks);
    }

    /** Adds a contest's summary and its table of all loads, and returns the latter. */
    String add(Contest contest, Outcome outcome) {
        List<Result> best = contest.entries().stream()
                .flatMap(entry -> outcome.best(entry, Integer.MAX_VALUE).stream())
                .toList();
        summaries.addAll(List.of("", "### " + contest.title(), ""));
        List<Result> bars = bars(best);
        if (bars.size() > 1) {
            charts.put(contest.name() + ".svg", chart(bars));
            summaries.addAll(List.of("![Operations a second at the best load](charts/" + contest.name() + ".svg)", ""));
        }
        summaries.add("| system | an answer means | best, a second | at | p50 | p99 | one caller, a second | p50 |");
        summaries.add("|---|---|---|---|---|---|---|---|");
        best.forEach(result -> summaries.add(summary(result, outcome.best(result.entry(), 1))));
        outcome.failures()
                .forEach((entry, why) ->
                        summaries.addAll(List.of("", entry.name() + " was not measured: " + why + ".")));

        List<String> table = new ArrayList<>();
        table.add("| system | load | a second (slowest to fastest) | p50 | p99 | p99.9 | notes |");
        table.add("|---|---|---|---|---|---|---|");
        outcome.results().forEach(result -> table.add(row(result)));
        table.addAll(List.of("", circumstances(outcome)));
        loads.addAll(List.of("", "### " + contest.title(), ""));
        loads.addAll(table);
        return String.join("\n", table);
    }

    /** Returns the results that a chart can compare: no fixed rates, and no entries that got only light loads. */
    private static List<Result> bars(List<Result> best) {
        int widest =
                best.stream().mapToInt(result -> result.entry().widest()).max().orElse(0);
        return best.stream()
                .filter(result -> !result.pace().isOpen() && result.entry().widest() * 4 >= widest)
                .toList();
    }

    void addMemory(Map<String, Double> bytes) {
        summaries.addAll(List.of("", "### " + RedisMemory.NAME, "", "| | bytes a message |", "|---|---|"));
        bytes.forEach((name, each) -> summaries.add(String.format(Locale.ROOT, "| %s | %.0f |", name, each)));
    }

    private static String summary(Result best, Optional<Result> single) {
        return cells(
                best.entry().name(),
                best.entry().promise(),
                count(best.perSecond().median()) + best.caveat(),
                best.pace().text(),
                time(best.median(Window::p50)),
                time(best.median(Window::p99)),
                single.map(result -> count(result.perSecond().median())).orElse(""),
                single.map(result -> time(result.median(Window::p50))).orElse(""));
    }

    private static String row(Result result) {
        List<String> notes = new ArrayList<>();
        if (result.failed() > 0) {
            notes.add(result.failed() + " operations failed");
        }
        if (result.isCompiling()) {
            notes.add("still compiling, " + count(result.median(Window::compilingMillis)) + " ms a window");
        }
        if (result.entry().needsServers()) {
            notes.add(String.format(Locale.ROOT, "the driver uses %.2f processors", result.median(Window::processors)));
        }
        if (result.pace().inFlight() == 1) {
            notes.add("the caller allocates " + count(result.median(Window::callerBytes)) + " B");
        }
        Result.Spread speed = result.perSecond();
        return cells(
                result.entry().name(),
                result.pace().text(),
                "**" + count(speed.median()) + "** (" + count(speed.min()) + " to " + count(speed.max()) + ")",
                time(result.median(Window::p50)),
                time(result.median(Window::p99)),
                time(result.median(Window::p999)),
                String.join("; ", notes));
    }

    private static String circumstances(Outcome outcome) {
        return String.format(
                Locale.ROOT,
                "Warm-up: %s. The machine took %s to sync 4 KiB, and %s for a round trip over loopback.",
                outcome.warmUpSeconds().entrySet().stream()
                        .map(jvm -> jvm.getKey() + " " + jvm.getValue() + " s")
                        .collect(Collectors.joining("; ")),
                time(outcome.limits().forceMicros()),
                time(outcome.limits().roundTripMicros()));
    }

    private static String cells(String... cells) {
        return "| " + String.join(" | ", cells) + " |";
    }

    private static String count(double value) {
        return String.format(Locale.ROOT, "%,.0f", value);
    }

    private static String time(double micros) {
        return Mark.Figure.time(micros).text();
    }

    private static String chart(List<Result> results) {
        double most = results.stream()
                .mapToDouble(result -> result.perSecond().max())
                .max()
                .orElse(1);
        int width = LABEL_WIDTH + BARS_WIDTH + 90;
        StringBuilder svg = new StringBuilder(String.format(
                Locale.ROOT,
                "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" width=\"%d\" font-family=\"sans-serif\" font-size=\"13\">%n<rect width=\"100%%\" height=\"100%%\" fill=\"#fff\"/>%n",
                width,
                results.size() * BAR_HEIGHT + 12,
                width));
        for (int i = 0; i < results.size(); i++) {
            Result.Spread speed = results.get(i).perSecond();
            int y = 6 + i * BAR_HEIGHT;
            double scale = BARS_WIDTH / most;
            svg.append(String.format(
                    Locale.ROOT,
                    "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text><rect x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"14\" fill=\"%s\"/>"
                            + "<path d=\"M%.1f %dH%.1f\" stroke=\"#333\"/><text x=\"%.1f\" y=\"%d\" fill=\"#555\">%,.0f</text>%n",
                    LABEL_WIDTH - 8,
                    y + 12,
                    results.get(i).entry().name(),
                    LABEL_WIDTH,
                    y + 1,
                    speed.median() * scale,
                    results.get(i).entry().name().startsWith("Sinkron") ? "#2f5bea" : "#b9c2d3",
                    LABEL_WIDTH + speed.min() * scale,
                    y + 8,
                    LABEL_WIDTH + speed.max() * scale,
                    LABEL_WIDTH + speed.max() * scale + 6,
                    y + 12,
                    speed.median()));
        }
        return svg.append("</svg>\n").toString();
    }

    /** Writes the page, and the charts into a folder {@code charts} beside it. Text outside the page's markers stays. */
    void write() throws IOException {
        Path folder = Files.createDirectories(file.toAbsolutePath().resolveSibling("charts"));
        for (Map.Entry<String, String> chart : charts.entrySet()) {
            Files.writeString(folder.resolve(chart.getKey()), chart.getValue());
        }
        List<String> page = new ArrayList<>(Files.exists(file) ? Files.readAllLines(file) : List.of("# Benchmarks"));
        replace(page, CONDITIONS, conditions);
        List<String> details = new ArrayList<>(List.of("", "## Marks", marks(), "", "## Each system at its best"));
        details.addAll(summaries);
        details.addAll(List.of("", "## All loads"));
        details.addAll(loads);
        replace(page, DETAILS, details);
        Files.write(file, page);
    }

    private static void replace(List<String> page, String marker, List<String> lines) {
        if (!page.contains(marker)) {
            page.addAll(List.of("", marker, END));
        }
        List<String> rest = page.subList(page.indexOf(marker) + 1, page.size());
        rest.subList(0, rest.indexOf(END)).clear();
        rest.addAll(0, lines);
    }
}
