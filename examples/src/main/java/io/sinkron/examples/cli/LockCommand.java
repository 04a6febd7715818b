package io.sinkron.examples.cli;

import io.sinkron.common.Limits;
import io.sinkron.lock.LockRequest;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code lock}: clients of the lock manager. */
@Command(
        name = "lock",
        description = "Runs a command under a lock, and inspects locks and scheduled jobs.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            LockCommand.Run.class,
            LockAdminCommands.ListAll.class,
            LockAdminCommands.Show.class,
            LockAdminCommands.Release.class,
            TickCommands.Show.class,
            TickCommands.Forget.class
        })
final class LockCommand {
    @Mixin
    private CommonOptions common;

    /** {@code lock run NAME -- CMD}. */
    @Command(
            name = "run",
            description =
                    "Runs a command while it holds a lock, and exits with the command's status. The command finds the"
                            + " fencing token in SINKRON_FENCING_TOKEN.")
    static final class Run extends ClientCommand {

        @Option(
                names = "--shared",
                description = "Takes the lock in shared mode, which allows other shared holders at the same time.")
        private boolean shared;

        @Option(
                names = "--wait-ms",
                converter = OptionValues.Millis.class,
                defaultValue = "30000",
                paramLabel = "MS",
                description = "How long to wait for the lock. Default: ${DEFAULT-VALUE}")
        private long waitMillis;

        @Option(
                names = "--ttl-ms",
                converter = OptionValues.Millis.class,
                defaultValue = "30000",
                paramLabel = "MS",
                description = "How long the lock stays held after this process dies or loses contact with all"
                        + " servers. Default: ${DEFAULT-VALUE}")
        private long ttlMillis;

        @Parameters(index = "0", paramLabel = "NAME", description = "The lock.")
        private String name;

        @Parameters(
                index = "1..*",
                arity = "1..*",
                paramLabel = "CMD",
                converter = AsGiven.class,
                description = "The command, after --.")
        private List<String> command;

        @Override
        public Integer call() throws InterruptedException {
            HeldLock.Wanted wanted = new HeldLock.Wanted(
                    name,
                    shared ? "shared" : "exclusive",
                    within("--wait-ms", waitMillis, 0, LockRequest.MAX_WAIT.toMillis()),
                    within("--ttl-ms", ttlMillis, Limits.MIN_SESSION_MILLIS, Limits.MAX_SESSION_MILLIS));
            return new LockedRun(client.client(), wanted, command, err()).run();
        }

        private Duration within(String option, long millis, long min, long max) {
            if (millis < min || millis > max) {
                throw new ParameterException(
                        spec.commandLine(),
                        "Invalid value for option '" + option + "': " + millis + " is not within " + min + " to "
                                + max);
            }
            return Duration.ofMillis(millis);
        }
    }

    /** An argument of the command, passed on byte for byte. */
    static final class AsGiven implements ITypeConverter<String> {
        @Override
        public String convert(String argument) {
            return argument;
        }
    }
}
