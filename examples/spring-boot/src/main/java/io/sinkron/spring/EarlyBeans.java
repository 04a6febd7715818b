package io.sinkron.spring;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanFactory;

/**
 * Hands the starter's post-processors the singletons that Spring has created before it registered them. These are the
 * beans that another post-processor or an advisor needs, such as those of a {@code CachingConfigurer}.
 *
 * <p>A search of all singletons would also find the objects that Spring never processes, such as a test's mocks.
 */
@NullMarked
final class EarlyBeans implements BeanFactoryPostProcessor, SmartInitializingSingleton {
    private final ConfigurableListableBeanFactory beans;
    private final Set<String> missed = new CopyOnWriteArraySet<>();
    private volatile boolean isEarly = true;

    EarlyBeans(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
        factory.addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                note(bean instanceof FactoryBean ? BeanFactory.FACTORY_BEAN_PREFIX + name : name);
                return bean;
            }
        });
    }

    private void note(String name) {
        // Spring registers all processors without an order at once.
        if (isEarly
                && beans instanceof AbstractBeanFactory factory
                && factory.getBeanPostProcessors().stream().noneMatch(QueueListeners.class::isInstance)) {
            missed.add(name);
        } else {
            isEarly = false;
            // Spring discards an early bean and creates it again if it has met a cycle of advisors.
            missed.remove(name);
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        // A test may have replaced the listeners' processor. All beans have then counted as early.
        beans.getBeansOfType(QueueListeners.class, false, false).values().forEach(this::process);
        missed.clear();
    }

    private void process(QueueListeners listeners) {
        for (String name : List.copyOf(missed)) {
            String plainName = BeanFactoryUtils.transformedBeanName(name);
            if (beans.containsSingleton(plainName) && beans.isSingleton(name)) {
                Object bean = beans.getBean(name);
                LockChecks.connect(bean);
                listeners.addEarly(bean, plainName, method -> missingAdvisors(bean, method));
            }
        }
    }

    /** Returns the advisors of a method, such as that of transactions, which Spring has created after its bean. */
    private List<String> missingAdvisors(Object bean, Method method) {
        List<Advisor> present = new ArrayList<>();
        for (Object inner = bean; inner instanceof Advised proxy; inner = AopProxyUtils.getSingletonTarget(inner)) {
            present.addAll(List.of(proxy.getAdvisors()));
        }
        Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
        List<String> missing = new ArrayList<>();
        beans.getBeansOfType(PointcutAdvisor.class, false, false).forEach((name, advisor) -> {
            Pointcut where = advisor.getPointcut();
            if (!present.contains(advisor)
                    && where.getClassFilter().matches(type)
                    && where.getMethodMatcher().matches(method, type)) {
                missing.add(name);
            }
        });
        return missing;
    }
}
