package io.sinkron.examples.demo;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;

/** The output of the tour: chapters, checks, and the number of successful checks. Not thread-safe. */
final class Report {
    /** The program writes UTF-8, but a console of Windows expects its own code page, which agrees only on ASCII. */
    private static final boolean IS_ASCII_ONLY =
            System.getProperty("os.name", "").startsWith("Windows");

    private final PrintStream out;
    private final String heldMark;
    private final String failedMark;
    private final long began = System.nanoTime();
    private int chapters;
    private int held;
    private int failed;

    Report(PrintStream out) {
        this(out, IS_ASCII_ONLY);
    }

    Report(PrintStream out, boolean isAsciiOnly) {
        this.out = out;
        this.heldMark = isAsciiOnly ? "+" : "✓";
        this.failedMark = isAsciiOnly ? "X" : "✗";
    }

    /** Begins a chapter. */
    void chapter(String title, String explanation) {
        chapters++;
        out.println();
        out.println(chapters + ". " + title);
        say(explanation);
    }

    /** A line that checks nothing. */
    void say(String text) {
        text.lines().forEach(line -> out.println("   " + line));
    }

    /** Prints a check: the expectation, the result, and whether they agree. */
    void check(String expected, String seen, boolean isSame) {
        if (isSame) {
            held++;
        } else {
            failed++;
        }
        out.println("   " + (isSame ? heldMark : failedMark) + " expected: " + expected);
        out.println("     saw:      " + seen);
    }

    /** A chapter could not be played to its end. */
    void broken(Throwable failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        check("the chapter runs to its end", cause.toString(), false);
    }

    /** Ends the tour. */
    boolean end() {
        out.println();
        String seconds = String.format(Locale.ROOT, "%.1f s", (System.nanoTime() - began) / 1e9);
        out.println(
                failed == 0
                        ? "All " + held + " checks held, in " + seconds + "."
                        : failed + " of " + (held + failed) + " checks failed, in " + seconds + ".");
        return failed == 0;
    }

    /** Returns a readable duration. */
    static String seconds(Duration duration) {
        return String.format(Locale.ROOT, "%.2f s", duration.toMillis() / 1e3);
    }
}
