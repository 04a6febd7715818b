package io.sinkron.examples.api;

import io.sinkron.examples.json.JsonWriter;
import io.sinkron.lock.CycleStep;
import io.sinkron.lock.LastTick;
import io.sinkron.lock.LockGraph.Edge;
import io.sinkron.lock.LockGraph.RefusedCycle;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.LockStatus.Holder;
import io.sinkron.lock.LockStatus.Waiter;
import io.sinkron.lock.SessionStatus;
import java.util.Locale;

/** How locks and sessions look in answers. Stateless. */
final class LockJson {
    private LockJson() {}

    static String mode(LockMode mode) {
        return mode.name().toLowerCase(Locale.ROOT);
    }

    static void owner(JsonWriter out, LockOwner owner) {
        out.text("session", owner.session()).text("owner", owner.name());
    }

    static void holder(JsonWriter out, Holder holder) {
        owner(out, holder.owner());
        out.text("mode", mode(holder.mode())).integer("token", holder.token()).integer("holds", holder.holds());
        label(out, holder.label());
    }

    static void waiter(JsonWriter out, Waiter waiter) {
        owner(out, waiter.owner());
        out.text("mode", mode(waiter.mode()))
                .integer("position", waiter.position())
                .integer("waited_ms", waiter.waitedMillis());
        label(out, waiter.label());
    }

    private static void label(JsonWriter out, String label) {
        if (!label.isEmpty()) {
            out.text("label", label);
        }
    }

    static void cycleStep(JsonWriter out, CycleStep step) {
        owner(out, step.owner());
        label(out, step.label());
        out.text("waits_for", step.waitsFor())
                .text("mode", mode(step.mode()))
                .object("held_by", w -> owner(w, step.heldBy()))
                .text("held_mode", mode(step.heldMode()));
    }

    static void lock(JsonWriter out, LockStatus view) {
        out.text("lock", view.lock())
                .objects("holders", view.holders(), LockJson::holder)
                .objects("waiters", view.waiters(), LockJson::waiter);
        if (view.keptMillis() > 0) {
            out.integer("kept_ms", view.keptMillis());
        }
    }

    static void tick(JsonWriter out, LastTick tick) {
        out.text("name", tick.name()).integer("tick", tick.tick()).integer("began_at_ms", tick.beganMillis());
    }

    static void edge(JsonWriter out, Edge edge) {
        out.object("from", w -> owner(w, edge.from()))
                .object("to", w -> owner(w, edge.to()))
                .text("lock", edge.lock());
    }

    static void refusedCycle(JsonWriter out, RefusedCycle refused) {
        out.integer("at_ms", refused.atMillis()).objects("cycle", refused.cycle(), LockJson::cycleStep);
    }

    static void session(JsonWriter out, SessionStatus view) {
        out.text("session", view.session())
                .text("label", view.label())
                .integer("ttl_ms", view.ttlMillis())
                .text("node", view.node().value())
                .objects(
                        "holds",
                        view.holds(),
                        (w, hold) -> w.text("lock", hold.lock())
                                .text("owner", hold.owner())
                                .text("mode", mode(hold.mode()))
                                .integer("token", hold.token()))
                .objects(
                        "waits",
                        view.waits(),
                        (w, wait) -> w.text("lock", wait.lock())
                                .text("owner", wait.owner())
                                .text("mode", mode(wait.mode()))
                                .integer("position", wait.position()));
    }
}
