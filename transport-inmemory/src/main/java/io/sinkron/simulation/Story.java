package io.sinkron.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * The story of a failure: the shortest run found that still breaks the same invariant, as a timeline. Immutable.
 *
 * @see SimulationFailure#story
 */
public final class Story {
    private static final int WHO_WIDTH = 18;

    private final Headline headline;
    private final List<Lane> lanes;
    private final List<Entry> entries;

    /**
     * @param headline names the broken invariant and the size of the shortened run
     * @param lanes the nodes, each followed by its clients
     * @param entries in any order; those of one instant in the order of their beginning
     */
    Story(Headline headline, List<Lane> lanes, List<Entry> entries) {
        this.headline = Objects.requireNonNull(headline, "headline");
        this.lanes = List.copyOf(lanes);
        List<Entry> sorted = new ArrayList<>(entries);
        sorted.sort(Comparator.comparingLong(Entry::fromNanos));
        this.entries = List.copyOf(sorted);
    }

    /**
     * The failure that the story tells.
     *
     * @param invariant its name
     * @param detail the values that break it; may have several lines
     * @param atNanos when it was seen
     * @param seed the run's seed
     * @param size how small the run is, in a sentence
     * @param replay how to see it again
     */
    record Headline(String invariant, String detail, long atNanos, long seed, String size, String replay) {}

    /**
     * A line in the timeline.
     *
     * @param name of the node or the client
     * @param isNode whether it is a node; otherwise a client in the process of the last node before it
     */
    record Lane(String name, boolean isNode) {}

    /** Kinds of entries. */
    enum Kind {
        /** A node starts or is gone. */
        PROCESS,
        /** Something is broken for a while. */
        FAULT,
        /** A client's step. */
        STEP,
        /** A call of a client, to the cluster or to something outside of it. */
        CALL,
        /** A client believes for a while that it holds a lock. */
        HOLD,
        /** A client's own words. */
        NOTE
    }

    /**
     * Something that happened.
     *
     * @param kind its kind
     * @param lane to which lane it belongs
     * @param fromNanos when it began
     * @param toNanos when it ended; the same for an instant
     * @param text what happened
     * @param outcome how it ended; empty if that says nothing
     */
    record Entry(Kind kind, int lane, long fromNanos, long toNanos, String text, String outcome) {
        /** Whether it is listed; the others are only drawn. */
        boolean isTold() {
            return kind != Kind.HOLD;
        }
    }

    Headline headline() {
        return headline;
    }

    List<Lane> lanes() {
        return lanes;
    }

    List<Entry> entries() {
        return entries;
    }

    /** {@return the story as plain text, about a line for each event} */
    public String text() {
        StringBuilder text = new StringBuilder();
        text.append("BROKEN: ").append(headline.invariant).append('\n');
        headline.detail.lines().forEach(line -> text.append("  ").append(line).append('\n'));
        text.append('\n').append(headline.size).append("\n\n");
        line(text, "time", "who", "what happened");
        boolean isToldBroken = false;
        for (Entry entry : entries) {
            if (!isToldBroken && entry.fromNanos > headline.atNanos) {
                broken(text);
                isToldBroken = true;
            }
            if (entry.isTold()) {
                line(text, seconds(entry.fromNanos), who(entry), sentence(entry));
            }
        }
        if (!isToldBroken) {
            broken(text);
        }
        return text.append('\n').append(headline.replay).append('\n').toString();
    }

    private void broken(StringBuilder text) {
        line(text, seconds(headline.atNanos), ">>> BROKEN", headline.invariant);
    }

    private static void line(StringBuilder text, String time, String who, String what) {
        text.append(String.format(Locale.ROOT, "%12s  %-" + WHO_WIDTH + "s  %s%n", time, who, what));
    }

    private String who(Entry entry) {
        Lane lane = lanes.get(entry.lane);
        return lane.isNode ? lane.name : lane.name + " on " + nodeOf(entry.lane);
    }

    /** The name of the node in whose process a lane is. */
    String nodeOf(int lane) {
        int node = lane;
        while (!lanes.get(node).isNode) {
            node--;
        }
        return lanes.get(node).name;
    }

    private static String sentence(Entry entry) {
        String indent =
                entry.kind == Kind.CALL || entry.kind == Kind.NOTE ? "  " : entry.kind == Kind.FAULT ? "! " : "";
        return indent + entry.text + outcome(entry);
    }

    /** How an entry ended, and when. A call always shows its end, which tells with what it overlaps. */
    static String outcome(Entry entry) {
        long nanos = entry.toNanos - entry.fromNanos;
        boolean isCall = entry.kind == Kind.CALL;
        boolean isLong = nanos >= (entry.kind == Kind.STEP ? 1_000_000_000 : 100_000_000);
        String end =
                isCall && nanos == 0 ? " (at once)" : isCall || isLong ? " (until " + seconds(entry.toNanos) + ")" : "";
        return (entry.outcome.isEmpty() ? "" : " -> " + entry.outcome) + end;
    }

    static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.3f s", nanos / 1e9);
    }

    /** {@return the story as one HTML file with a drawing, which needs no other file} */
    public String html() {
        return new StoryPage(this).html();
    }

    /**
     * Writes the HTML file, and its directory if need be.
     *
     * @param file where to
     * @return the file
     * @throws UncheckedIOException if it can't be written
     */
    public Path save(Path file) {
        try {
            Path absolute = file.toAbsolutePath();
            Path directory = absolute.getParent();
            if (directory != null) {
                Files.createDirectories(directory);
            }
            return Files.writeString(absolute, html());
        } catch (IOException e) {
            throw new UncheckedIOException("the simulation's story can't be written to " + file, e);
        }
    }

    /** The same as {@link #text}. */
    @Override
    public String toString() {
        return text();
    }
}
