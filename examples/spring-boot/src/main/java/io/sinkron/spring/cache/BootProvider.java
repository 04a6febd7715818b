package io.sinkron.spring.cache;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ConfigurationClassPostProcessor;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.util.ClassUtils;

/**
 * The cache provider that Spring Boot would choose for an application, such as Caffeine or Redis.
 *
 * <p>Spring Boot skips its cache configuration when it sees Sinkron's manager. This class evaluates that configuration
 * in a separate bean registry, without creating any bean. The starter therefore needn't duplicate Spring Boot's rules,
 * or link to its cache module, which the application may lack.
 */
@NullMarked
final class BootProvider {
    static final String TYPE = "spring.cache.type";

    private static final String PACKAGE = "org.springframework.boot.cache.autoconfigure.";
    private static final String ROOT = PACKAGE + "CacheAutoConfiguration";

    /** The providers whose connection may have other uses, and has no settings of caches. */
    private static final Set<String> CONNECTED = Set.of("redis", "couchbase");

    private final ConfigurableListableBeanFactory application;
    private final DefaultListableBeanFactory definitions;
    private final String manager;
    private final Class<?> configuration;

    private BootProvider(
            ConfigurableListableBeanFactory application, DefaultListableBeanFactory definitions, String manager) {
        this.application = application;
        this.definitions = definitions;
        this.manager = manager;
        this.configuration = load(declarer(definitions, manager));
    }

    /**
     * Returns the provider, or nothing if the application doesn't use Spring Boot's cache configuration. No cache
     * manager bean may be defined when this is called, or Spring Boot would skip that configuration.
     */
    static Optional<BootProvider> find(ConfigurableApplicationContext context) {
        // The condition report lists Boot's cache configuration only if the application imports it and doesn't exclude
        // it.
        Set<String> considered = ConditionEvaluationReport.get(context.getBeanFactory())
                .getConditionAndOutcomesBySource()
                .keySet();
        return considered.contains(ROOT) ? read(context) : Optional.empty();
    }

    private static Optional<BootProvider> read(ConfigurableApplicationContext context) {
        ConfigurableListableBeanFactory application = context.getBeanFactory();
        ClassLoader loader = Objects.requireNonNull(application.getBeanClassLoader());
        DefaultListableBeanFactory definitions = new DefaultListableBeanFactory(application);
        definitions.setBeanClassLoader(loader);
        definitions.registerBeanDefinition(ROOT, new RootBeanDefinition(ClassUtils.resolveClassName(ROOT, loader)));
        ConfigurationClassPostProcessor reader = new ConfigurationClassPostProcessor();
        reader.setEnvironment(withoutType(context.getEnvironment()));
        reader.setResourceLoader(context);
        reader.setBeanClassLoader(loader);
        reader.processConfigBeanDefinitions(definitions);
        return Stream.of(definitions.getBeanNamesForType(CacheManager.class, true, false))
                .findFirst()
                .map(manager -> new BootProvider(application, definitions, manager));
    }

