package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.lock.NotHolderException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

/** The starter works with the finished bean, whenever Spring creates it and adds its proxies. */
@Timeout(120)
class EarlyBeansTest {
    private static final BlockingQueue<String> STEPS = new LinkedBlockingQueue<>();

    static class Alerts {
        @QueueListener(value = "alerts", id = "alerts")
        @WithLock("alerts")
        public void raise(String alert) {
            STEPS.add(CurrentLock.isPresent() ? "locked" : "unlocked");
        }
    }

    @EnableCaching
    static class Configurer implements CachingConfigurer {
        @Autowired
        Alerts alerts;
    }

    record NeedsAlerts(Alerts alerts) implements BeanPostProcessor {}

    record NeedsTransactions(DataSourceTransactionManager transactions) implements BeanPostProcessor {}

    static class InCircle extends Alerts {
        @Autowired
        Partner partner;
    }

    record Partner(Alerts alerts) {}

    static class Wrapping implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (!(bean instanceof Alerts)) {
                return bean;
            }
            ProxyFactory proxy = new ProxyFactory(bean);
            proxy.setProxyTargetClass(true);
            proxy.addAdvice((MethodBeforeAdvice) (method, arguments, target) -> {
                if (method.getName().equals("raise")) {
                    STEPS.add("wrapped");
                }
            });
            return proxy.getProxy();
        }
    }

    static class Accounts {
        @WithLock("account")
        public void change(Runnable work) {
            work.run();
        }
    }

    private static void assertSteps(List<String> expected, Object... parts) throws InterruptedException {
        STEPS.clear();
        try (var app = Apps.start(parts)) {
            assertEquals(
                    Set.of("alerts"), app.getBean(QueueListenerRegistry.class).ids());
            app.getBean(QueueSender.class).send("alerts", "disk");
            for (String step : expected) {
                assertEquals(step, STEPS.take());
            }
        }
    }

    @Test
    void aListenerThatAConfigurerNeedsIsSubscribed() throws InterruptedException {
        assertSteps(List.of("locked"), Alerts.class, Configurer.class);
    }

    @Test
    void aListenerThatAPostProcessorNeedsIsSubscribed() throws InterruptedException {
        assertSteps(List.of("locked"), Alerts.class, NeedsAlerts.class);
    }

    @Test
    void aListenerInACircularReferenceIsCalledThroughItsProxy() throws InterruptedException {
        assertSteps(List.of("locked"), InCircle.class, Partner.class);
    }

    @Test
    void aListenerIsCalledThroughTheProxyOfALaterPostProcessor() throws InterruptedException {
        BeanFactoryPostProcessor last = beans -> ((BeanDefinitionRegistry) beans)
                .registerBeanDefinition("wrapping", new RootBeanDefinition(Wrapping.class));
        assertSteps(List.of("wrapped", "locked"), Alerts.class, last);
    }

    /** Spring creates this processor before the one that makes proxies is registered. */
    record NeedsAlertsFirst(Alerts alerts) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    static class Wrong extends Alerts {
        @QueueListener("others")
        public void withoutValue() {}
    }

    @Test
    void anEarlyListenerWithoutItsLockFailsTheStart() {
        Apps.refused(List.of(Alerts.class, NeedsAlertsFirst.class), "Alerts.raise", "sinkronLockAdvisor", "@Lazy");
    }

    @Test
    void aWrongEarlyListenerFailsTheStart() {
        Apps.refused(List.of(Wrong.class, NeedsAlerts.class), "withoutValue");
    }

    /** The proxy creator that Spring uses without AspectJ ignores this advisor. */
    static class OwnAdvisor extends NameMatchMethodPointcutAdvisor {
        private static final long serialVersionUID = 1;

        OwnAdvisor(StringBuilder audit) {}
    }

    static class Auditing implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            return bean instanceof StringBuilder audit ? audit.append("processed") : bean;
        }
    }

    @Test
    void anAdvisorThatSpringIgnoresIsNotCreatedEarly() {
        try (var context = new AnnotationConfigApplicationContext()) {
            context.register(SinkronAutoConfiguration.class, OwnAdvisor.class, Auditing.class);
            context.registerBean(StringBuilder.class, () -> new StringBuilder());
            context.refresh();
            assertEquals("processed", context.getBean(StringBuilder.class).toString());
        }
    }

    @Test
    void aTestCanReplaceTheRegistry() {
        BeanFactoryPostProcessor replacing = beans -> ((BeanDefinitionRegistry) beans)
                .removeBeanDefinition(beans.getBeanNamesForType(QueueListenerRegistry.class)[0]);
        try (var app = Apps.start(Alerts.class, replacing)) {
            assertEquals(0, app.getBeanNamesForType(QueueListenerRegistry.class).length);
        }
    }

    @Test
    void aReadyMadeSingletonSuchAsAMockDoesNotListen() {
        try (var app = Apps.start(new Alerts())) {
            assertEquals(Set.of(), app.getBean(QueueListenerRegistry.class).ids());
        }
    }

    @Test
    void anEarlyTransactionManagerChecksLocksBeforeItsCommit() {
        try (var app = Apps.start(Accounts.class, TwoInstances.Database.class, NeedsTransactions.class)) {
            List<String> commits = new ArrayList<>();
            Runnable losesLock = () -> {
                TwoInstances.transaction(app)
                        .executeWithoutResult(status -> CurrentLock.get().close());
                commits.add("without the lock");
            };
            assertThrows(
                    NotHolderException.class, () -> app.getBean(Accounts.class).change(losesLock));
            assertEquals(List.of(), commits);
        }
    }
}
