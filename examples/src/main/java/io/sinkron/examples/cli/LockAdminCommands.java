package io.sinkron.examples.cli;

import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The commands with which an operator looks at locks and frees them. */
@NullMarked
final class LockAdminCommands {
    private LockAdminCommands() {}

    /** Returns the name to display for a lock's holder: its label, or its owner name if it has no label. */
    static String who(JsonNode holder) {
        return holder.path("label").asString(holder.path("owner").asString());
    }

    /** {@code lock list [PREFIX]}. */
    @Command(name = "list", description = "Prints the locks that are held or waited for.")
    static final class ListAll extends ReportingCommand {
        @Parameters(
                index = "0",
                arity = "0..1",
                paramLabel = "PREFIX",
                description = "Lists only the names that begin with this prefix.")
        private String prefix = "";

        @Override
        JsonNode ask(ApiClient api) {
            return api.pages(ApiClient.path("/locks?limit=1000&prefix=", prefix, ""), "locks", Integer.MAX_VALUE);
        }

        @Override
        void print(JsonNode result, PrintStream out) {
            Table table = new Table().row("LOCK", "MODE", "HOLDERS", "WAITERS", "LONGEST-WAIT", "HELD-BY");
            for (JsonNode lock : result.path("locks")) {
                JsonNode first = lock.path("holders").path(0);
                long longest = lock.findValues("waited_ms").stream()
                        .mapToLong(JsonNode::asLong)
                        .max()
                        .orElse(-1);
                table.row(
                        lock.path("lock").asString(),
                        lock.has("kept_ms") ? "kept" : first.path("mode").asString(),
                        lock.path("holders").size(),
                        lock.path("waiters").size(),
                        longest < 0 ? "" : Table.time(longest),
                        who(first));
            }
            table.print(out);
        }
    }

    /** {@code lock show NAME}. */
    @Command(name = "show", description = "Prints a lock's holders and waiters.")
    static final class Show extends ReportingCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The lock.")
        private String name = "";

        @Override
        JsonNode ask(ApiClient api) {
            return api.call("GET", ApiClient.path("/locks/", name, ""), null);
        }

        @Override
        void print(JsonNode lock, PrintStream out) {
            boolean isUsed =
                    !lock.path("holders").isEmpty() || !lock.path("waiters").isEmpty();
            if (lock.has("kept_ms")) {
                out.println("The lock " + quoted(name) + " has no holder, and is kept for another "
                        + Table.time(lock.path("kept_ms").asLong()) + " (holdAtLeast).");
            } else if (!isUsed) {
                out.println("The lock " + quoted(name) + " is free.");
            }
            if (isUsed) {
                Table table = new Table().row("STATE", "MODE", "TOKEN", "WAITED", "LABEL", "OWNER", "SESSION");
                lock.path("holders").forEach(holder -> row(table, "holds", holder, ""));
                lock.path("waiters")
                        .forEach(waiter -> row(
                                table,
                                "waits",
                                waiter,
                                Table.time(waiter.path("waited_ms").asLong())));
                table.print(out);
            }
        }

        private static void row(Table table, String state, JsonNode owner, String waited) {
            table.row(
                    state,
                    owner.path("mode").asString(),
                    owner.path("token").asString(),
                    waited,
                    owner.path("label").asString(),
                    owner.path("owner").asString(),
                    owner.path("session").asString());
        }
    }

    /** {@code lock release NAME}. */
    @Command(
            name = "release",
            description = "Releases a lock by force, even though its holders may still be working. Needs the"
                    + " role admin.")
    static final class Release extends ReportingCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The lock.")
        private String name = "";

        @Option(
                names = "--fencing-token",
                paramLabel = "TOKEN",
                description = "Ends only the hold with this token, which 'lock show' prints. Fails if that hold has"
                        + " already ended.")
        private @Nullable Long token;

        @Option(
                names = "--holder",
                paramLabel = "SESSION/OWNER",
                description = "Chooses among readers that share the token.")
        private @Nullable String chosen;

        private boolean wasKept;

        @Override
        JsonNode ask(ApiClient api) {
            String path = ApiClient.path("/locks/", name, "");
            JsonNode before = api.call("GET", path, null);
            wasKept = before.has("kept_ms");
            JsonNode result = token == null && chosen == null
                    ? api.callOnce("DELETE", path, null)
                    : api.callOnce("POST", path + "/force-release", onlyHold(before));
            for (JsonNode released : result.path("released")) {
                for (JsonNode holder : before.path("holders")) {
                    if (holder.has("label")
                            && holder.path("session").equals(released.path("session"))
                            && holder.path("owner").equals(released.path("owner"))) {
                        ((ObjectNode) released).set("label", holder.path("label"));
                    }
                }
            }
            return result;
        }

        private JsonNode onlyHold(JsonNode lock) {
            List<JsonNode> holds = lock.path("holders")
                    .valueStream()
                    .filter(holder -> token == null || holder.path("token").asLong() == token)
                    .filter(holder -> chosen == null || id(holder).equals(chosen))
                    .toList();
            if (holds.isEmpty()) {
                throw new CommandFailure.Refused(
                        "not-holder", "The lock " + quoted(name) + " has no such hold, so nothing was released");
            } else if (holds.size() > 1) {
                throw new CommandFailure.Refused(
                        "bad-request",
                        holds.size() + " readers share the token " + token + ". Choose one with --holder, such as "
                                + quoted(id(holds.get(0))));
            }
            return holds.get(0).asObject().deepCopy().retain("session", "owner", "token");
        }

        private static String id(JsonNode holder) {
            return holder.path("session").asString() + "/"
                    + holder.path("owner").asString();
        }

        @Override
        void print(JsonNode result, PrintStream out) {
            if (result.path("released").isEmpty()) {
                out.println(
                        "The lock " + quoted(name) + " had no holder" + (wasKept ? "; it is not kept any more." : "."));
            }
            for (JsonNode holder : result.path("released")) {
                out.println("Took " + quoted(name) + " from " + quoted(who(holder)) + " in the session "
                        + Table.printable(holder.path("session").asString()) + ".");
            }
        }
    }
}
