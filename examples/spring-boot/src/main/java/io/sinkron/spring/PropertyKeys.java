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
 * The names of caches and queues in the properties. Outside of brackets, Spring Boot drops characters such as the colon
 * from a map's key, and takes a dot for the key's end.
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

    /** Fails for a name with a dot, before Spring Boot calls the rest of it an unknown property. */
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
