package io.sinkron.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.CallOptions;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.IndeterminateException;
import io.sinkron.Subscription;
import io.sinkron.UnavailableException;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Port;
import io.sinkron.runtime.SystemPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The promises of an operation, against a port that answers when the test says so. */
@Timeout(30)
class OperationTest {
    private static final Request STEP = Request.replicate(new LockCommand.PassTime());
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofMinutes(10));
    private static final Answer RESULT = new Answer() {};

    private final SystemPlatform platform = new SystemPlatform("test");
    private final ManualPort port = new ManualPort();
    private final Calls calls = new Calls(port, new Callbacks(platform, "test", neverRun -> {}));
    private final List<Answer> givenBack = new ArrayList<>();

    private Operation<Answer> grant() {
        return calls.<Answer>beginGrant(PATIENT, Duration.ZERO, givenBack::add).endWith(STEP, Function.identity());
    }

    @Test
    void allStepsShareOneDeadline() {
        Operation<Answer> operation = calls.begin(PATIENT);
        operation.send(STEP, first -> operation.endWith(STEP, Function.identity()));
        port.answer(1);
        port.answer(2);
        assertEquals(RESULT, operation.end().join());
        assertEquals(port.made.get(0).deadlineNanos(), port.made.get(1).deadlineNanos());
    }

    @Test
    void noStepBeginsAfterTheDeadline() {
        Operation<Answer> operation = calls.<Answer>begin(Duration.ZERO).endWith(STEP, OperationTest::unlessRefused);
        CompletionException failed = assertThrows(CompletionException.class, operation.end()::join);
        assertInstanceOf(UnavailableException.class, failed.getCause());
        assertEquals(List.of(), port.made);
    }

    private static Answer unlessRefused(Answer answer) {
        return Refusals.expect(answer, Answer.class);
    }

    @Test
    void cancellingEndsThePresentStepAndBeginsNoOther() {
        Operation<Answer> operation = calls.begin(PATIENT);
        operation.send(STEP, first -> operation.send(STEP, second -> operation.endWith(STEP, Function.identity())));
        port.answer(1);
        assertTrue(operation.future().cancel(false));
        port.answer(2);
        assertEquals(List.of(2L), port.cancelled);
        assertEquals(2, port.made.size());
    }

    @Test
    void aResultThatArrivesAfterTheCancellationIsGivenBack() {
        assertTrue(grant().future().cancel(false));
        port.answer(1);
        assertEquals(List.of(RESULT), givenBack);
    }

    @Test
    void aResultOnItsWayToTheApplicationIsGivenBack() {
        CompletableFuture<Answer> future = grant().future();
        port.answer(1);
        assertTrue(future.cancel(false));
        assertEquals(List.of(RESULT), givenBack);
    }

    @Test
    void aResultThatTheLibraryHasTakenStays() {
        Operation<Answer> operation = grant();
        port.answer(1);
        operation.cancel();
        assertEquals(List.of(), givenBack);
        assertEquals(List.of(), port.cancelled);
    }

    @Test
    @Tag("slow")
    void aBlockingCallGivesUpOnAStuckNodeThroughADerivedStage() {
        CompletableFuture<String> derived =
                calls.outside(new CompletableFuture<>(), Duration.ZERO).thenApply(String::valueOf);
        assertThrows(IndeterminateException.class, () -> Blocking.join(() -> derived));
    }

    private static final class ManualPort implements Port {
        final List<Call> made = new ArrayList<>();
        final List<Long> cancelled = new ArrayList<>();
        private final List<Consumer<Answer>> open = new ArrayList<>();

        void answer(int call) {
            open.get(call - 1).accept(RESULT);
        }

        @Override
        public long nextCall() {
            return made.size() + 1L;
        }

        @Override
        public void call(Call call, Consumer<Answer> then) {
            made.add(call);
            open.add(then);
        }

        @Override
        public void cancel(long call) {
            cancelled.add(call);
        }

        @Override
        public void onLoss(Consumer<NodeEffect.Loss> step) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Subscription subscribe(Consumer<NodeEvent> listener) {
            throw new UnsupportedOperationException();
        }

        @Override
        public NodeStatus status() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void resolved(FindingCode code, String subject) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<Finding> findings() {
            return List.of();
        }

        @Override
        public void happened(Finding finding) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void lockWasHeld(long nanos) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Void> whenStopped() {
            throw new UnsupportedOperationException();
        }
    }
}