    /**
     * Returns a copy of the environment with an empty {@code spring.cache.type}. Spring Boot doesn't know the type
     * {@code sinkron}, and would choose no provider if that type were set.
     */
    private static ConfigurableEnvironment withoutType(ConfigurableEnvironment environment) {
        ConfigurableEnvironment copy = new AbstractEnvironment() {};
        copy.getPropertySources().addFirst(new MapPropertySource("sinkronCacheType", Map.of(TYPE, "")));
        environment.getPropertySources().stream()
                .filter(source -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source))
                .forEach(copy.getPropertySources()::addLast);
        ConfigurationPropertySources.attach(copy);
        return copy;
    }

    /** Returns the provider's name in lower case, such as {@code redis}, derived from its configuration class. */
    String name() {
        return configuration.getSimpleName().replace("CacheConfiguration", "").toLowerCase(Locale.ROOT);
    }

    private boolean isConnected() {
        return CONNECTED.contains(name());
    }

    /** Returns the names of the application's beans that would configure the provider's caches, such as customizers. */
    List<String> settingBeans() {
        List<String> names = new ArrayList<>();
        for (ResolvableType parameter : parameters()) {
            if (parameter.toClass() == ObjectProvider.class || Iterable.class.isAssignableFrom(parameter.toClass())) {
                beans(parameter.getGeneric()).stream()
                        .filter(name -> !isOfBoot(name))
                        .forEach(names::add);
            } else if (!isConnected()) {
                names.addAll(beans(parameter));
            }
        }
        Class<?> customizer = load(PACKAGE + "CacheManagerCustomizer");
        Class<?> managerClass = Objects.requireNonNull(definitions.getType(manager, false));
        for (String name : beans(ResolvableType.forRawClass(customizer))) {
            if (!isOfBoot(name)
                    && typeOf(name).as(customizer).getGeneric().toClass().isAssignableFrom(managerClass)) {
                names.add(name);
            }
        }
        return names.stream().distinct().toList();
    }

    /**
     * Returns the names of the beans that connect a provider such as Redis to its servers. Spring Boot's own Redis connection
     * is left out, because Spring Boot defines it whenever a Redis client is on the class path.
     */
    List<String> connectionBeans() {
        return parameters().stream()
                .filter(parameter -> isConnected() && parameter.toClass() != ObjectProvider.class)
                .flatMap(parameter -> beans(parameter).stream())
                .filter(name -> !(name().equals("redis") && isOfBoot(name)))
                .distinct()
                .toList();
    }

    /**
     * Returns the parameter types of the provider's bean methods, except for {@code ResourceLoader} and the classes of
     * Spring Boot's cache configuration, which every application has.
     */
    private List<ResolvableType> parameters() {
        List<ResolvableType> parameters = new ArrayList<>();
        for (Method method : configuration.getDeclaredMethods()) {
            boolean isUsed = definitions.containsBeanDefinition(method.getName());
            for (int i = 0; isUsed && i < method.getParameterCount(); i++) {
                Class<?> type = method.getParameterTypes()[i];
                if (type != ResourceLoader.class && !type.getName().startsWith(PACKAGE)) {
                    parameters.add(ResolvableType.forMethodParameter(method, i));
                }
            }
        }
        return parameters;
    }

    private List<String> beans(ResolvableType type) {
        return List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(application, type, true, false));
    }

    private ResolvableType typeOf(String bean) {
        return application.containsBeanDefinition(bean)
                ? application.getMergedBeanDefinition(bean).getResolvableType()
                : ResolvableType.forClass(application.getType(bean, false));
    }

    private boolean isOfBoot(String bean) {
        return declarer(application, bean).startsWith("org.springframework.boot.");
    }

    /** Returns the name of the class whose {@code @Bean} method makes a bean; empty for any other bean. */
    static String declarer(ConfigurableListableBeanFactory beans, String bean) {
        return beans.containsBeanDefinition(bean)
                        && beans.getBeanDefinition(bean) instanceof AnnotatedBeanDefinition definition
                        && definition.getFactoryMethodMetadata() != null
                ? definition.getFactoryMethodMetadata().getDeclaringClassName()
                : "";
    }

    private Class<?> load(String name) {
        return ClassUtils.resolveClassName(name, application.getBeanClassLoader());
    }

    /** Registers the provider's beans, including its cache manager, as Spring Boot would without the starter. */
    void install(BeanDefinitionRegistry registry) {
        for (String name : definitions.getBeanDefinitionNames()) {
            if (!registry.containsBeanDefinition(name)) {
                registry.registerBeanDefinition(name, definitions.getBeanDefinition(name));
            }
        }
    }

    /**
     * Registers the provider's supporting beans, such as the JCache manager, but not its Spring cache manager. Each is
     * created only if something asks for it. The post-processor that makes JPA wait for the cache manager is left out
     * too. It could cause a dependency cycle, because Sinkron's manager needs the node, whose configuration may come
     * from the database.
     */
    void installBesideSinkron(BeanDefinitionRegistry registry) {
        List<String> processors = List.of(definitions.getBeanNamesForType(BeanFactoryPostProcessor.class, true, false));
        for (String name : definitions.getBeanDefinitionNames()) {
            if (!registry.containsBeanDefinition(name) && !name.equals(manager) && !processors.contains(name)) {
                BeanDefinition definition = definitions.getBeanDefinition(name);
                definition.setLazyInit(true);
                registry.registerBeanDefinition(name, definition);
            }
        }
    }
}
