package io.sinkron.examples.cli;

import picocli.CommandLine.Option;

/** The options of every command. */
final class CommonOptions {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A properties file with options. Its keys are the option names without the leading dashes.")
    private String config;

    @Option(names = "--help", usageHelp = true, description = "Shows this text.")
    private boolean help;
}
