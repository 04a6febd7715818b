package io.sinkron.cluster;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings that all nodes of a cluster share. The cluster's log has them: from its founding, and from each change by {@link ClusterService#set}. Immutable.
 *
 * @param values a value for every setting, in the order of their declaration
 */
public record Settings(Map<Setting, Long> values) {
    /** Every default. */
    public static final Settings DEFAULT = new Settings(Map.of());

    /**
     * Makes an immutable copy; a setting that isn't named has its default.
     *
     * @param values a value for every setting, in the order of their declaration
     * @throws IllegalArgumentException if a value is out of its range
     */
    public Settings {
        Map<Setting, Long> all = new EnumMap<>(Setting.class);
        for (Setting setting : Setting.values()) {
            all.put(setting, setting.checked(values.getOrDefault(setting, setting.initial())));
        }
        values = Collections.unmodifiableMap(all);
    }

    /**
     * {@return the value of a setting}
     *
     * @param setting which one
     */
    public long get(Setting setting) {
        return values.getOrDefault(setting, setting.initial());
    }

    /**
     * {@return whether a switch is on}
     *
     * @param setting which one
     */
    public boolean is(Setting setting) {
        return get(setting) == 1;
    }

    /**
     * {@return the same with another value}
     *
     * @param setting which one
     * @param value in the setting's unit and range
     */
    public Settings with(Setting setting, long value) {
        Map<Setting, Long> next = new EnumMap<>(values);
        next.put(setting, value);
        return new Settings(next);
    }

    /**
     * Says why a setting can't have a value beside the others, for people; empty if it can.
     *
     * @param setting which one
     * @param value in the setting's unit and range
     * @return what is wrong and what to do first; empty if nothing is
     * @throws IllegalArgumentException if the value is out of the setting's own range
     */
    public Optional<String> objection(Setting setting, long value) {
        // Protocol text: snapshots store these objections, so they must not change.
        Settings next = with(setting, value);
        boolean isElection = setting == Setting.ELECTION_MIN_MILLIS || setting == Setting.ELECTION_MAX_MILLIS;
        if (isElection && next.get(Setting.ELECTION_MIN_MILLIS) >= next.get(Setting.ELECTION_MAX_MILLIS)) {
            return Optional.of(next.shown(Setting.ELECTION_MIN_MILLIS) + " must be below "
                    + next.shown(Setting.ELECTION_MAX_MILLIS) + ": change the other one first");
        }
        boolean isLease = setting == Setting.LEASE_MILLIS || setting == Setting.ELECTION_MIN_MILLIS;
        if (isLease && next.get(Setting.LEASE_MILLIS) < next.get(Setting.ELECTION_MIN_MILLIS)) {
            return Optional.of(next.shown(Setting.LEASE_MILLIS) + " must not be below "
                    + next.shown(Setting.ELECTION_MIN_MILLIS)
                    + ", or every change of leader would end all leases: change the other one first");
        }
        return Optional.empty();
    }

    private String shown(Setting setting) {
        return setting.label() + " (" + get(setting) + ")";
    }

    /**
     * {@return the settings of a node's start that differ from the cluster's, as text:
     * {@code maxHolds 100 (the cluster: 1000)}}
     *
     * @param cluster the cluster's settings
     */
    public List<String> differencesTo(Settings cluster) {
        List<String> differences = new ArrayList<>(0);
        for (Setting setting : Setting.values()) {
            if (get(setting) != cluster.get(setting)) {
                differences.add(setting.label() + " " + get(setting) + " (the cluster: " + cluster.get(setting) + ")");
            }
        }
        return differences;
    }
}
