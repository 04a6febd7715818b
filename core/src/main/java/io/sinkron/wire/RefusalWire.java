package io.sinkron.wire;

import io.sinkron.Refusal;
import io.sinkron.machine.lock.LockAnswer.SessionExpired;
import io.sinkron.spi.MalformedMessageException;

/**
 * The binary form of the refusals that any service may return. Types 1 to 7; the types from {@link #FIRST_OTHER} on
 * belong to the services.
 */
final class RefusalWire {
    /** The first type that doesn't belong to a common refusal. */
    static final int FIRST_OTHER = 16;

    private static final int UNAVAILABLE = 1;
    private static final int UNKNOWN = 2;
    private static final int BAD_REQUEST = 3;
    private static final int OVERLOADED = 4;
    private static final int CANCELLED = 5;
    private static final int STATE_FULL = 6;
    private static final int SESSION_EXPIRED = 7;

    private RefusalWire() {}

    static void write(WireWriter out, Refusal refusal) {
        switch (refusal) {
            case Refusal.Unavailable unavailable ->
                out.u8(UNAVAILABLE).text(unavailable.reason()).varint(unavailable.retryAfterMillis());
            case Refusal.OutcomeUnknown unknown -> out.u8(UNKNOWN).text(unknown.detail());
            case Refusal.BadRequest bad -> out.u8(BAD_REQUEST).text(bad.field()).text(bad.detail());
            case Refusal.Overloaded overloaded ->
                out.u8(OVERLOADED).text(overloaded.limit()).varint(overloaded.maximum());
            case Refusal.Cancelled _ -> out.u8(CANCELLED);
            case Refusal.StateFull full -> out.u8(STATE_FULL).varint(full.budgetBytes());
            case SessionExpired expired -> out.u8(SESSION_EXPIRED).text(expired.session());
            default ->
                throw new IllegalArgumentException(
                        "no codec for the refusal " + refusal.getClass().getName());
        }
    }

    static Refusal read(int type, WireReader in) throws MalformedMessageException {
        return switch (type) {
            case UNAVAILABLE -> new Refusal.Unavailable(in.text(), in.varint("retryAfterMillis", 0, Long.MAX_VALUE));
            case UNKNOWN -> new Refusal.OutcomeUnknown(in.text());
            case BAD_REQUEST -> new Refusal.BadRequest(in.text(), in.text());
            case OVERLOADED -> new Refusal.Overloaded(in.text(), in.varint("maximum", 0, Long.MAX_VALUE));
            case CANCELLED -> new Refusal.Cancelled();
            case STATE_FULL -> new Refusal.StateFull(in.varint("budget", 0, Long.MAX_VALUE));
            case SESSION_EXPIRED -> new SessionExpired(in.text());
            default -> throw in.malformed("no refusal has the type " + type);
        };
    }
}
