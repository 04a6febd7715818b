package io.sinkron.simulation;

import io.sinkron.transport.inmemory.sim.fault.PlannedFault;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The part of a seed's decisions that takes effect in a run. A failing run is tried again with fewer of them. Immutable.
 *
 * @param events steps of clients and faults, by their time
 * @param without what behaves perfectly although the seed says otherwise: {@code links}, {@code disks},
 *     {@code processes}, {@code store}
 * @param untilNanos when the clients stop and everything is healed
 * @param variant 0 for the delays that the seed decides; others give the same events other delays of messages and disks
 */
record Choices(List<Event> events, Set<String> without, long untilNanos, int variant) {
    private static final long CONSEQUENCES_NANOS = 2_000_000_000;

    static final List<String> QUALITIES = List.of("links", "disks", "processes", "store");

    /** A thing that happens at a time. */
    sealed interface Event {
        /** When, in true time since the start. */
        long atMillis();

        /** A part of a run that shrinking tries to leave out as a whole. */
        String group();
    }

    /**
     * A client begins a step, unless it is busy or its process is down.
     *
     * @param client its index
     * @param number the number of this step of the client, which decides what the client draws in it
     */
    record Step(int client, int number, long atMillis) implements Event {
        @Override
        public String group() {
            return "client " + client;
        }
    }

    /** Something breaks. */
    record Break(PlannedFault fault) implements Event {
        @Override
        public long atMillis() {
            return fault.atMillis();
        }

        @Override
        public String group() {
            return fault.kind().label();
        }
    }

    Choices {
        List<Event> sorted = new ArrayList<>(events);
        sorted.sort(Comparator.comparingLong(Event::atMillis));
        events = List.copyOf(sorted);
        without = Set.copyOf(without);
    }

    List<PlannedFault> faults() {
        return events.stream()
                .filter(Break.class::isInstance)
                .map(event -> ((Break) event).fault())
                .toList();
    }

    List<Step> steps() {
        return events.stream()
                .filter(Step.class::isInstance)
                .map(Step.class::cast)
                .toList();
    }

    Choices with(List<? extends Event> fewer) {
        return new Choices(List.copyOf(fewer), without, untilNanos, variant);
    }

    Choices leavingOut(String quality) {
        Set<String> more = new TreeSet<>(without);
        more.add(quality);
        return new Choices(events, more, untilNanos, variant);
    }

    /** Returns the choices that begin up to a time. The run goes on a little longer, as its consequences may come later in another variant. */
    Choices until(long nanos) {
        return new Choices(
                events.stream()
                        .filter(event -> event.atMillis() * 1_000_000 <= nanos)
                        .toList(),
                without,
                nanos + CONSEQUENCES_NANOS,
                variant);
    }

    /** The same events so much earlier. */
    Choices earlier(long millis) {
        List<Event> moved = new ArrayList<>();
        for (Event event : events) {
            long at = event.atMillis() - millis;
            switch (event) {
                case Step step -> moved.add(new Step(step.client, step.number, at));
                case Break b -> {
                    PlannedFault fault = b.fault;
                    moved.add(new Break(
                            new PlannedFault(fault.kind(), fault.node(), at, fault.lastsMillis(), fault.choice())));
                }
            }
        }
        return new Choices(moved, without, untilNanos - millis * 1_000_000, variant);
    }

    Choices inVariant(int other) {
        return new Choices(events, without, untilNanos, other);
    }

    /** Returns the choices from this time on, moved to begin at an earlier time. */
    Choices from(long millis, long newMillis) {
        List<Event> later =
                events.stream().filter(event -> event.atMillis() >= millis).toList();
        return later.isEmpty() ? this : with(later).earlier(later.get(0).atMillis() - newMillis);
    }
}
