package io.sinkron.transport.inmemory.pause;

import java.util.function.Consumer;

/** Receives the calls that {@link PausingLoader} has inserted into the library. */
public final class PausePoints {
    static volatile Consumer<String> observer = point -> {};

    private PausePoints() {}

    /** Reports that the calling thread is about to synchronize with others. */
    public static void reach(String point) {
        observer.accept(point);
    }
}
