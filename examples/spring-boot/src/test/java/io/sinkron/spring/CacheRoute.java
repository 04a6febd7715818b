package io.sinkron.spring;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.cache.annotation.CacheKey;
import javax.cache.annotation.CacheRemove;
import javax.cache.annotation.CacheRemoveAll;
import javax.cache.annotation.CacheResult;
import javax.cache.annotation.CacheValue;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Role;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;

/** The ways in which an annotated method can reach one of Sinkron's caches. */
enum CacheRoute {
    DEFAULT(Shop.class),
    CONFIGURED_MANAGER(Shop.class, configured(real -> real)),
    CONFIGURED_COMPOSITE(Shop.class, configured(CompositeCacheManager::new)),
    NAMED_MANAGER(Shop.class, naming("cacheManager", "cacheManager")),
    NAMED_COMPOSITE(Shop.class, naming("cacheManager", "composite")),
    NAMED_RESOLVER(Shop.class, naming("cacheResolver", "resolver")),
    OWN_INTERCEPTOR(Shop.class, naming("cacheManager", "cacheManager"), OwnInterceptor.class),
    DECORATOR(Shop.class, replaced(CacheRoute::traced)),
    NAMED_DECORATOR(Shop.class, naming("cacheManager", "cacheManager"), replaced(CacheRoute::traced)),
    TRANSACTION_PROXY(Shop.class, configured(TransactionAwareCacheManagerProxy::new)),
    PROXY_UNDER_DECORATOR(Shop.class, configured(real -> traced(new TransactionAwareCacheManagerProxy(real)))),
    PROXY_OVER_DECORATOR(Shop.class, replaced(CacheRoute::traced), configured(TransactionAwareCacheManagerProxy::new)),
    JCACHE(Standard.class),
    JCACHE_DECORATOR(Standard.class, replaced(CacheRoute::traced));

    @SuppressWarnings("ImmutableEnumChecker") // the parts have no state
    private final List<Object> parts;

    CacheRoute(Object... parts) {
        this.parts = List.of(parts);
    }

    record Item(String name) {}

    static class User {
        public String name = "ann";

        @JsonIgnore
        public String role;

        static User admin() {
            User user = new User();
            user.role = "admin";
            return user;
        }
    }

