package io.sinkron.examples.cli;

import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A number of bytes as people write it for the JVM, Docker or Kubernetes: {@code 256m}, {@code 64MB}, {@code 64Mi}, {@code 0.5g},
 * {@code 1048576}. Every unit is a power of 1,024.
 *
 * @param bytes how many
 */
record ByteSize(long bytes) {
    private static final Pattern FORM = Pattern.compile("(\\d+)\\h*b?|(\\d*\\.?\\d+)\\h*([kmgt])i?b?");
    private static final int STEP_BITS = 10;

    /** Reads one, or throws as {@link OptionValues} does. */
    static ByteSize parse(String text) {
        Matcher matcher = FORM.matcher(OptionValues.word(text));
        if (!matcher.matches()) {
            throw OptionValues.wrong(text, "is not a size: write a number of bytes, or 256m, 64MB, 64Mi or 0.5g");
        }
        BigDecimal bytes = matcher.group(1) != null
                ? new BigDecimal(matcher.group(1))
                : new BigDecimal(matcher.group(2))
                        .multiply(BigDecimal.valueOf(1L << (STEP_BITS * " kmgt".indexOf(matcher.group(3)))));
        return new ByteSize(OptionValues.exact(text, bytes, Long.MAX_VALUE));
    }
}
