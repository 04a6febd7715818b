package io.sinkron.examples.cli;

import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Mixin;

/** A command that calls the HTTP API of a running cluster. */
@NullMarked
abstract class ClientCommand extends Subcommand {
    @Mixin
    ClientOptions client = new ClientOptions();
}
