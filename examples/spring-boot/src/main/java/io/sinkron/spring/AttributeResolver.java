package io.sinkron.spring;

import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

/** Resolves the placeholders and the <code>#{…}</code> expressions in annotations, as Spring does for its own. */
@NullMarked
record AttributeResolver(Environment environment, ConfigurableBeanFactory beans) {
    private static final Pattern WITH_ARGUMENT = Pattern.compile("#\\{[^}']*#(?!this|root)\\w");

    static AttributeResolver of(ApplicationContext context) {
        return new AttributeResolver(
                context.getEnvironment(), (ConfigurableBeanFactory) context.getAutowireCapableBeanFactory());
    }

    /** @throws IllegalArgumentException if a placeholder has no value, or an expression fails */
    String resolve(String attribute) {
        String text = environment.resolveRequiredPlaceholders(attribute);
        if (!text.contains("#{")) {
            return text;
        }
        // The annotated method's arguments aren't available here. SpEL would evaluate them as null, and all calls would
        // get the same lock.
        Assert.isTrue(
                !WITH_ARGUMENT.matcher(text).find(),
                "#{…} is evaluated once, without the arguments; write a lock's name as 'account/' + #p0");
        try {
            return Objects.requireNonNullElse(new EmbeddedValueResolver(beans).resolveStringValue(text), "");
        } catch (BeansException failed) {
            throw new IllegalArgumentException(
                    text + " fails: " + failed.getMostSpecificCause().getMessage(), failed);
        }
    }
}
