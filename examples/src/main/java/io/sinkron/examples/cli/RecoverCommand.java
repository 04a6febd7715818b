package io.sinkron.examples.cli;

import io.sinkron.ClusterRecovery;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cluster recover DIR}: restores a cluster after a majority was lost for good. See docs/backup.md. */
@Command(
        name = "recover",
        description = {
            "Shows what data a new cluster of only this node would have. With --write, creates that cluster.",
            "Use it on a stopped node after a majority of the voters has been lost permanently."
        })
final class RecoverCommand extends Subcommand {
    private static final String WRITE = "--write";

    @Mixin
    private CommonOptions common;

    @Mixin
    private LogDirectory directory;

    @Option(
            names = WRITE,
            description = "Makes the change instead of only showing it. Accepted only on the command line, not"
                    + " from an environment variable or a file.")
    private boolean ignored;

    @Override
    public Integer call() throws IOException {
        boolean isWrite = spec.commandLine().getParseResult().hasMatchedOption(WRITE);
        ClusterRecovery.Plan plan = directory.use(
                disk -> isWrite ? ClusterRecovery.recover(directory.path()) : ClusterRecovery.plan(directory.path()));
        print(plan, isWrite, out());
        return 0;
    }

    private static void print(ClusterRecovery.Plan plan, boolean isDone, PrintStream out) {
        out.printf(
                Locale.ROOT,
                "the log of %s ends at entry %d, term %d%s%n",
                plan.node(),
                plan.lastIndex(),
                plan.lastTerm(),
                plan.lastStampMillis() == 0 ? "" : ", " + Instant.ofEpochMilli(plan.lastStampMillis()));
        if (!plan.wasVoter()) {
            out.println(
                    "warning: this disk had no vote in the old cluster; its log may lack more than the last moments");
        }
        out.println("the other voters of the old cluster: " + (plan.lost().isEmpty() ? "none" : plan.lost()));
        out.printf(
                Locale.ROOT,
                "%s: make %s the only member of a new cluster%s%n",
                isDone ? "done" : "would",
                plan.node(),
                isDone ? ", id " + Long.toHexString(plan.cluster()) : "");
        out.println(
                isDone
                        ? "start " + plan.node() + ", then add nodes with empty directories"
                        : "nothing was changed; copy the directory, make sure that the other voters never start again,"
                                + " then run it with " + WRITE);
    }
}
