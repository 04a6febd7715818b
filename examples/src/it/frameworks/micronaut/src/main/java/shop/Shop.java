package shop;

import io.micronaut.context.ApplicationContext;
import io.micronaut.runtime.Micronaut;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.PreparedStatement;
import javax.sql.DataSource;

/** Handles an order so slowly that its transaction begins well after the shutdown has. */
@Singleton
public class Shop {
    private final Sinkron node;
    private final DataSource pool;

    Shop(Sinkron node, DataSource pool) {
        this.node = node;
        this.pool = pool;
    }

    public static void main(String[] args) {
        // Micronaut would otherwise probe for the cloud that it runs in.
        ApplicationContext context =
                Micronaut.build(args).deduceEnvironment(false).start();
        // Micronaut adds its shutdown hook last, so a signal at the StartupEvent would end the JVM at once.
        context.getBean(Shop.class).subscribe();
    }

    void subscribe() {
        node.queue("orders", Codec.utf8()).subscribe(order -> {
            Sigterm.awaitAndLinger();
            try (Connection connection = pool.getConnection();
                    PreparedStatement insert = connection.prepareStatement("INSERT INTO sale VALUES (?)")) {
                insert.setString(1, order.value());
                insert.executeUpdate();
                connection.commit();
            }
        });
    }
}
