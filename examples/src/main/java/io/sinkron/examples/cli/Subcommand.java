package io.sinkron.examples.cli;

import java.io.PrintStream;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that picocli creates and calls. It returns its exit status. */
@NullMarked
abstract class Subcommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    CommandSpec spec;

    final Streams streams() {
        return ((Cli.RootCommand) spec.root().userObject()).streams;
    }

    final PrintStream out() {
        return streams().out();
    }

    final PrintStream err() {
        return streams().err();
    }
}
