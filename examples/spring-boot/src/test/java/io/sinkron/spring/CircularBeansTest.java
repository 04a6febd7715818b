package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.sinkron.Sinkron;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;

/** A bean in a circular reference runs its tasks under their locks, or else stays as it is and gets a warning. */
@Timeout(120)
class CircularBeansTest {
    private static final String JDK_PROXIES = "spring.aop.proxy-target-class=false";

    private final Sinkron node = Sinkron.inMemory();
    private final Runs runs = new Runs(ConcurrentHashMap.newKeySet());

    record Runs(Set<String> seen) {
        void note() {
            seen.add(CurrentLock.isPresent() ? "locked" : "unlocked");
        }
    }

    @EnableScheduling
    static class Scheduling {}

    static class Job {
        @Autowired
        Runs runs;

        @Scheduled(fixedRate = 50)
        @RunOnce
        public void run() {
            runs.note();
        }
    }

    @AfterEach
    void close() {
        node.close();
    }

    private ConfigurableApplicationContext start(Object... parts) {
        return Apps.start(Stream.concat(Stream.of(node, runs), Stream.of(parts)).toArray());
    }

    /** Asserts what the tasks have noted, with one note for each task. */
    private void assertRuns(Set<String> expected, Object... parts) {
        runs.seen.clear();
        try (var app = start(parts)) {
            Apps.await("each task has run", () -> runs.seen.size() >= expected.size());
            assertEquals(
                    expected.size(),
                    app.getBean(ScheduledTaskHolder.class).getScheduledTasks().size());
        }
        assertEquals(expected, runs.seen);
    }

    private void assertRefused(Class<?> bean, Object... parts) {
        Apps.refused(
                Stream.concat(Stream.of(node, runs), Stream.of(parts)).toList(),
                bean.getName() + ".run",
                "circular reference, and Spring schedules");
        assertEquals(Set.of(), runs.seen);
    }

    static class Billing extends Job {
        @Autowired
        Orders orders;
    }

    static class Orders {
        @Autowired
        Billing billing;
    }

    static class OneTime {
        @Autowired
        OneTime self;

        @Autowired
        Runs runs;

        @Scheduled(initialDelay = 1)
        @WithLock("once")
        void run() {
            runs.note();
        }
    }

    static class WithInterface extends Job implements Runnable {
        @Autowired
        Runnable self;
    }

    @Test
    void aTaskIsScheduledOnceAndRunsUnderItsLock() {
        assertRuns(Set.of("locked"), Scheduling.class, Billing.class, Orders.class);
        assertRuns(Set.of("locked"), Orders.class, Billing.class, Scheduling.class);
        assertRuns(Set.of("locked"), Scheduling.class, OneTime.class);
        assertRuns(Set.of("locked"), Scheduling.class, WithInterface.class, JDK_PROXIES);
    }

    @EnableTransactionManagement
    static class Transactions {}

    static class Reactive {
        @Autowired
        Reactive self;

        @Autowired
        Runs runs;

        @Scheduled(fixedRate = 50)
        @RunOnce("reactive")
        public Mono<?> run() {
            return ReactiveCurrentLock.get()
                    .map(lock -> lock.name())
                    .onErrorReturn("unlocked")
                    .doOnNext(runs.seen::add);
        }
    }

    @Test
    void aReactiveJobRunsUnderItsLock() {
        assertRuns(Set.of("reactive"), Scheduling.class, Reactive.class);
    }

    static class WithTransactionalTask extends Job {
        @Autowired
        WithTransactionalTask self;

        @Scheduled(fixedRate = 50)
        @Transactional
        public void other() {
            runs.seen.add("transaction " + TransactionSynchronizationManager.isActualTransactionActive());
        }
    }

    @Test
    void theOtherTasksOfTheBeanGetTheirAdviceToo() {
        assertRuns(
                Set.of("locked", "transaction true"),
                Scheduling.class,
                Transactions.class,
                new FakeTransactions(),
                WithTransactionalTask.class);
    }

    /** The starter recognizes retry advice by the name of its class. */
    static class OuterRetry implements MethodInterceptor {
        @Override
        public Object invoke(MethodInvocation call) throws Throwable {
            return call.proceed();
        }
    }

    static class Retrying {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor retryAdvisor() {
            var advisor = new DefaultPointcutAdvisor(
                    AnnotationMatchingPointcut.forMethodAnnotation(Scheduled.class), new OuterRetry());
            advisor.setOrder(Ordered.HIGHEST_PRECEDENCE);
            return advisor;
        }
    }

