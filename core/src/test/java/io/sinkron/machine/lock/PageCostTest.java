package io.sinkron.machine.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.lock.LockLimits;
import io.sinkron.lock.SessionStatus;
import io.sinkron.machine.lock.LockAnswer.LockView;
import io.sinkron.machine.lock.LockAnswer.LockViews;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A page visits only its own entries and the next one. All others are null here, so that a visit fails. */
class PageCostTest {
    private final LockState state = new LockState(LockLimits.DEFAULT);
    private final LockTable table = new LockTable(state);

    PageCostTest() {
        LockScript script = new LockScript(state.limits, table);
        for (String name : List.of("a", "b", "c1", "c2", "d", "e", "f")) {
            script.open(name);
            script.hold(name + "/owner", name, LockScript.E);
        }
        Set<String> visited = Set.of("c1", "c2", "d");
        state.locks.replaceAll((name, lock) -> visited.contains(name) ? lock : null);
        state.sessions.replaceAll((id, session) -> visited.contains(id) ? session : null);
    }

    private List<String> locks(String prefix, String after, int limit) {
        LockViews page = (LockViews) table.read(new LockCommand.ReadLocks(prefix, after, limit), 0);
        return page.locks().stream().map(LockView::lock).toList();
    }

    @Test
    void aPageOfLocksEndsAtItsLimitOrItsPrefix() {
        assertEquals(List.of("c1", "c2"), locks("", "b", 2));
        assertEquals(List.of("c1", "c2"), locks("c", "", 100));
    }

    @Test
    void aPageOfSessionsEndsAtItsLimit() {
        List<SessionStatus> page = table.read(new SessionPageRead("b", 2)).sessions();
        assertEquals(
                List.of("c1", "c2"), page.stream().map(SessionStatus::session).toList());
    }
}
