package io.sinkron.spring.support;

import org.jspecify.annotations.NullMarked;

/**
 * The starter's refusal of a property, an annotation or a combination of beans. The message states the cause and then
 * the cure, and Spring Boot reports it without a stack trace.
 */
@NullMarked
public final class InvalidSetupException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public InvalidSetupException(String causeAndCure) {
        super(causeAndCure);
    }
}
