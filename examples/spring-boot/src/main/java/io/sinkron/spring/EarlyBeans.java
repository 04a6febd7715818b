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
import org.springframework.aop.framework.AopInfrastructureBean;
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
 * Applies the starter's post-processing to <i>early</i> beans: the singletons that Spring created before it registered
 * the starter's post-processors. These are the beans that another post-processor or an advisor depends on, such as
 * those of a {@code CachingConfigurer}.
 *
 * <p>The early beans are recorded as they are created. Searching all singletons later would also find objects that
 * Spring never post-processes, such as a test's mocks.
 */
@NullMarked
final class EarlyBeans implements BeanFactoryPostProcessor, SmartInitializingSingleton, AopInfrastructureBean {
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
        // Spring registers all unordered post-processors together. So if QueueListeners isn't registered yet, neither
        // is the starter's other post-processor, LockChecks, and this bean is early.
        if (isEarly
                && beans instanceof AbstractBeanFactory factory
                && factory.getBeanPostProcessors().stream().noneMatch(QueueListeners.class::isInstance)) {
            missed.add(name);
        } else {
            isEarly = false;
            // Spring may discard an early bean and create it again later, as after a circular reference between
            // advisors. The new instance is post-processed normally, so it doesn't count as early.
            missed.remove(name);
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        // There is no QueueListeners bean if a test has replaced it. In that case note() has mistaken every bean for an
        // early one, so it is right to process none of them.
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
                beans.getBean(PlacementChecks.class).checkEarlyBean(bean, plainName);
            }
        }
    }

    /**
     * Returns the names of the advisors, such as the transaction advisor, that match a method but are missing from its
     * bean's proxy, because Spring created them after the bean.
     */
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
