package io.sinkron.machine.image;

import io.sinkron.machine.image.ImageWalk.ImageRecord;
import java.util.ArrayDeque;

/**
 * The images of one table, one after another: the output of the latest one, and the lists that are still to be written.
 * All lists of a table share one walk. Not thread-safe.
 */
public final class ImageWalk {
    /** A part of the table that the walk visits element by element: an {@link ImageList}. */
    public abstract static class Part {
        Part() {}

        /** Whether there is nothing to visit. */
        public abstract boolean isEmpty();

        /** Continues the walk until the slice is full. Returns whether all elements have been visited. */
        abstract boolean walkOn();

        /** Ends the walk through this part. */
        abstract void leave();
    }

    /** Only the first one may be partly written. */
    private final ArrayDeque<Part> lists = new ArrayDeque<>();

    private ImageSink sink;
    private int image;

    private long changes;

    /** Creates a walk before the first image. */
    public ImageWalk() {}

    /**
     * Begins an image of the present table; an incomplete earlier one is given up. The caller then adds the image's
     * lists.
     */
    public void begin(ImageSink to) {
        if (!lists.isEmpty()) {
            lists.peek().leave();
            lists.clear();
        }
        image++;
        sink = to;
    }

    /** Whether an image has begun and isn't complete. */
    boolean isOpen() {
        return sink != null;
    }

    /** Returns the number of the latest image; 0 before the first. */
    int image() {
        return image;
    }

    void countChange() {
        changes++;
    }

    /** Returns how often an element of the table was changed or removed: a measure of work, and no part of the state. */
    public long changes() {
        return changes;
    }

    /** Adds a list to the open image. */
    public void add(Part list) {
        if (!list.isEmpty()) {
            lists.add(list);
        }
    }

    /** Writes a record of the open image. */
    public void write(ImageRecord record) {
        sink.write(record);
    }

    /** Whether the present slice goes on. */
    boolean hasRoom() {
        return sink.hasRoom();
    }

    /** Writes the next slice. Returns whether the image is complete, and then closes it. */
    public boolean writeSlice() {
        while (!lists.isEmpty()) {
            if (!lists.peek().walkOn()) {
                return false;
            }
            lists.remove();
        }
        sink = null;
        return true;
    }

    /**
     * Marks a part of an image: one element of a table, or its head. Each table's package has its own records.
     * Immutable.
     */
    public interface ImageRecord {}

    /** Receives an image, record by record. */
    public interface ImageSink {
        /** Takes the next record. It belongs to the image even if there is no room. */
        void write(ImageRecord record);

        /**
         * Whether the present slice continues. Called before each visited element, so that an implementation may count
         * them.
         */
        boolean hasRoom();
    }
}
