package io.sinkron.benchmarks.peers;

import com.hazelcast.cp.lock.FencedLock;
import io.sinkron.benchmarks.report.Contender;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/** Fenced locks of Hazelcast's CP subsystem, three members. Callers stay at their member. */
public class HazelcastLocks implements Contender {
    private final List<List<FencedLock>> locks;

    /** Fetches each member's proxies of this many locks once, because fetching one is a command of its own. */
    public HazelcastLocks(int count) {
        locks = Hazelcasts.members().parallelStream()
                .map(member -> IntStream.range(0, count)
                        .mapToObj(i -> member.getCPSubsystem().getLock("lock-" + i))
                        .toList())
                .toList();
    }

    @Override
    public boolean isBlocking() {
        return true;
    }

    @Override
    public CompletionStage<?> operate(long number) {
        return operate(number, number);
    }

    @Override
    public CompletionStage<?> operate(long caller, long number) {
        List<FencedLock> ofMember = locks.get((int) (caller % locks.size()));
        FencedLock lock = ofMember.get((int) (number % ofMember.size()));
        lock.lock();
        lock.unlock();
        return DONE;
    }

    @Override
    public void close() {}

    /** The threads move from member to member. */
    public static final class Rotating extends HazelcastLocks {
        /** Fetches the proxies. */
        public Rotating() {
            super(KEYS);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            return super.operate(number, number);
        }
    }
}
