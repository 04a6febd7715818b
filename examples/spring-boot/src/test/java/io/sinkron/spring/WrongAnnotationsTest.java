package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import java.lang.annotation.Annotation;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.expression.StandardBeanExpressionResolver;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;

/** A wrong annotation fails the start, and the error names the method and the remedy. */
@Timeout(120)
class WrongAnnotationsTest {
    @SuppressWarnings({"unused", "MethodCanBeStatic"})
    static class Wrong {
        @WithLock("a")
        private void removeThatModifier() {}

        @WithLock("a")
        final void finalMethod() {}

        @WithLock("'account/' + #acount")
        void isNotAnArgument(String account) {}

        @WithLock("'account/' + #p1")
        void theArgumentsAre(String account) {}

        @WithLock("'account/' + account")
        void forAnArgument(String account) {}

        @WithLock("'account/ + #p0")
        void writeSpel(String account) {}

        @WithLock("")
        void hasNoName() {}

        @WithLock(value = "a", maxWait = "soon")
        void writeATime() {}

        @WithLock(value = "a", maxWait = "1h")
        void mustBeBetween() {}

        @WithLock("${missing}")
        void couldNotResolvePlaceholder() {}

        @WithLock("a")
        org.reactivestreams.Publisher<String> returnACompletableFuture() {
            return reactor.core.publisher.Mono.empty();
        }

        @WithLock("account/#{#account}")
        void withoutTheArguments(String account) {}

        @WithLock("#{@missing.name}")
        void fails() {}

        @QueueListener(value = "a", autoStartup = "maybe")
        void trueOrFalse(String value) {}

        @QueueListener("a")
        void othersNeedHeader(String value, String tenant) {}

        @QueueListener("a")
        void isAString(String value, @Header("at") Runnable at) {}

        @RunOnce
        void addScheduled() {}

        @RunOnce
        @Scheduled(initialDelay = 1)
        void hasNoTicks() {}

        @RunOnce
        @Scheduled(fixedRate = 1)
        int returnVoid() {
            return 0;
        }

        @QueueListener("a")
        void oneParameter() {}

        @QueueListener("a")
        void nameTheType(Delivery<?> delivery) {}

        @QueueListener("a")
        @Async
        void withoutAsync(String value) {}

        @QueueListener(value = "a", concurrency = "2-4")
        void aWholeNumber(String value) {}

        @QueueListener(value = "a", concurrency = "0")
        void concurrencyIs0(String value) {}

        @QueueListener(value = "a", rate = "20")
        void messagesAndTheirPeriod(String value) {}

        @Scheduled(fixedRate = 1_000)
        @RunOnce(maxAttempts = "2")
        void needUntilDone() {}

        @Scheduled(fixedRate = 1_000)
        @RunOnce(untilDone = true, maxAttempts = "0")
        void maxAttemptsIs0() {}
    }

    /** Each method is named by words of its error. */
    @Test
    void eachMistakeHasItsRemedy() {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.setBeanExpressionResolver(new StandardBeanExpressionResolver());
        AttributeResolver resolver = new AttributeResolver(new StandardEnvironment(), beans);
        AnnotatedMethod.all(Wrong.class, WithLock.class, resolver).forEach(method -> check(method, LockedMethod::of));
        AnnotatedMethod.all(Wrong.class, RunOnce.class, resolver).forEach(method -> check(method, ScheduledJob::of));
        AnnotatedMethod.all(Wrong.class, QueueListener.class, resolver)
                .forEach(method -> check(method, source -> ListenerMethod.of(source, new Wrong(), true)));
        assertEquals(27, checked);
    }

    private int checked;

    private <A extends Annotation> void check(AnnotatedMethod<A> source, Consumer<AnnotatedMethod<A>> read) {
        String error = assertThrows(IllegalStateException.class, () -> read.accept(source), source::name)
                .getMessage();
        String[] parts = error.split(": ", 2);
        assertTrue(parts[0].endsWith(" on " + source.name()), error);
        UnaryOperator<String> letters = text -> text.toLowerCase(Locale.ROOT).replaceAll("\\W", "");
        assertTrue(
                letters.apply(parts[1]).contains(letters.apply(source.method().getName())), error);
        checked++;
    }

    static class WrongLock {
        @WithLock("#nothing")
        public void credit() {}
    }

    static class TwoJobs {
        @RunOnce("report")
        @Scheduled(fixedRate = 1)
        public void daily() {}

        @RunOnce("report")
        @Scheduled(fixedRate = 2)
        public void weekly() {}
    }

    static class WrongQueue {
        @QueueListener("{a}")
        public void ship(String order) {}
    }

    @Test
    void theStartFails() {
        try (Sinkron node = Sinkron.inMemory()) {
            Apps.refused(List.of(node, WrongLock.class), "@WithLock on", "WrongLock.credit");
            Apps.refused(List.of(node, TwoJobs.class), "give each job its own name");
            Apps.refused(List.of(node, WrongQueue.class), "@QueueListener on", "WrongQueue.ship");
        }
    }
}
