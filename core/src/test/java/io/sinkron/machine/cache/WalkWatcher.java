package io.sinkron.machine.cache;

import io.sinkron.Answer;

/** Makes the clients' requests of a {@link ClusterWalk}, and receives their answers and changes. */
interface WalkWatcher {
    /** A client's next request. */
    CacheRequest next();

    /** A call has ended. */
    void answered(ClusterWalk.Box box, CacheRequest request, long began, Answer answer);

    /** A node was told of a change. */
    void changed(ClusterWalk.Box box, CacheEffect.Changed change);
}
