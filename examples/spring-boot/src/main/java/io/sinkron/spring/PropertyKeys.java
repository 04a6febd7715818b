package io.sinkron.spring;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;

/**
 * Recovers the names of caches and queues from property keys such as {@code sinkron.caches.NAME.OPTION}. Unless a map's
 * key is written in brackets, Spring Boot drops characters such as the colon from it, and treats a dot as the end of
 * the key.
 */
@NullMarked
final class PropertyKeys {
    private PropertyKeys() {}

    /** Returns the bound map with each key as the application has written it. */
    static <T> Map<String, T> asWritten(String map, Map<String, T> bound, Environment environment) {
        Map<String, T> renamed = new LinkedHashMap<>(bound);
        Set<String> written = unbracketed(map, environment);
        for (String name : written) {
            if (!name.equals(stripped(name))) {
                T options = renamed.remove(stripped(name));
                if (options == null || written.contains(stripped(name)) || renamed.put(name, options) != null) {
                    throw needsBrackets(map, name);
                }
            }
        }
        return renamed;
    }

    /**
     * Rejects an unbracketed name that contains a dot. Spring Boot would report the part after the dot as an unknown
     * property, which is misleading.
     */
    static void refuseDots(String map, Environment environment) {
        for (String name : unbracketed(map, environment)) {
            if (name.contains(".")) {
                throw needsBrackets(map, name);
            }
        }
    }

    private static Set<String> unbracketed(String map, Environment environment) {
        Pattern property = Pattern.compile("sinkron\\." + map + "\\.([^\\[\\]]+)\\.[^.]+");
        Set<String> names = new TreeSet<>();
        if (environment instanceof ConfigurableEnvironment configurable) {
            for (var source : configurable.getPropertySources()) {
                if (source instanceof EnumerablePropertySource<?> enumerable) {
                    for (String name : enumerable.getPropertyNames()) {
                        Matcher found = property.matcher(name);
                        if (found.matches()) {
                            names.add(found.group(1));
                        }
                    }
                }
            }
        }
        return names;
    }

    private static String stripped(String name) {
        return name.replaceAll("[^A-Za-z0-9_-]", "");
    }

    private static IllegalStateException needsBrackets(String map, String name) {
        return Property.wrong(
                map + "." + name,
                "write this name in brackets: sinkron." + map + "[" + name + "].OPTION, or \"[" + name
                        + "]\" as a key in YAML");
    }
}
