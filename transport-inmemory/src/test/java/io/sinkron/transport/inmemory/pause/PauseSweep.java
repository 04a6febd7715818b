package io.sinkron.transport.inmemory.pause;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.transport.inmemory.TestCluster;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.function.Executable;

/** Runs a {@link Trial} for each point of one race. Public, because the test calls it across class loaders. */
public final class PauseSweep implements Executable {
    private static final String NO_POINT = "no point";

    private final Races race;
    private final boolean isAtClient;
    private final int maxVisits;
    private Stage stage;
    private int pauses;

    public PauseSweep(String race, boolean isAtClient, int maxVisits) {
        this.race = Races.valueOf(race);
        this.isAtClient = isAtClient;
        this.maxVisits = maxVisits;
    }

    @Override
    public void execute() throws IOException {
        long began = System.nanoTime();
        sweep(UnaryOperator.identity());
        sweep(Race::swapped);
        assertTrue(pauses > 0, "no thread was paused");
        System.out.printf("%s: %d pauses in %d ms%n", race, pauses, (System.nanoTime() - began) / 1_000_000);
    }

    private void sweep(UnaryOperator<Race> order) throws IOException {
        try (TestCluster members = isAtClient ? TestCluster.start(1) : null) {
            Optional<TestCluster> cluster = Optional.ofNullable(members);
            stage = new Stage(cluster);
            try {
                // The first trial loads classes, and opens the node's session.
                trial(order, NO_POINT, cluster);
                for (String point : List.copyOf(trial(order, NO_POINT, cluster))) {
                    pauses += trial(order, point, cluster).contains(point) ? 1 : 0;
                }
                stage.close();
            } finally {
                stage.node().halt();
            }
        }
    }

    private Set<String> trial(UnaryOperator<Race> order, String point, Optional<TestCluster> cluster) {
        try {
            Trial trial = new Trial(order.apply(race.prepare(stage)), point, maxVisits);
            trial.run();
            if (!stage.nextTrial()) {
                stage.close();
                stage = new Stage(cluster);
            }
            return trial.reached();
        } catch (Exception | AssertionError failed) {
            throw new AssertionError(race + " with a pause at " + point + ": " + failed, failed);
        }
    }
}
