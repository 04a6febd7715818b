package io.sinkron;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * A current or impending problem at a node. A node lists a finding for as long as the problem lasts, or for
 * a limited time after a single event. Readiness, the log, the metrics and the dashboard all come from that list.
 * Immutable.
 *
 * <pre>{@code
 * for (Finding finding : node.cluster().findings()) {
 *     System.out.println(finding.code() + ": " + finding.message() + ". " + finding.action());
 * }
 * }</pre>
 *
 * <p>Programs should identify a finding by its code, because the texts may change in any release. {@link FindingCode}
 * has Sinkron's own codes. A node lists at most one finding with the same code and subject.
 *
 * @param code the kind of the finding: up to 64 lower-case letters, digits and hyphens. It never changes its meaning
 * @param severity how bad it is
 * @param services the services that it concerns; at least one
 * @param subject the thing that it is about, such as a queue's name; empty if there is no specific subject
 * @param message what is wrong, including the relevant names and numbers, as one sentence without a final period
 * @param action what an operator should do, in whole sentences
 * @see io.sinkron.cluster.ClusterService#findings
 */
@NullMarked
public record Finding(
        String code, Severity severity, Set<ServiceKind> services, String subject, String message, String action) {
    private static final Pattern CODE = Pattern.compile("[a-z0-9-]{1,64}");

    /**
     * Validates the components, and makes an immutable copy of the services.
     *
     * @param code the kind of the finding
     * @param severity how bad it is
     * @param services the services that it concerns
     * @param subject the thing that it is about, or empty
     * @param message what is wrong
     * @param action what an operator should do
     * @throws IllegalArgumentException if the code is not 1 to 64 lower-case letters, digits and hyphens, or if
     *     {@code services} is empty
     */
    public Finding {
        Objects.requireNonNull(severity, "severity");
        Objects.requireNonNull(subject, "subject");
        Objects.requireNonNull(message, "message");
        Objects.requireNonNull(action, "action");
        if (!CODE.matcher(code).matches()) {
            throw new IllegalArgumentException(
                    "a Finding's code is '" + code + "', but must have 1 to 64 lower-case letters, digits and hyphens");
        }
        if (services.isEmpty()) {
            throw new IllegalArgumentException("the finding " + code + " has no service, and needs at least one");
        }
        services = Collections.unmodifiableSet(EnumSet.copyOf(services));
    }

    /** How bad a finding is, from the least to the worst. */
    public enum Severity {
        /** Everything works, but a failure is approaching or there is no reserve left. Investigate within a day. */
        WARNING,
        /** The node serves, but some work is refused or was lost. Look at it at once. */
        ERROR,
        /** The node is not ready for the finding's services. */
        CRITICAL
    }

    /**
     * {@return whether this finding makes its node unready for a service}
     *
     * @param service the service
     */
    public boolean stops(ServiceKind service) {
        return severity == Severity.CRITICAL && services.contains(service);
    }

    /**
     * {@return a copy of this finding that concerns the given services instead}
     *
     * @param others the services; at least one
     */
    public Finding withServices(Set<ServiceKind> others) {
        return new Finding(code, severity, others, subject, message, action);
    }

    /**
     * {@return a copy of this finding with the given action instead}
     *
     * @param other what an operator should do, in whole sentences
     */
    public Finding withAction(String other) {
        return new Finding(code, severity, services, subject, message, other);
    }

    /** {@return the code, the message and the action as human-readable text} */
    @Override
    public String toString() {
        return "[" + code + "] " + message + ". " + action;
    }
}
