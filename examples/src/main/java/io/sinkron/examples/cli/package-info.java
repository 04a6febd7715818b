/**
 * The commands of the command line, on picocli: {@code server} and {@code demo} run nodes, the others are clients of the HTTP API.
 * Every option may also come from the environment or from a properties file ({@code OptionSources}). Wrong usage ends with 2,
 * a failure with 1, each with one line on the error stream.
 */
package io.sinkron.examples.cli;
