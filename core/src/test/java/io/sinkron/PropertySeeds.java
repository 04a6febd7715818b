package io.sinkron;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Seeds all properties of this module, so that a commit passes or fails on every machine alike. To search further, set
 * another seed with {@code -Dsinkron.properties.seed} and multiply the tries with {@code -Dsinkron.properties.times}.
 */
public final class PropertySeeds implements AroundPropertyHook {
    private static final int JQWIK_DEFAULT_TRIES = 1_000;

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property)
            throws Throwable {
        PropertyAttributes attributes = context.attributes();
        if (attributes.seed().isEmpty()) {
            attributes.setSeed(System.getProperty("sinkron.properties.seed", "1"));
        }
        attributes.setTries(
                attributes.tries().orElse(JQWIK_DEFAULT_TRIES) * Integer.getInteger("sinkron.properties.times", 1));
        return property.execute();
    }
}
