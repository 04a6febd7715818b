package io.sinkron.examples.launcher;

import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Loads the classes that the usual commands need, for an ahead-of-time cache without those of a server. */
@NullMarked
public final class CommandTraining {
    private CommandTraining() {}

    /** Calls the node whose URL is the only argument, and exits with 0 if all commands succeed. */
    public static void main(String[] arguments) {
        boolean isDone = Stream.of(
                        "queue send training text",
                        "queue receive training --json --ack",
                        "cache put training text",
                        "cache get training",
                        "lock list",
                        "cluster status")
                .allMatch(command -> Training.run(command + " --url " + arguments[0]));
        System.exit(isDone ? 0 : 1);
    }
}
