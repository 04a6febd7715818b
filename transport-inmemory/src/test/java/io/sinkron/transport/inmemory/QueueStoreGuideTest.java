package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.sinkron.Manual;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the test class of the guide to adapters, as printed, with each queue contract that the guide names. */
@Tag("slow")
class QueueStoreGuideTest {
    static List<String> contracts() {
        return Pattern.compile("QueueStore\\w*Contract")
                .matcher(Manual.file("docs/adapters.md"))
                .results()
                .map(MatchResult::group)
                .distinct()
                .toList();
    }

    @ParameterizedTest
    @MethodSource("contracts")
    void theGuidesClassPassesEveryTest(String contract) {
        String code = Manual.block("docs/adapters.md", "class MyQueueStoreTest");
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(
                                        Manual.load(code.replace("QueueStoreContract", contract))))
                                .build(),
                        listener);

        TestExecutionSummary summary = listener.getSummary();
        assertEquals(
                List.of(),
                summary.getFailures().stream()
                        .map(failure -> failure.getTestIdentifier().getDisplayName() + ": " + failure.getException())
                        .toList());
        assertNotEquals(0, summary.getTestsFoundCount());
        assertEquals(summary.getTestsFoundCount(), summary.getTestsSucceededCount(), "no test is skipped");
    }
}
