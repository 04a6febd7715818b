package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import jakarta.annotation.PostConstruct;
import jakarta.annotation.PreDestroy;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.ApplicationRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.validation.annotation.Validated;

/** An annotation that can't work where it stands fails the start, and a correct one doesn't. */
@Timeout(120)
class PlacementChecksTest {
    private static final String YEARLY = "0 0 0 1 1 *";
    private static final Sinkron NODE = Sinkron.inMemory();

    @AfterAll
    static void close() {
        NODE.close();
    }

    @EnableScheduling
    static class Scheduling {}

    private static List<Object> withNode(Object... parts) {
        return Stream.concat(Stream.of(NODE), Stream.of(parts)).toList();
    }

    private static void assertStarts(Consumer<ConfigurableApplicationContext> use, Object... parts) {
        try (Logs logs = new Logs();
                var app = Apps.start(withNode(parts).toArray())) {
            use.accept(app);
            assertEquals(List.of(), logs.with("WARN"));
        }
    }

    private static void assertRefused(String method, String cure, Object... parts) {
        Apps.refused(withNode(parts), "$" + method + ": ", cure);
    }

    static class Filled {
        @PostConstruct
        @WithLock("seed")
        void fill() {}
    }

    static class Initializing implements InitializingBean {
        @Override
        @WithLock("seed")
        public void afterPropertiesSet() {}
    }

    static class Emptied {
        @PreDestroy
        @WithLock("seed")
        void empty() {}
    }

    static class Disposable implements DisposableBean {
        @Override
        @WithLock("seed")
        public void destroy() {}
    }

    public static class Till {
        @WithLock("till")
        public void open() {}

        @WithLock("till")
        public void close() {}

        @WithLock("till")
        public void afterPropertiesSet() {}
    }

    static class OpenedTill {
        @Bean(initMethod = "open", destroyMethod = "")
        Till till() {
            return new Till();
        }
    }

    static class ClosedTill {
        @Bean
        Till till() {
            return new Till();
        }
    }

    static class UnmanagedTills {
        @Bean(destroyMethod = "")
        Till kept() {
            return new Till();
        }

        @Bean
        @Scope("prototype")
        Till prototype() {
            return new Till();
        }
    }

    @Test
    void aMethodThatInitializesOrDestroysItsBean() {
        assertRefused("Filled.fill", "ApplicationReadyEvent", Filled.class);
        assertRefused("Initializing.afterPropertiesSet", "ApplicationReadyEvent", Initializing.class);
        assertRefused("Till.open", "ApplicationReadyEvent", OpenedTill.class);
        assertRefused("Emptied.empty", "ContextClosedEvent", Emptied.class);
        assertRefused("Disposable.destroy", "ContextClosedEvent", Disposable.class);
        assertRefused("Till.close", "destroyMethod", ClosedTill.class);
        assertStarts(app -> app.getBean("prototype"), Till.class, UnmanagedTills.class);
    }

    static class Goodbye {
        static volatile String lock;

        @EventListener(ContextClosedEvent.class)
        @WithLock("goodbye")
        void say() {
            lock = CurrentLock.get().name();
        }
    }

    @Test
    void aListenerOfTheShutdownTakesItsLock() {
        Goodbye.lock = null;
        assertStarts(app -> {}, Goodbye.class);
        assertEquals("goodbye", Goodbye.lock);
    }

    static class Reports {
        @WithLock("report")
        Callable<String> later() {
            return () -> "report";
        }
    }

    static class Runners {
        @Bean
        @WithLock("report")
        ApplicationRunner runner() {
            return arguments -> {};
        }
    }

    @Test
    void aMethodThatReturnsItsWork() {
        assertRefused("Reports.later", "another bean", Reports.class);
        assertRefused("Runners.runner", "another bean", Runners.class);
    }

    static class Job {
        @Scheduled(cron = "${cron:" + YEARLY + "}")
        @RunOnce
        public void run() {}
    }

    static class Overriding extends Job {
        @Override
        public void run() {}
    }

    interface JobApi {
        @Scheduled(cron = "${cron:" + YEARLY + "}")
        @RunOnce
        void run();
    }

    static class Implementing implements JobApi {
        @Override
        public void run() {}
    }

    static class Repeating extends Job {
        @Override
        @Scheduled(cron = YEARLY)
        public void run() {}
    }

    static class SwitchedOff extends Job {
        @Override
        @Scheduled(cron = "-")
        public void run() {}
    }

    /** The compiler adds a bridge method, because this class is public and its superclass is not. */
    public static class Inheriting extends Job {}

    private static void assertTasks(int expected, ConfigurableApplicationContext app) {
        assertEquals(
                expected,
                app.getBean(ScheduledTaskHolder.class).getScheduledTasks().size());
    }

    @Test
    void aJobThatOnlyInheritsItsSchedule() {
        assertRefused("Overriding.run", "Repeat @Scheduled", Scheduling.class, Overriding.class);
        assertRefused("Implementing.run", "Repeat @Scheduled", Scheduling.class, Implementing.class);
        assertStarts(app -> assertTasks(0, app), Scheduling.class, SwitchedOff.class);
        assertStarts(app -> assertTasks(3, app), Scheduling.class, Job.class, Repeating.class, Inheriting.class);
    }

    static class Repositories {
        @Bean
        JobApi repository() {
            ProxyFactory factory = new ProxyFactory(new Object());
            factory.addInterface(JobApi.class);
            return (JobApi) factory.getProxy();
        }
    }

