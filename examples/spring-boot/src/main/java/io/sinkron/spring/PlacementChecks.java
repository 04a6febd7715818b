package io.sinkron.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.SpringProxy;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.util.ObjectUtils;
import org.springframework.validation.annotation.Validated;

/**
 * Fails the start if an annotation is valid, but can't work where it stands. Each error names the method and the cure.
 * No check creates a bean. Thread-safe.
 */
@NullMarked
final class PlacementChecks implements AopInfrastructureBean {
    private final ConfigurableListableBeanFactory beans;
    private final AttributeResolver resolver;
    private final CircularBeans circular;

    /** The checked combinations of a class and a bean definition, so that a prototype is checked only once. */
    private final Set<List<Object>> checked = ConcurrentHashMap.newKeySet();

    /** The first bean of each job, by the job's name. */
    private final Map<String, Owner> owners = new ConcurrentHashMap<>();

    private record Owner(String name, Object bare) {}

    PlacementChecks(ApplicationContext context, ConfigurableListableBeanFactory beans, CircularBeans circular) {
        this.beans = beans;
        this.resolver = AttributeResolver.of(context);
        this.circular = circular;
    }

    // Locks and jobs

    /**
     * Checks a new bean.
     *
     * @param methods the {@link WithLock} and {@link RunOnce} methods of its class
     */
    void checkBean(Object bean, String name, List<AnnotatedMethod<?>> methods) {
        // A scoped proxy is infrastructure. Its target is a bean too, and is checked when it is created.
        if ((methods.isEmpty() && !Proxy.isProxyClass(bean.getClass())) || bean instanceof AopInfrastructureBean) {
            return;
        }
        List<Object> kind = List.of(bean.getClass(), beans.containsBeanDefinition(name) ? name : "");
        if (!checked.contains(kind)) {
            methods.forEach(source -> checkMethod(bean, name, source));
            checkInterfaces(bean);
            checked.add(kind);
        }
        for (AnnotatedMethod<?> source : methods) {
            if (source.annotation() instanceof RunOnce job) {
                checkTwins(new Owner(name, CircularBeans.bare(bean)), source, job);
            }
        }
    }

    /** Checks a bean that Spring has created before the starter's post-processors. */
    void checkEarlyBean(Object bean, String name) {
        Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
        List<AnnotatedMethod<?>> methods = new ArrayList<>(AnnotatedMethod.all(type, WithLock.class, resolver));
        methods.addAll(AnnotatedMethod.all(type, RunOnce.class, resolver));
        checkBean(bean, name, methods);
    }

    private void checkMethod(Object bean, String name, AnnotatedMethod<?> source) {
        Method method = source.method();
        boolean isScheduled = ScheduledJob.isScheduled(method);
        if (!isScheduled && source.annotation() instanceof RunOnce && hasActiveSchedule(source)) {
            throw source.wrong("Spring never schedules it, because @Scheduled is not inherited from an interface or an"
                    + " overridden method. Repeat @Scheduled on the bean's own method, with cron = \"-\" if it is"
                    + " not meant to run");
        }
        if (isScheduled && circular.isLeftBare(bean, name) && hasActiveSchedule(source)) {
            throw source.wrong("its bean is part of a circular reference, and Spring schedules it without its proxy, so"
                    + " every instance would run it without the lock. Move the method to a bean of its own, or break"
                    + " the cycle with @Lazy");
        }
        // A method that only inherits its annotation may be that of a decorator, which calls the real proxy.
        if (!(bean instanceof SpringProxy)
                && !method.getDeclaringClass().isInterface()
                && MergedAnnotations.from(method).isPresent(source.annotation().annotationType())) {
            throw source.wrong("its bean has no proxy, so calls would take no lock. Spring doesn't proxy aspects,"
                    + " post-processors, or the beans that they need early. Move the method to an ordinary bean, and"
                    + " inject that with @Lazy");
        }
        if (isLifecycleMethod(name, source)) {
            throw source.wrong("Spring calls it without the proxy when it initializes or destroys the bean, so that"
                    + " call would take no lock. Call it from an @EventListener of ApplicationReadyEvent or"
                    + " ContextClosedEvent instead, or move the locked work to another bean. If Spring has only"
                    + " inferred that it is a destroy method, write @Bean(destroyMethod = \"\")");
        }
    }

    private boolean isLifecycleMethod(String name, AnnotatedMethod<?> source) {
        Class<?> type = source.beanClass();
        boolean isDefined = beans.containsBeanDefinition(name);
        if (source.method().getParameterCount() > 0
                // Spring neither initializes nor destroys the product of a FactoryBean.
                || (isDefined && beans.isFactoryBean(name) && !FactoryBean.class.isAssignableFrom(type))) {
            return false;
        }
        RootBeanDefinition definition =
                isDefined && beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition own
                        ? own.cloneBeanDefinition()
                        : new RootBeanDefinition();
        definition.setTargetType(ResolvableType.forClass(type));
        definition.resolveDestroyMethodIfNecessary();
        String method = source.method().getName();
        MergedAnnotations annotations = MergedAnnotations.from(source.method(), SearchStrategy.SUPERCLASS);
        boolean initializes = annotations.isPresent("jakarta.annotation.PostConstruct")
                || (InitializingBean.class.isAssignableFrom(type) && method.equals("afterPropertiesSet"))
                || ObjectUtils.containsElement(definition.getInitMethodNames(), method);
        boolean destroys = annotations.isPresent("jakarta.annotation.PreDestroy")
                || (DisposableBean.class.isAssignableFrom(type) && method.equals("destroy"))
                || ObjectUtils.containsElement(definition.getDestroyMethodNames(), method);
        return initializes || (destroys && isDefined && !definition.isPrototype());
    }

