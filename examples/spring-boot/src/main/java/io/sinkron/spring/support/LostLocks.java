package io.sinkron.spring.support;

import io.sinkron.Refusal;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.NotHolderException;
import org.jspecify.annotations.NullMarked;

/** Reports that the lock of an annotated method was lost. */
@NullMarked
public final class LostLocks {
    private record Lost(String detail) implements Refusal {
        @Override
        public String code() {
            return "not-holder";
        }
    }

    private LostLocks() {}

    /** Throws {@link NotHolderException} if the lock is lost. */
    public static void check(LockHandle handle) {
        if (!handle.isValid()) {
            throw new NotHolderException(new Lost("The lock '" + handle.name() + "' was lost, and another owner may"
                    + " have held it since: check or undo what the method did outside of a transaction"));
        }
    }
}
