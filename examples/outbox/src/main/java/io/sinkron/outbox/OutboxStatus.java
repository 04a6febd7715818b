package io.sinkron.outbox;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The unsent messages of an outbox.
 *
 * @param waiting the number of committed messages that wait for the relay
 * @param failed the number of messages that are set aside until you {@linkplain Outbox#retryFailed retry} them
 * @param oldest the time since the oldest waiting message was added; zero if none is waiting
 */
@NullMarked
public record OutboxStatus(long waiting, long failed, Duration oldest) {}
