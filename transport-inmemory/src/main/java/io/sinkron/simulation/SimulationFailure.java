package io.sinkron.simulation;

/**
 * A run of a simulation broke an invariant. The message is the {@linkplain Story#text story} of the shortest run found
 * that breaks it.
 */
public final class SimulationFailure extends AssertionError {
    private static final long serialVersionUID = 1L;

    private final long seed;
    private final String invariant;
    private final transient Story story;

    /**
     * @param drawing where the story's page is, in words
     * @param cause the exception that caused it; null for none
     */
    SimulationFailure(Story story, String drawing, Throwable cause) {
        super(story.text() + drawing, cause);
        this.seed = story.headline().seed();
        this.invariant = story.headline().invariant();
        this.story = story;
    }

    /** {@return the seed of the run} Give it to {@link Simulation.Builder#replay}. */
    public long seed() {
        return seed;
    }

    /** {@return the name of the broken invariant} */
    public String invariant() {
        return invariant;
    }

    /** {@return the story; null for an exception that was serialized} */
    public Story story() {
        return story;
    }
}
