package io.sinkron.machine.cache;

import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.List;

/** Main memory in a search. A planted bug may change a cell in ways that a correct memory never would. */
final class MemoryCell {
    private MemoryTable table;

    MemoryCell(MemoryTable.Snapshot snapshot) {
        table = MemoryTable.restore(snapshot);
    }

    MemoryAnswer apply(MemoryOp op) {
        return table.apply(op);
    }

    MemoryTable.Snapshot snapshot() {
        return table.snapshot();
    }

    /** Forgets what has been dead for a long time. */
    void forget() {
        table.passed(Long.MAX_VALUE);
    }

    void forgetUpTo(long version) {
        table.apply(new MemoryTable.ForgetDead(1, version));
    }

    void viewActive(long epoch) {
        table.viewActive(epoch);
    }

    MemoryValue value() {
        MemoryTable.Snapshot now = table.snapshot();
        return now.entries().isEmpty()
                ? MemoryValue.absent(now.floor())
                : now.entries().get(0).value();
    }

    long fence() {
        return table.snapshot().fence();
    }

    /** Takes the fence away, as no real memory would. */
    void forgetFence() {
        MemoryTable.Snapshot now = table.snapshot();
        table = MemoryTable.restore(new MemoryTable.Snapshot(0, now.floor(), now.entries()));
    }

    /** Sets the cell as no real memory would. */
    void overwrite(MemoryValue value, long fence) {
        table = MemoryTable.restore(
                new MemoryTable.Snapshot(fence, 0, List.of(new MemoryTable.Entry(Replica.KEY, value, 0))));
    }
}
