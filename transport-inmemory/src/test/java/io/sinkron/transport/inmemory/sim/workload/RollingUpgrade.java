package io.sinkron.transport.inmemory.sim.workload;

import io.sinkron.common.FeatureLevel;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.List;

/**
 * An operator who founds the cluster with the lowest feature level that is served, and restarts it node by node with the present one.
 * The leader raises the level soon after the last restart, while the other workloads go on.
 */
public final class RollingUpgrade implements Workload {
    private static final Duration UPGRADE_DELAY = Duration.ofSeconds(1);

    private final double meanPauseNanos;
    private Environment environment;
    private List<SimulatedNode> nodes;

    /** @param meanPause between two restarts */
    public RollingUpgrade(Duration meanPause) {
        this.meanPauseNanos = (double) meanPause.toNanos();
    }

    @Override
    public String name() {
        return "upgrade";
    }

    @Override
    public void start(Environment newEnvironment) {
        environment = newEnvironment;
        nodes = environment.nodes().stream().map(environment::node).toList();
        nodes.forEach(node -> node.reconfigure(node.options().withLevel(FeatureLevel.LOWEST_SERVED)));
        later();
    }

    private void later() {
        environment.after(environment.random().exponentialNanos(meanPauseNanos), () -> {
            SimulatedNode next =
                    nodes.stream().filter(RollingUpgrade::isOld).findFirst().orElse(null);
            if (next != null) {
                upgrade(next);
                later();
            }
        });
    }

    private static boolean isOld(SimulatedNode node) {
        return node.options().level() < FeatureLevel.HIGHEST;
    }

    /** Leaves a node alone that isn't in a cluster yet, or is in the middle of another fault. */
    private static void upgrade(SimulatedNode node) {
        boolean isFounded = node.machine()
                .filter(machine -> machine.status().appliedIndex() > 0)
                .isPresent();
        if (isFounded && !node.hasOtherOptions() && !node.disk().isForeign()) {
            node.crash(false);
            node.reconfigure(node.options().withLevel(FeatureLevel.HIGHEST).withUpgradeDelay(UPGRADE_DELAY));
            node.start();
        }
    }

    @Override
    public void drain() {}

    @Override
    public boolean isDone() {
        return nodes.stream()
                .allMatch(node -> node.machine()
                        .filter(machine -> machine.status().level() == FeatureLevel.HIGHEST)
                        .isPresent());
    }

    @Override
    public void check() {
        environment.mark("feature level raised");
    }

    @Override
    public String toString() {
        return name() + ": the feature level has not risen";
    }
}
