package io.sinkron.examples.cli;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Finds the command or option that a mistyped word was meant to be. */
@NullMarked
final class Spelling {
    private static final int MAX_WORD_CHARACTERS = 64;

    private Spelling() {}

    /**
     * Suggests a correction for the first unknown command or option in these arguments. The parser's own error can't be
     * used for this, because it may only report a missing required option, when in fact that option was mistyped.
     */
    static Optional<String> suggestion(CommandLine root, String[] arguments) {
        CommandLine command = root;
        for (int i = 0; i < arguments.length && !arguments[i].equals("--"); i++) {
            String word = arguments[i];
            if (word.startsWith("-")) {
                String name = word.split("=", 2)[0];
                OptionSpec option = command.getCommandSpec().optionsMap().get(name);
                if (option == null && name.length() > 2) {
                    return closest(name, command.getCommandSpec().optionsMap().keySet());
                }
                i += option != null && name.equals(word) && option.arity().min() > 0 ? 1 : 0;
            } else if (!command.getSubcommands().isEmpty()) {
                CommandLine next = command.getSubcommands().get(word);
                if (next == null) {
                    return closest(word, command.getSubcommands().keySet());
                }
                command = next;
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the most similar known word that is within one or two typos of the given word, or that begins with it.
     */
    static Optional<String> closest(String word, Collection<String> known) {
        if (word.length() > MAX_WORD_CHARACTERS) {
            return Optional.empty();
        }
        String typed = bare(word);
        int allowed = typed.length() < 5 ? 1 : 2;
        return known.stream()
                .filter(each -> distance(typed, bare(each)) <= allowed
                        || (typed.length() >= 3 && bare(each).startsWith(typed)))
                .min(Comparator.comparingInt((String each) -> distance(typed, bare(each)))
                        .thenComparing(Comparator.naturalOrder()));
    }

    private static String bare(String word) {
        return word.replaceFirst("^-+", "").toLowerCase(Locale.ROOT);
    }

    /** Counts the insertions, deletions, replacements and swaps of neighbours that turn one word into the other. */
    private static int distance(String a, String b) {
        int[][] cost = new int[a.length() + 1][b.length() + 1];
        cost[0] = IntStream.rangeClosed(0, b.length()).toArray();
        for (int i = 1; i <= a.length(); i++) {
            cost[i][0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = cost[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                cost[i][j] = Math.min(replaced, 1 + Math.min(cost[i - 1][j], cost[i][j - 1]));
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
                }
            }
        }
        return cost[a.length()][b.length()];
    }
}