    static class Shop {
        @Cacheable(cacheNames = "prices", key = "#p0")
        public Long price(String key, Supplier<Long> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
        public Long once(String key, Supplier<Long> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "prices", key = "#p0", unless = "#root.caches[0].get('other') != null")
        public Long peeking(String key, Supplier<Long> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "prices", key = "#p0")
        public CompletableFuture<Long> later(String key, Supplier<CompletableFuture<Long>> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "prices", key = "#p0")
        public Mono<Long> mono(String key, Mono<Long> source) {
            return source;
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public Long save(String key, Long value) {
            return value;
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public Mono<Long> saveMono(String key, Long value) {
            return Mono.just(value);
        }

        @Cacheable(cacheNames = "items", key = "#p0")
        public Item item(String key, Supplier<Item> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "lists", key = "#p0")
        public List<Item> list(String key, Supplier<List<Item>> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "users", key = "#p0")
        public User user(String key, Supplier<User> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "versioned", key = "#p0")
        public Long versioned(String key, Supplier<Long> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "unaware", key = "#p0")
        public Long unaware(String key, Supplier<Long> source) {
            return source.get();
        }

        @CacheEvict(cacheNames = "prices", key = "#p0")
        public void evict(String key) {}

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public void clear() {}

        @CachePut(cacheNames = "prices", key = "#p0")
        public Long save(String key, Long value, Runnable work) {
            work.run();
            return value;
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public Long refresh(String key, Supplier<Long> source) {
            return source.get();
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public CompletableFuture<Long> refreshLater(String key, Supplier<CompletableFuture<Long>> source) {
            return source.get();
        }

        @CacheEvict(cacheNames = "prices", key = "#p0")
        public void change(String key, Runnable work) {
            work.run();
        }

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public void changeAll(Runnable work) {
            work.run();
        }

        @Cacheable(cacheNames = "kept", key = "#p0")
        public Long kept(String key, Supplier<Long> source) {
            return source.get();
        }

        @CachePut(cacheNames = "kept", key = "#p0")
        public Long keep(String key, Long value, Runnable work) {
            work.run();
            return value;
        }

        @CacheEvict(cacheNames = "kept", key = "#p0")
        public void forget(String key, Runnable work) {
            work.run();
        }
    }

    static class Standard extends Shop {
        @Override
        @CacheResult(cacheName = "prices")
        public Long price(@CacheKey String key, Supplier<Long> source) {
            return source.get();
        }

        @Override
        @CacheResult(cacheName = "items")
        public Item item(@CacheKey String key, Supplier<Item> source) {
            return source.get();
        }

        @Override
        @CacheResult(cacheName = "lists")
        public List<Item> list(@CacheKey String key, Supplier<List<Item>> source) {
            return source.get();
        }

        @Override
        @CacheResult(cacheName = "users")
        public User user(@CacheKey String key, Supplier<User> source) {
            return source.get();
        }

        @Override
        @CacheResult(cacheName = "versioned")
        public Long versioned(@CacheKey String key, Supplier<Long> source) {
            return source.get();
        }

        @Override
        @CacheResult(cacheName = "unaware")
        public Long unaware(@CacheKey String key, Supplier<Long> source) {
            return source.get();
        }

        @Override
        @javax.cache.annotation.CachePut(cacheName = "prices")
        public Long save(@CacheKey String key, @CacheValue Long value) {
            return value;
        }

        @Override
        @CacheRemove(cacheName = "prices")
        public void evict(String key) {}

        @Override
        @CacheRemoveAll(cacheName = "prices")
        public void clear() {}

        @Override
        @javax.cache.annotation.CachePut(cacheName = "prices")
        public Long save(@CacheKey String key, @CacheValue Long value, Runnable work) {
            work.run();
            return value;
        }

        @Override
        @CacheResult(cacheName = "prices", skipGet = true)
        public Long refresh(@CacheKey String key, Supplier<Long> source) {
            return source.get();
        }

        @Override
        @CacheRemove(cacheName = "prices")
        public void change(@CacheKey String key, Runnable work) {
            work.run();
        }

        @Override
        @CacheRemoveAll(cacheName = "prices")
        public void changeAll(Runnable work) {
            work.run();
        }

        @Override
        @CacheResult(cacheName = "kept")
        public Long kept(@CacheKey String key, Supplier<Long> source) {
            return source.get();
        }

        @Override
        @javax.cache.annotation.CachePut(cacheName = "kept")
        public Long keep(@CacheKey String key, @CacheValue Long value, Runnable work) {
            work.run();
            return value;
        }

        @Override
        @CacheRemove(cacheName = "kept")
        public void forget(@CacheKey String key, Runnable work) {
            work.run();
        }
    }

    @EnableCaching
    static class Caching {
        @Bean(defaultCandidate = false)
        CacheResolver resolver(CacheManager manager) {
            return new SimpleCacheResolver(manager);
        }

        @Bean(defaultCandidate = false)
        CacheManager composite(CacheManager manager) {
            return new CompositeCacheManager(manager);
        }
    }

    static class OwnInterceptor {
        @Bean
        @Primary
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        @SuppressWarnings("serial")
        static CacheInterceptor own(CacheOperationSource source) {
            CacheInterceptor interceptor = new CacheInterceptor() {};
            interceptor.setCacheOperationSource(source);
            return interceptor;
        }
    }

    /** Starts an application with this route, and with further parts as for {@link Apps#start}. */
    ConfigurableApplicationContext start(Object... more) {
        List<Object> springs = isJCache() ? List.of(annotations(method -> null)) : List.of();
        return Apps.start(Stream.of(List.of(Caching.class), springs, parts, List.of(more))
                .flatMap(List::stream)
                .toArray());
    }

    boolean isJCache() {
        return parts.contains(Standard.class);
    }

    boolean isTyped() {
        return this == DEFAULT || this == CONFIGURED_MANAGER || this == CONFIGURED_COMPOSITE;
    }

    boolean holdsPutsBack() {
        return this == PROXY_UNDER_DECORATOR || this == PROXY_OVER_DECORATOR;
    }

    /** Replaces the manager bean, as a tracing library does. */
    static BeanFactoryPostProcessor replaced(UnaryOperator<CacheManager> by) {
        return beans -> beans.addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                return name.equals("cacheManager") ? by.apply((CacheManager) bean) : bean;
            }
        });
    }

    private static BeanFactoryPostProcessor configured(UnaryOperator<CacheManager> manager) {
        return beans -> beans.registerSingleton("configurer", new CachingConfigurer() {
            @Override
            public CacheManager cacheManager() {
                return manager.apply(beans.getBean("cacheManager", CacheManager.class));
            }
        });
    }

    /** Gives each operation an attribute, as {@code @CacheConfig} would, without another copy of the shop's methods. */
    private static BeanFactoryPostProcessor naming(String attribute, String bean) {
        return annotations(declared -> declared.stream()
                .map(operation -> {
                    CacheOperation.Builder copy = operation instanceof CacheableOperation
                            ? new CacheableOperation.Builder()
                            : operation instanceof CachePutOperation
                                    ? new CachePutOperation.Builder()
                                    : new CacheEvictOperation.Builder();
                    DirectFieldAccessor from = new DirectFieldAccessor(operation);
                    DirectFieldAccessor to = new DirectFieldAccessor(copy);
                    ReflectionUtils.doWithFields(
                            copy.getClass(),
                            field -> to.setPropertyValue(field.getName(), from.getPropertyValue(field.getName())));
                    to.setPropertyValue(attribute, bean);
                    return copy.build();
                })
                .toList());
    }

    /** Changes what Spring reads from its own annotations. */
    @SuppressWarnings("serial")
    private static BeanFactoryPostProcessor annotations(UnaryOperator<Collection<CacheOperation>> change) {
        return beans -> ((BeanDefinitionRegistry) beans)
                .registerBeanDefinition(
                        "cacheOperationSource",
                        new RootBeanDefinition(
                                CacheOperationSource.class, () -> new AnnotationCacheOperationSource(false) {
                                    @Override
                                    protected Collection<CacheOperation> findCacheOperations(Method method) {
                                        Collection<CacheOperation> declared = super.findCacheOperations(method);
                                        return declared == null ? null : change.apply(declared);
                                    }
                                }));
    }

    private static CacheManager traced(CacheManager real) {
        return decorated(real, MethodInvocation::proceed);
    }

    /** Returns a manager that wraps a cache anew for each call. */
    static CacheManager decorated(CacheManager real, MethodInterceptor decorator) {
        return new CacheManager() {
            @Override
            public Cache getCache(String name) {
                ProxyFactory proxy = new ProxyFactory(real.getCache(name));
                proxy.addAdvice(decorator);
                return (Cache) proxy.getProxy();
            }

            @Override
            public Collection<String> getCacheNames() {
                return real.getCacheNames();
            }
        };
    }
}
