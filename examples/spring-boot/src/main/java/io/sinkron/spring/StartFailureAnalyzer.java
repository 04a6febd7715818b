package io.sinkron.spring;

import io.sinkron.spring.support.InvalidSetupException;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Gives Spring Boot's short failure report to the starter's refusals, and to a bean that is missing because the starter
 * is switched off. It precedes Spring Boot's own analyzer, which would advise defining that bean.
 */
@NullMarked
@Order(Ordered.HIGHEST_PRECEDENCE)
final class StartFailureAnalyzer extends AbstractFailureAnalyzer<Throwable> {
    /** The cure is the part of a message that begins with its first imperative. */
    private static final Pattern BEFORE_CURE = Pattern.compile(
            "[.;] (?=(?i:add|block,|call|choose|create|declare|define|give|inject|make|move|put|remove|set|start|to|use|write) )");

    private final @Nullable Environment environment;

    /** @param environment null if the start has failed before there was a context */
    StartFailureAnalyzer(@Nullable Environment environment) {
        this.environment = environment;
    }

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable failure, Throwable same) {
        InvalidSetupException refusal = findCause(failure, InvalidSetupException.class);
        if (refusal != null) {
            String[] parts = BEFORE_CURE.split(String.valueOf(refusal.getMessage()), 2);
            String action = parts.length == 2 ? parts[1] : "correct this, and start the application again";
            return new FailureAnalysis(parts[0], StringUtils.capitalize(action), refusal);
        }
        NoSuchBeanDefinitionException missing = findCause(failure, NoSuchBeanDefinitionException.class);
        Class<?> type = missing == null ? null : missing.getBeanType();
        if (missing != null
                && type != null
                && type.getName().startsWith("io.sinkron.")
                && environment != null
                && "false".equalsIgnoreCase(environment.getProperty("sinkron.enabled"))) {
            return new FailureAnalysis(
                    "The application needs a bean of the type " + type.getName() + ", but sinkron.enabled is false",
                    "Remove sinkron.enabled=false; a test then gets a node in memory. To run without Sinkron, mock that"
                            + " bean, or inject it through an ObjectProvider",
                    missing);
        }
        return null;
    }
}
