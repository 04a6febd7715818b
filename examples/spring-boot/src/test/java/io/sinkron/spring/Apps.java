package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.DeferredImportSelector;
import org.springframework.context.annotation.Import;
import org.springframework.core.annotation.Order;
import org.springframework.core.type.AnnotationMetadata;

/** Starts small applications with the starter. */
final class Apps {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private Apps() {}

    @Import(StarterImports.class)
    static class Starter {}

    /**
     * Imports the starter after the application's beans and before other auto-configurations. With
     * {@code @ImportAutoConfiguration}, each start would spend a third of its time on Spring Boot's metadata.
     */
    @Order(0)
    static class StarterImports implements DeferredImportSelector {
        @Override
        public String[] selectImports(AnnotationMetadata importer) {
            return new String[] {SinkronAutoConfiguration.class.getName(), AopAutoConfiguration.class.getName()};
        }
    }

    /**
     * Starts an application.
     *
     * @param parts properties as {@code name=value}, classes of beans, and beans that the application doesn't close
     */
    static ConfigurableApplicationContext start(Object... parts) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        for (Object part : parts) {
            if (part instanceof String property) {
                // As one string, a name would also end at a colon.
                String[] pair = property.split("=", 2);
                TestPropertyValues.of(Map.of(pair[0].strip(), pair.length == 1 ? "" : pair[1].strip()))
                        .applyTo(context);
            } else if (part instanceof Class<?> type) {
                context.register(type);
            } else if (part instanceof BeanFactoryPostProcessor processor) {
                context.addBeanFactoryPostProcessor(processor);
            } else {
                context.getBeanFactory().registerSingleton(part.getClass().getName(), part);
            }
        }
        context.register(Starter.class);
        context.refresh();
        return context;
    }

    /** Asserts that the start fails, and that the messages of the failure have all these texts. */
    static void refused(List<Object> parts, String... texts) {
        StringBuilder messages = new StringBuilder();
        for (Throwable at = assertThrows(
                        RuntimeException.class, () -> start(parts.toArray()).close(), parts::toString);
                at != null;
                at = at.getCause()) {
            messages.append(at.getMessage()).append('\n');
        }
        for (String text : texts) {
            assertTrue(messages.indexOf(text) >= 0, () -> text + " is not in " + messages);
        }
    }

    static void await(String what, BooleanSupplier condition) {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "waited in vain until " + what);
            LockSupport.parkNanos(2_000_000);
        }
    }

    static <T> CompletableFuture<T> inThread(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, task -> new Thread(task).start());
    }

    static boolean isHeld(Sinkron node, String lock) {
        return !node.locks().administration().status(lock).holders().isEmpty();
    }
}