    static class Ledger extends Job {
        @Transactional
        public Mono<?> book() {
            return Mono.empty();
        }
    }

    static class LedgerInACycle extends Ledger {
        @Autowired
        LedgerInACycle self;
    }

    private List<?> adviceOf(Class<?> bean) {
        try (var app = start(Retrying.class, Transactions.class, bean)) {
            return Stream.of(((Advised) app.getBean(bean)).getAdvisors())
                    .map(advisor -> advisor.getAdvice().getClass())
                    .toList();
        }
    }

    @Test
    void theProxyIsPreparedForRetriesAndReactiveTransactionsLikeAnyOther() {
        assertEquals(adviceOf(Ledger.class), adviceOf(LedgerInACycle.class));
    }

    static class WithPrivateTask extends Job {
        @Autowired
        WithPrivateTask self;

        @Scheduled(fixedRate = 50)
        @SuppressWarnings("unused") // Spring calls it
        private void other() {
            runs.seen.add("other");
        }
    }

    @Test
    void aBeanWithAPrivateTaskIsRefused() {
        assertRefused(WithPrivateTask.class, Scheduling.class, WithPrivateTask.class);
    }

    static class WithFinalTask extends Job {
        @Autowired
        WithFinalTask self;

        @Scheduled(fixedRate = 50)
        final void other() {
            runs.seen.add("other");
        }
    }

    @Test
    void aBeanWithAFinalTaskIsRefused() {
        assertRefused(WithFinalTask.class, Scheduling.class, WithFinalTask.class);
    }

    interface Named {
        default String name() {
            return "beside";
        }
    }

    static class BesideItsInterface extends Job implements Named {
        @Autowired
        Named self;
    }

    @Test
    void aBeanWhoseInterfacesLackTheJobIsRefused() {
        assertRefused(BesideItsInterface.class, Scheduling.class, BesideItsInterface.class, JDK_PROXIES);
    }

    /** The advice of its second task would throw, because the application has no transaction manager. */
    static class WithFailingAdvice extends Job {
        @Autowired
        WithFailingAdvice self;

        @Scheduled(fixedRate = 50)
        @Transactional
        public Mono<?> other() {
            return Mono.fromRunnable(() -> runs.seen.add("other"));
        }
    }

    @Test
    void aBeanWhoseAdviceCouldFailTheStartIsRefused() {
        assertRefused(WithFailingAdvice.class, Scheduling.class, Transactions.class, WithFailingAdvice.class);
    }

    @EnableAsync
    static class Asynchronous {}

    static class WithAsyncMethod extends Job {
        @Autowired
        Peer peer;

        @Async
        public void send() {}
    }

    static class Peer {
        @Autowired
        WithAsyncMethod job;
    }

    /** Spring discards the first object, which has two proxies, but has already scheduled it through the second. */
    @Test
    void aBeanThatGetsASecondProxyIsRefused() {
        assertRefused(WithAsyncMethod.class, WithAsyncMethod.class, Peer.class, Scheduling.class, Asynchronous.class);
    }

    @Test
    @SuppressWarnings("deprecation") // applications still call it
    void aBeanMayHaveNoName() {
        try (var app = start(Scheduling.class)) {
            Object bean = new Object();
            assertSame(
                    bean, app.getAutowireCapableBeanFactory().applyBeanPostProcessorsAfterInitialization(bean, null));
        }
    }

    static class SchedulingFirst extends ScheduledAnnotationBeanPostProcessor {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    @Test
    void anUnexpectedOrderOfPostProcessorsIsNoticed() {
        assertRefused(Billing.class, SchedulingFirst.class, Billing.class, Orders.class);
    }

    @Test
    void nothingIsRefusedWithoutScheduling() {
        start(WithPrivateTask.class).close();
    }

    @Lazy
    static class LazyListener {
        @Autowired
        LazyListener self;

        @Autowired
        Runs runs;

        @QueueListener("orders")
        @WithLock("orders")
        public void take(String order) {
            runs.note();
        }
    }

    @Test
    void aListenerThatIsCreatedAfterTheStartRunsUnderItsLock() {
        try (var app = start(LazyListener.class)) {
            app.getBean(QueueSender.class).send("orders", "tea");
            app.getBean(LazyListener.class);
            Apps.await("the listener has run", () -> !runs.seen.isEmpty());
            assertEquals(Set.of("locked"), runs.seen);
        }
    }
}