    /** Jobs and listeners are found only in a proxy's target, which may lack the proxy's interfaces. */
    private void checkInterfaces(Object bean) {
        Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
        for (Class<?> type : bean.getClass().getInterfaces()) {
            if (!type.isAssignableFrom(target) && !type.getName().startsWith("org.springframework.")) {
                // An inherited method may belong to a repository's fragment, whose implementation is a bean of its own.
                jobsAndListeners(type).stream()
                        .filter(source -> source.method().getDeclaringClass() == type)
                        .forEach(source -> {
                            throw source.wrong("it would never start, because only an interface of a proxy, such as a"
                                    + " repository, has the method. Move the method to an ordinary bean");
                        });
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private void checkTwins(Owner bean, AnnotatedMethod<?> source, RunOnce job) {
        if (ScheduledJob.isScheduled(source.method()) && hasActiveSchedule(source)) {
            String named = resolve(job.value());
            Owner first = owners.computeIfAbsent(named.isEmpty() ? source.name() : named, none -> bean);
            // A new object with the same name replaces the old one, as after a refresh, unless it is a prototype.
            if (first.bare != bean.bare
                    && (!first.name.equals(bean.name)
                            || (beans.containsBeanDefinition(bean.name) && beans.isPrototype(bean.name)))) {
                throw source.wrong("it is the job of the beans '" + first.name + "' and '" + bean.name + "', but only"
                        + " one of them would run for each tick. Give each bean its own class and job name, or let one"
                        + " job call them all");
            }
        }
    }

    /** Returns whether the application wants Spring to schedule the method. */
    private boolean hasActiveSchedule(AnnotatedMethod<?> source) {
        return ScheduledJob.schedulesOf(source.method()).stream()
                        .anyMatch(schedule -> !resolve(schedule.cron()).equals(Scheduled.CRON_DISABLED))
                && beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, false, false).length > 0;
    }

    // Listeners

    /** Checks a listener, which is called through the given bean. */
    void checkListener(Object bean, AnnotatedMethod<QueueListener> source) {
        for (MethodParameter parameter :
                new org.springframework.core.annotation.AnnotatedMethod(source.method()).getMethodParameters()) {
            boolean hasRules = annotationsOf(parameter).anyMatch(PlacementChecks::isValidationRule);
            // Unlike a controller, method validation ignores @Validated on a parameter.
            if (hasRules ? !validatesCalls(bean) : parameter.hasParameterAnnotation(Validated.class)) {
                throw source.wrong("Spring doesn't validate its parameters, so it would also get invalid messages. Put"
                        + " @Validated on the class and @Valid on the parameter, and add"
                        + " spring-boot-starter-validation. If you validate them yourself, remove their annotations");
            }
        }
    }

    /** Returns the annotations of a parameter and of its type arguments, as in {@code List<@Valid Order>}. */
    private static Stream<Annotation> annotationsOf(MethodParameter parameter) {
        List<Annotation> all = new ArrayList<>(List.of(parameter.getParameterAnnotations()));
        if (parameter.getParameter().getAnnotatedType() instanceof AnnotatedParameterizedType generic) {
            Stream.of(generic.getAnnotatedActualTypeArguments())
                    .forEach(argument -> Collections.addAll(all, argument.getAnnotations()));
        }
        return all.stream();
    }

    /** Ignores {@code @NotNull}, which often only documents a parameter. */
    private static boolean isValidationRule(Annotation annotation) {
        Class<?> type = annotation.annotationType();
        return type.getSimpleName().equals("Valid")
                || (!type.getSimpleName().equals("NotNull")
                        && MergedAnnotations.from(type).isPresent("jakarta.validation.Constraint"));
    }

    /** Recognizes Spring's interceptor by its name, because its class doesn't load without Bean Validation. */
    private static boolean validatesCalls(Object bean) {
        for (Object inner = bean; inner instanceof Advised proxy; inner = AopProxyUtils.getSingletonTarget(inner)) {
            if (Stream.of(proxy.getAdvisors())
                    .anyMatch(
                            advisor -> advisor.getAdvice().getClass().getName().contains("Validat"))) {
                return true;
            }
        }
        return false;
    }

    /** Returns the jobs and listeners of a class that the application hasn't switched off. */
    private List<AnnotatedMethod<?>> jobsAndListeners(Class<?> type) {
        List<AnnotatedMethod<?>> found = new ArrayList<>();
        for (var job : AnnotatedMethod.all(type, RunOnce.class, resolver)) {
            if (hasActiveSchedule(job)) {
                found.add(job);
            }
        }
        for (var listener : AnnotatedMethod.all(type, QueueListener.class, resolver)) {
            String starts = resolve(listener.annotation().autoStartup());
            if (starts.isEmpty()
                    ? Binder.get(resolver.environment())
                            .bind(ListenerMethod.AUTO_STARTUP, Boolean.class)
                            .orElse(true)
                    : !starts.equalsIgnoreCase("false")) {
                found.add(listener);
            }
        }
        return found;
    }

    /** Resolves the placeholders of an attribute, but not its expressions, which could create a lazy bean. */
    private String resolve(String attribute) {
        return resolver.environment().resolvePlaceholders(attribute).strip();
    }
}
