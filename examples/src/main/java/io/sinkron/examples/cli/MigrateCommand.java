package io.sinkron.examples.cli;

import io.sinkron.NodeId;
import io.sinkron.examples.migrate.Migration;
import io.sinkron.examples.migrate.MigrationPlan;
import io.sinkron.examples.migrate.MigrationPlan.External;
import io.sinkron.redis.RedisOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code migrate}: converts the data of a stopped cluster from before release 0.1.0 to this release's format. */
@Command(
        name = "migrate",
        description = {
            "Makes new data directories and Redis keys from those of a cluster from before release 0.1.0.",
            "Stop all nodes, bring their directories to one machine, and run this once. The old data stays as it is."
                    + " After an interruption, run it again."
        })
@NullMarked
@SuppressWarnings({"NullAway.Init", "UnusedVariable"}) // Picocli sets the fields, and reads the common options.
final class MigrateCommand extends Subcommand {
    private static final int LOCK_LIMITS = 10;

    @Mixin
    private CommonOptions common;

    @Parameters(
            arity = "1..*",
            paramLabel = "ID=DIR",
            description = "Each node's name and old data directory. A majority of the voters is enough.")
    private List<String> directories;

    @Option(names = "--old-jar", required = true, paramLabel = "FILE", description = "The jar that wrote the data.")
    private Path oldJar;

    @Option(
            names = "--peers",
            required = true,
            paramLabel = "ID=HOST:PORT,...",
            description = "The --peers of the old servers.")
    private Peers peers;

    @Option(
            names = "--to",
            required = true,
            paramLabel = "DIR",
            description = "The directory to create. It gets a data directory for each member.")
    private Path target;

    @Option(names = "--redis", paramLabel = "URI", description = "The --redis of the old servers.")
    private @Nullable RedisUri redis;

    @Option(
            names = "--redis-prefix",
            converter = OptionValues.Name.class,
            paramLabel = "PREFIX",
            description = "Needed with --redis: the unused prefix that the keys are copied to.")
    private @Nullable String newPrefix;

    @Option(
            names = "--old-redis-prefix",
            converter = OptionValues.Name.class,
            paramLabel = "PREFIX",
            defaultValue = "sinkron",
            description = "The prefix of the old keys. Default: ${DEFAULT-VALUE}")
    private String oldPrefix;

    @Option(
            names = "--external",
            paramLabel = "none|queues|cache|both",
            description = "What the old cluster stored outside its log. Needed only if that can't be detected"
                    + " from the data.")
    private @Nullable String external;

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            defaultValue = "sinkron",
            description = "For embedded nodes: the cluster's name. Default: ${DEFAULT-VALUE}")
    private String cluster;

    @Option(
            names = "--old-lock-limits",
            split = OptionValues.COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "N",
            description = "For embedded nodes that set them: the ten components of their LockLimits, in order.")
    private List<Integer> lockLimits = List.of();

    @Override
    public Integer call() throws IOException {
        MigrationPlan plan;
        try {
            plan = plan();
        } catch (IllegalArgumentException wrong) {
            throw new ParameterException(spec.commandLine(), wrong.getMessage(), wrong);
        }
        Migration.run(plan).forEach(out()::println);
        return 0;
    }

    private MigrationPlan plan() {
        SortedMap<NodeId, String> addresses = new TreeMap<>();
        peers.addresses().forEach((node, address) -> addresses.put(node, address.toString()));
        require(
                lockLimits.isEmpty() || lockLimits.size() == LOCK_LIMITS,
                "--old-lock-limits has " + lockLimits.size() + " numbers, but must have " + LOCK_LIMITS);
        return new MigrationPlan(oldJar, addresses, directories(), target, cluster, keys(), external(), lockLimits);
    }

    private SortedMap<NodeId, Path> directories() {
        SortedMap<NodeId, Path> named = new TreeMap<>();
        for (String directory : directories) {
            int equals = directory.indexOf('=');
            require(
                    equals > 0,
                    "'" + directory + "' is not of the form ID=DIR: an old directory doesn't name its node");
            NodeId node = NodeId.of(directory.substring(0, equals));
            Path before = named.put(node, ProcessText.path(directory.substring(equals + 1)));
            require(before == null, "the node '" + node + "' appears twice");
        }
        return named;
    }

    private Optional<MigrationPlan.Redis> keys() {
        if (redis == null) {
            return Optional.empty();
        }
        String from = RedisOptions.DEFAULT.withPrefix(oldPrefix).prefix();
        String to = newPrefix == null
                ? from
                : RedisOptions.DEFAULT.withPrefix(newPrefix).prefix();
        require(
                !to.equals(from) && !(to + ":").startsWith(from + ":mem:"),
                "--redis needs a --redis-prefix for the migrated keys that doesn't overlap the old keys '" + from
                        + ":…', such as " + from + "2");
        return Optional.of(new MigrationPlan.Redis(redis.text(), from, to));
    }

    private Optional<External> external() {
        if (external == null) {
            return Optional.empty();
        }
        String word = OptionValues.word(external);
        require(
                List.of("none", "queues", "cache", "both").contains(word),
                "--external is '" + external + "', but must be none, queues, cache or both");
        require(
                redis == null || !word.equals("none"),
                "--external none contradicts --redis: it says that the old cluster kept nothing in Redis");
        return Optional.of(External.valueOf(word.toUpperCase(Locale.ROOT)));
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
