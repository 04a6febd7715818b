package io.sinkron.machine.image;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Consumer;

/**
 * The elements of a table in order of insertion. An image can be taken of them while they change.
 *
 * <pre>
 *   changes(e)  call before a field of an element is set: if the open image lacks the element, it is written as it is
 *   remove(e)   likewise
 *   add(e)      new elements are not part of an open image
 *   clear()     the open image keeps the elements and writes them later, so that clearing a large table is as cheap as a small one
 * </pre>
 *
 * All operations take constant time, and no more than a comparison while no image is open. Not thread-safe.
 *
 * @param <E> the elements
 */
public final class ImageList<E extends ImageList.ImageElement<E>> extends ImageWalk.Part implements Iterable<E> {
    private final ImageWalk walk;
    private final Consumer<E> writer;
    private E first;
    private E last;
    private long lastNumber;
    /** The next element of the walk; null before the walk enters this list and after it has left. */
    private E next;

    /**
     * Creates an empty list.
     *
     * @param walk the walk of the list's table
     * @param writer writes an element to the open image
     */
    public ImageList(ImageWalk walk, Consumer<E> writer) {
        this.walk = walk;
        this.writer = writer;
    }

    @Override
    public boolean isEmpty() {
        return first == null;
    }

    /** Returns the oldest element; null if there is none. */
    public E first() {
        return first;
    }

    /** Adds an element at the end. */
    public void add(E element) {
        add(element, nextNumber());
    }

    /** Returns the number that {@link #add(ImageElement)} gives next. */
    public long nextNumber() {
        return lastNumber + 1;
    }

    /** Adds an element from a loaded image with its earlier number. {@link #sort} then restores the order. */
    public void add(E element, long number) {
        element.number = number;
        element.image = walk.image();
        element.previous = last;
        element.next = null;
        if (last == null) {
            first = element;
        } else {
            last.next = element;
        }
        last = element;
        lastNumber = Math.max(lastNumber, number);
    }

    /** Call this before an element of this list changes. */
    public void changes(E element) {
        walk.countChange();
        write(element);
    }

    private void write(E element) {
        if (element.image != walk.image() && walk.isOpen()) {
            element.image = walk.image();
            writer.accept(element);
        }
    }

    /** Removes an element. */
    public void remove(E element) {
        changes(element);
        if (next == element) {
            next = element.next;
        }
        if (element.previous == null) {
            first = element.next;
        } else {
            element.previous.next = element.next;
        }
        if (element.next == null) {
            last = element.previous;
        } else {
            element.next.previous = element.previous;
        }
        element.previous = null;
        element.next = null;
    }

    /** Removes all elements; they must not change afterwards. */
    public void clear() {
        if (walk.isOpen()) {
            ImageList<E> cleared = new ImageList<>(walk, writer);
            cleared.first = next == null ? first : next;
            walk.add(cleared);
        }
        first = null;
        last = null;
        next = null;
    }

    /** Sorts the elements by their numbers, because an image has them in any order. */
    public void sort() {
        boolean isSorted = true;
        for (E element = first; element != null && element.next != null; element = element.next) {
            isSorted &= element.number < element.next.number;
        }
        if (isSorted) {
            return;
        }
        List<E> all = new ArrayList<>();
        forEach(all::add);
        all.sort(Comparator.comparingLong(element -> element.number));
        first = null;
        last = null;
        all.forEach(element -> add(element, element.number));
    }

    @Override
    boolean walkOn() {
        E element = next == null ? first : next;
        while (element != null && walk.hasRoom()) {
            write(element);
            element = element.next;
        }
        next = element;
        return element == null;
    }

    @Override
    void leave() {
        next = null;
    }

    @Override
    public Iterator<E> iterator() {
        return new Iterator<>() {
            private E at = first;

            @Override
            public boolean hasNext() {
                return at != null;
            }

            @Override
            public E next() {
                if (at == null) {
                    throw new NoSuchElementException();
                }
                E element = at;
                at = element.next;
                return element;
            }
        };
    }

    /**
     * An element of an {@link ImageList}. It is in one list at a time.
     *
     * @param <E> the element's own type
     */
    public abstract static class ImageElement<E extends ImageElement<E>> {
        E previous;
        E next;
        long number;
        /**
         * The last image that doesn't need this element any more: the element was written to it, or was added after it
         * began.
         */
        int image;

        /** Creates an element that is in no list. */
        protected ImageElement() {}

        /** Returns its rank in its list: greater than those of all earlier elements. */
        public final long number() {
            return number;
        }
    }
}
