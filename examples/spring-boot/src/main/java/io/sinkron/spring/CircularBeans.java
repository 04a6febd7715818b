package io.sinkron.spring;

import io.sinkron.spring.reactive.ResultKind;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;

/**
 * Makes Spring schedule the locked methods of a bean in a circular reference through the bean's proxy.
 *
 * <p>Spring creates the proxy of such a bean early, and then passes the <i>bare</i> object to the post-processors. The
 * one for {@code @Scheduled} would call that object, and so bypass the lock. This post-processor runs before it and
 * substitutes the proxy. {@link Restorer} runs after it and returns the bare object, because Spring fails the start if
 * the post-processors end with any other.
 *
 * <p>Both are {@link MergedBeanDefinitionPostProcessor}s, because the one for {@code @Scheduled} is, and Spring orders
 * these among themselves. A bean is left as it is unless the factory really has the three in that order. Thread-safe.
 */
@NullMarked
final class CircularBeans
        implements SmartInstantiationAwareBeanPostProcessor,
                MergedBeanDefinitionPostProcessor,
                Ordered,
                AopInfrastructureBean {
    /** The post-processor for this annotation has the same order as that for scheduling, so it gets the proxy too. */
    private static final String JMS_LISTENER = "org.springframework.jms.annotation.JmsListener";

    private final ConfigurableListableBeanFactory beans;

    /** Unlike a concurrent map, these two accept the name null, with which an application may pass its own objects. */
    private final Map<String, Cycle> cycles = Collections.synchronizedMap(new HashMap<>());

    /** The bare objects for which the proxy is currently substituted, by the names of their beans. */
    private final Map<String, Object> replaced = Collections.synchronizedMap(new HashMap<>());

    private record Cycle(Object proxy, boolean isProxyScheduled) {}

    CircularBeans(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE - 1;
    }

    @Override
    public void postProcessMergedBeanDefinition(RootBeanDefinition definition, Class<?> type, String name) {}

    @Override
    public Object getEarlyBeanReference(Object bean, String name) {
        if (bean instanceof Advised proxy) {
            cycles.put(name, new Cycle(proxy, enclosesScheduling() && shouldSchedule(proxy)));
        }
        return bean;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    public Object postProcessAfterInitialization(Object bean, String name) {
        Object scheduled = asScheduled(bean, name);
        if (scheduled != bean) {
            replaced.put(name, bean);
        }
        return scheduled;
    }

    /** Undoes the substitution. It is unordered, so it runs after all the ordered post-processors of its kind. */
    record Restorer(CircularBeans circular) implements MergedBeanDefinitionPostProcessor, AopInfrastructureBean {
        @Override
        public void postProcessMergedBeanDefinition(RootBeanDefinition definition, Class<?> type, String name) {}

        @Override
        @SuppressWarnings("ReferenceEquality") // asks for the same instance
        public Object postProcessAfterInitialization(Object bean, String name) {
            Object bare = circular.replaced.get(name);
            return bare != null && circular.withProxy(bare, name) == bean && circular.replaced.remove(name) != null
                    ? bare
                    : bean;
        }
    }

    /** Returns the proxy of a bare object in a circular reference, and any other bean unchanged. */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    Object withProxy(Object bean, String name) {
        Cycle cycle = cycles.get(name);
        return cycle != null && bare(cycle.proxy) == bean ? cycle.proxy : bean;
    }

    /** Returns the object whose scheduled methods Spring calls. */
    Object asScheduled(Object bean, String name) {
        Object proxy = withProxy(bean, name);
        return isLeftBare(proxy, name) ? bean : proxy;
    }

    /**
     * Returns whether this is a proxy of a bean in a circular reference whose scheduled methods bypass their locks. That
     * includes a second proxy of the bare object, such as the one for {@code @Async}, because it lacks the locks.
     */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    boolean isLeftBare(Object proxy, String name) {
        Cycle cycle = cycles.get(name);
        if (cycle == null || bare(proxy) != bare(cycle.proxy)) {
            return false;
        }
        return proxy != cycle.proxy || !cycle.isProxyScheduled;
    }

    /** Returns the object behind all proxies of a bean. */
    static Object bare(Object bean) {
        Object target = AopProxyUtils.getSingletonTarget(bean);
        return target == null ? bean : bare(target);
    }

    private boolean enclosesScheduling() {
        List<BeanPostProcessor> all =
                beans instanceof AbstractBeanFactory factory ? factory.getBeanPostProcessors() : List.of();
        int first = all.indexOf(this);
        int last = all.indexOf(new Restorer(this));
        List<Integer> schedulers = all.stream()
                .filter(ScheduledAnnotationBeanPostProcessor.class::isInstance)
                .map(all::indexOf)
                .toList();
        return !schedulers.isEmpty() && schedulers.stream().allMatch(at -> first < at && at < last);
    }

    private static boolean shouldSchedule(Advised proxy) {
        Class<?> type = AopProxyUtils.ultimateTargetClass(proxy);
        Set<Method> tasks =
                MethodIntrospector.selectMethods(type, (MethodFilter) method -> ScheduledJob.isScheduled(method)
                        || MergedAnnotations.from(method).isPresent(JMS_LISTENER));
        return tasks.stream().anyMatch(task -> ScheduledJob.isScheduled(task) && isLocked(task))
                && tasks.stream().allMatch(task -> canCall(proxy, task) && !runsAdviceAtStart(proxy, task, type));
    }

    private static boolean isLocked(Method task) {
        return AnnotatedElementUtils.hasAnnotation(task, RunOnce.class)
                || AnnotatedElementUtils.hasAnnotation(task, WithLock.class);
    }

    /** A proxy can't pass on a call of a private or final method, nor of one that its interfaces lack. */
    private static boolean canCall(Object proxy, Method task) {
        return Modifier.isStatic(task.getModifiers())
                ? task.getDeclaringClass().isInstance(proxy)
                : ClassUtils.getMostSpecificMethod(task, proxy.getClass()).getDeclaringClass() == proxy.getClass();
    }

    /**
     * Spring calls a reactive task as soon as it schedules it, so advice that throws would fail the start. A locked
     * task is safe, because its lock defers all further advice until the subscription.
     */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private static boolean runsAdviceAtStart(Advised proxy, Method task, Class<?> type) {
        return ResultKind.isAsynchronous(task.getReturnType())
                && !isLocked(task)
                && Stream.of(proxy.getAdvisors())
                        .anyMatch(advisor -> advisor != ExposeInvocationInterceptor.ADVISOR
                                && advisor instanceof PointcutAdvisor where
                                && where.getPointcut().getMethodMatcher().matches(task, type));
    }
}
