package io.sinkron.machine.lock;

import org.jspecify.annotations.NullMarked;

/** The order in which the lock table lists names. */
@NullMarked
final class Names {
    private Names() {}

    /**
     * Compares names by the unsigned bytes of their UTF-8 form, which is the order of their code points. The names
     * needn't be encoded for that: it is the order of their chars, except that surrogates sort after all others.
     */
    static int compare(String a, String b) {
        int length = Math.min(a.length(), b.length());
        for (int i = 0; i < length; i++) {
            char x = a.charAt(i);
            char y = b.charAt(i);
            if (x != y) {
                boolean surrogate = Character.isSurrogate(x);
                return surrogate == Character.isSurrogate(y) ? x - y : surrogate ? 1 : -1;
            }
        }
        return a.length() - b.length();
    }
}
