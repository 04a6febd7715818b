package io.sinkron.bucket4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.Sinkron;
import io.sinkron.transport.inmemory.TestCluster;
import java.lang.reflect.Constructor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the manual's rate limiter through an outage, the loss of a member and a changed limit. */
@Tag("slow")
@Timeout(120)
class RateLimiterRecipeTest {
    private static final String RECIPE = Manual.block("docs/recipes.md", "class RateLimiter");

    private static Object limiter(String code, Sinkron node) throws ReflectiveOperationException {
        Constructor<?> constructor = Manual.load(code).getDeclaredConstructor(Sinkron.class);
        constructor.setAccessible(true);
        return constructor.newInstance(node);
    }

    private static boolean isAllowed(Object limiter) throws Exception {
        return Manual.call(limiter, "isAllowed", "anna");
    }

    /** Returns how many requests pass before the first refusal. */
    private static int exhaust(Object limiter) throws Exception {
        int allowed = 0;
        while (isAllowed(limiter)) {
            allowed++;
        }
        return allowed;
    }

    @Test
    void requestsPassDuringAnOutageAndTheLimitOutlivesAMember() throws Exception {
        try (TestCluster cluster = TestCluster.start(3)) {
            Object first = limiter(RECIPE, cluster.addClient("first"));
            Object second = limiter(RECIPE, cluster.addClient("second"));
            assertTrue(exhaust(first) >= 100);

            cluster.isolate("second");
            assertTrue(isAllowed(second));
            cluster.heal();
            cluster.kill(cluster.memberOf("first"));
            assertTrue(exhaust(second) < 50, "the bucket has stayed empty");
        }
    }

    @Test
    void aLowerLimitReachesAnActiveUser() throws Exception {
        try (Sinkron node = Sinkron.inMemory()) {
            Object old = limiter(RECIPE, node);
            assertTrue(isAllowed(old));
            String changed = RECIPE.replace("VERSION = 1", "VERSION = 2").replace("(100", "(10");
            assertEquals(9, exhaust(limiter(changed, node)), 1);
            assertFalse(isAllowed(old), "an old instance doesn't bring the old limit back");
        }
    }
}
