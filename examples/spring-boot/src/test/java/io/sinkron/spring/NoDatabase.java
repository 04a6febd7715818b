package io.sinkron.spring;

import java.util.regex.Pattern;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;

/** Keeps Spring Boot from starting a database for each test application, only because its libraries are there. */
public final class NoDatabase implements AutoConfigurationImportFilter {
    /** The system property of a process that does want one. */
    static final String WANTED = "test.database";

    private static final Pattern DATABASE = Pattern.compile("\\.(jdbc|jpa|hibernate|data|sql|modulith)\\.");

    @Override
    public boolean[] match(String[] configurations, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[configurations.length];
        for (int i = 0; i < matches.length; i++) {
            matches[i] = configurations[i] == null
                    || Boolean.getBoolean(WANTED)
                    || !DATABASE.matcher(configurations[i]).find();
        }
        return matches;
    }
}
