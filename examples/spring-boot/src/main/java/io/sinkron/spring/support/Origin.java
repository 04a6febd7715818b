package io.sinkron.spring.support;

import jakarta.persistence.EntityManager;
import java.io.Serializable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Tells when the source of a value could first have been read, and by whom. That time is the earliest start of the
 * call, of its transaction and of its {@code EntityManager}. It is serializable for Hibernate's properties.
 *
 * @param owner identifies the caller's {@code EntityManager}, or else its transaction, asynchronous call or thread
 */
@NullMarked
public record Origin(long nanos, long owner) implements Serializable {
    public static final long NOBODY = 0;

    private static final boolean HAS_JPA = Transactions.ARE_PRESENT
            && ClassUtils.isPresent("jakarta.persistence.EntityManager", Origin.class.getClassLoader())
            && ClassUtils.isPresent("org.springframework.orm.jpa.EntityManagerHolder", Origin.class.getClassLoader());

    /** Returns a new owner. It is negative, and so differs from the id of any thread. */
    public static long newOwner() {
        return ThreadLocalRandom.current().nextLong() | Long.MIN_VALUE;
    }

    /** Returns the origin of a call that begins now. */
    public static Origin ofCall(long owner) {
        Origin scope = ofScope(owner);
        return scope != null ? scope : new Origin(System.nanoTime(), owner);
    }

    /** Returns the origin of this thread's transaction and {@code EntityManager}, or null if it has neither. */
    public static @Nullable Origin ofScope(long owner) {
        Transaction transaction = Transactions.current();
        return withEntityManagers(transaction == null ? null : new Origin(transaction.beganNanos, owner));
    }

    /** Adds the {@code EntityManager}s that are open on this thread to an origin. */
    public static @Nullable Origin withEntityManagers(@Nullable Origin origin) {
        return HAS_JPA ? Jpa.earliest(origin) : origin;
    }

    public Origin notAfter(long otherNanos) {
        return otherNanos - nanos < 0 ? new Origin(otherNanos, owner) : this;
    }

    /** If the bean is Spring's factory of {@code EntityManager}s, makes it give each of them its origin. */
    public static void watch(Object bean) {
        if (HAS_JPA) {
            Jpa.watch(bean);
        }
    }

    /** Contains the code that needs JPA, so that the outer class loads without it. */
    private static final class Jpa {
        private static final String PROPERTY = Origin.class.getName();

        @SuppressWarnings("unchecked") // the type of the field, which has no getter
        static void watch(Object bean) {
            if (bean instanceof AbstractEntityManagerFactoryBean factory) {
                var own = (Consumer<EntityManager>)
                        new DirectFieldAccessor(factory).getPropertyValue("entityManagerInitializer");
                Consumer<EntityManager> stamp =
                        entities -> entities.setProperty(PROPERTY, new Origin(System.nanoTime(), newOwner()));
                factory.setEntityManagerInitializer(own == null ? stamp : stamp.andThen(own));
            }
        }

        static @Nullable Origin earliest(@Nullable Origin origin) {
            for (Object resource :
                    TransactionSynchronizationManager.getResourceMap().values()) {
                try {
                    if (resource instanceof EntityManagerHolder holder
                            && holder.getEntityManager().getProperties().get(PROPERTY) instanceof Origin opened) {
                        origin = origin == null ? opened : opened.notAfter(origin.nanos);
                    }
                } catch (IllegalStateException _) {
                    // The holder has only a stateless session, which keeps no entities.
                }
            }
            return origin;
        }
    }
}