    @Test
    void aJobOfARepository() {
        assertRefused("JobApi.run", "an ordinary bean", Scheduling.class, Repositories.class);
    }

    @Lazy
    static class LazyJob extends Job {}

    @Lazy
    static class LazyListener {
        @QueueListener("lazy")
        void take(String order) {}
    }

    /** Its annotations would fail the start, or create another bean, if anything evaluated them. */
    @Lazy
    static class LazyAndWrong {
        @Scheduled(cron = "#{@'placementChecksTest.LazyJob'.toString()}")
        @RunOnce("${missing}")
        @SuppressWarnings("unused") // only inspected
        private void run() {}
    }

    @Test
    void anUnusedLazyBeanStaysIdle() {
        try (var app = Apps.start(NODE, Scheduling.class, LazyJob.class, LazyListener.class, LazyAndWrong.class)) {
            assertTasks(0, app);
            assertTrue(app.getBean(QueueListenerRegistry.class).ids().isEmpty());
        }
    }

    static class LockedTask {
        @Scheduled(cron = "#{@'placementChecksTest.LazyListener'.toString()}")
        @WithLock("task")
        void run() {}
    }

    @Test
    void noCheckCreatesALazyBean() {
        try (var app = Apps.start(NODE, LockedTask.class, LazyListener.class)) {
            assertFalse(app.getBeanFactory().containsSingleton("placementChecksTest.LazyListener"));
            assertTrue(app.containsBean("placementChecksTest.LazyListener"));
        }
    }

    @Test
    void aLazyBeanThatTheStartUsesIsCorrect() {
        assertStarts(app -> app.getBean(LazyJob.class), Scheduling.class, LazyJob.class);
    }

    static class Regions {
        @Bean
        Job north() {
            return new Job();
        }

        @Bean
        Job south() {
            return new Job();
        }
    }

    static class NamedJob {
        @Scheduled(cron = YEARLY)
        @RunOnce("import")
        public void run() {}
    }

    static class NamedAlike extends NamedJob {}

    @Scope("prototype")
    static class PrototypeJob extends Job {}

    @Scope(proxyMode = ScopedProxyMode.TARGET_CLASS)
    static class ScopedJob extends Job {}

    @Test
    void beansThatShareAJob() {
        assertRefused("Job.run", "its own class and job name", Scheduling.class, Regions.class);
        assertRefused("NamedAlike.run", "NamedJob' and '", Scheduling.class, NamedJob.class, NamedAlike.class);
        assertStarts(
                app -> {
                    app.getBean(PrototypeJob.class);
                    assertThrows(BeanCreationException.class, () -> app.getBean(PrototypeJob.class));
                },
                Scheduling.class,
                PrototypeJob.class);
        assertStarts(
                app -> List.of(ScopedJob.class, PrototypeJob.class).forEach(app::getBean),
                Scheduling.class,
                ScopedJob.class,
                PrototypeJob.class);
    }

    @Test
    void jobsAndListenersThatAreSwitchedOffAreNotRefused() {
        Object[] idle = {Overriding.class, LazyJob.class, Regions.class, Repositories.class};
        Apps.start(withNode(idle).toArray()).close();
        Stream<Object> off =
                Stream.of("cron=-", Scheduling.class, "sinkron.listeners.auto-startup=false", LazyListener.class);
        assertStarts(app -> {}, Stream.concat(off, Stream.of(idle)).toArray());
    }

    /** Bean Validation is not on this module's class path. The starter recognizes its annotation by the name. */
    @Retention(RetentionPolicy.RUNTIME)
    @Target({ElementType.PARAMETER, ElementType.TYPE_USE})
    @interface Valid {}

    interface Shipping {
        void declared(@Valid String order);
    }

    static class One {
        @QueueListener("orders")
        public void take(@Valid String order) {}
    }

    static class Many {
        @QueueListener("orders")
        public void take(List<@Valid String> orders) {}
    }

    static class Declared implements Shipping {
        @Override
        @QueueListener("orders")
        public void declared(String order) {}
    }

    @Validated
    static class AsInAController {
        @QueueListener("orders")
        public void take(@Validated String order) {}
    }

    @Validated
    static class Checked extends One {}

    static class Validation implements MethodInterceptor {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor validation() {
            return new DefaultPointcutAdvisor(new AnnotationMatchingPointcut(Validated.class), new Validation());
        }

        @Override
        public Object invoke(MethodInvocation call) throws Throwable {
            return call.proceed();
        }
    }

    @Test
    void aListenerWhoseMessagesNothingValidates() {
        assertRefused("One.take", "@Validated on the class", Validation.class, One.class);
        assertRefused("Many.take", "@Validated on the class", Validation.class, Many.class);
        assertRefused("Declared.declared", "@Validated on the class", Validation.class, Declared.class);
        assertRefused("AsInAController.take", "@Valid on the parameter", Validation.class, AsInAController.class);
        assertRefused("Checked.take", "spring-boot-starter-validation", Checked.class);
        assertStarts(app -> {}, Validation.class, Checked.class);
    }

    /** Spring creates this processor, and so its job, before it can make proxies. */
    record NeedsJobFirst(NamedJob job) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    record NeedsJob(NamedJob job) implements BeanPostProcessor {}

    @Test
    void aBeanWithoutAProxy() {
        assertRefused("NamedJob.run", "@Lazy", Scheduling.class, NamedJob.class, NeedsJobFirst.class);
        assertStarts(app -> assertTasks(1, app), Scheduling.class, NamedJob.class, NeedsJob.class);
    }
}
