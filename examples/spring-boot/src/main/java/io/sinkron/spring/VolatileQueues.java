package io.sinkron.spring;

import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.service.Clusters;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.core.env.Environment;

/**
 * Keeps messages out of a single node that would lose them at its restart, unless the application has accepted that
 * with {@code sinkron.volatile-log}. Thread-safe.
 */
@NullMarked
final class VolatileQueues implements SmartInitializingSingleton, AopInfrastructureBean {
    private final SinkronProperties properties;
    private final UsedServices used;
    private final boolean losesMessages;
    private final Stage stage;

    VolatileQueues(Sinkron node, SinkronProperties properties, UsedServices used, Environment environment) {
        this.properties = properties;
        this.used = used;
        this.stage = Stage.of(environment);
        // Without a data directory, a restart founds a new cluster, which can't use the old one's keys in Redis.
        this.losesMessages = !properties.volatileLog()
                && node.cluster() instanceof Clusters cluster
                && (cluster.isLoneAndVolatile()
                        || (properties.redis() != null && properties.dataDirectory() == null && !node.isClient()));
    }

    /** Fails the start if the application certainly uses queues. Otherwise, {@link #checkSend} refuses its sends. */
    @Override
    public void afterSingletonsInstantiated() {
        if (used.declared().contains(ServiceKind.QUEUES) || !properties.queues().isEmpty()) {
            checkSend();
        }
    }

    void checkSend() {
        if (losesMessages && stage == Stage.PRODUCTION && properties.allowSingleNode()) {
            throw refusal("this single instance uses queues, but would lose their messages at each restart");
        }
    }

    /** Refuses to relay the rows of an outbox, unless this is a test, or development with a database in memory. */
    void checkRelay(DataSource database) throws SQLException {
        if (losesMessages && (stage == Stage.PRODUCTION || (stage == Stage.DEVELOPMENT && !isInMemory(database)))) {
            throw refusal("the outbox's relay would mark its rows as sent, but this node would lose their messages at"
                    + " each restart. To leave the rows to other instances, set sinkron.outbox.relay-enabled=false");
        }
    }

    /** Of the databases that the outbox supports, only H2 can run in memory. */
    private static boolean isInMemory(DataSource database) throws SQLException {
        try (Connection connection = database.getConnection()) {
            return String.valueOf(connection.getMetaData().getURL()).startsWith("jdbc:h2:mem:");
        }
    }

    private static IllegalStateException refusal(String cause) {
        return Property.wrong(
                "data-directory",
                cause + ". To keep the messages, set sinkron.data-directory to a durable folder. To accept their loss,"
                        + " set sinkron.volatile-log=true");
    }
}
