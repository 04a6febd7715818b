package io.sinkron.examples.http;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The rights of a caller. Each role includes the rights of the roles before it. */
@NullMarked
public enum Role {
    /** Reads status, problems, metrics, names and sizes, but no messages or cache entries. */
    MONITOR,
    /** Also reads messages, and the keys and values of caches. */
    READ,
    /** Also acquires locks, changes queues and the unnamed cache, and pauses, resumes and forgets jobs. */
    WRITE,
    /** May do everything. */
    ADMIN;

    /** Returns the role that a word names, in any letter case. */
    public static Optional<Role> named(String word) {
        return Stream.of(values())
                .filter(role -> role.word().equals(word.toLowerCase(Locale.ROOT)))
                .findFirst();
    }

    /** Returns the role's name as it appears in token files and HTTP responses. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether this role has all rights of another. */
    public boolean includes(Role other) {
        return compareTo(other) >= 0;
    }
}
