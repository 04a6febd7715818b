package checkout;

import io.sinkron.queue.Message;
import io.sinkron.spring.OutboxSender;
import io.sinkron.spring.QueueListener;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Takes orders even while the cluster is down. Needs a PostgreSQL database, which spring.datasource.url names. */
@SpringBootApplication
public class Checkout {
    public static void main(String[] arguments) {
        SpringApplication.run(Checkout.class, arguments);
        System.out.println("READY");
    }

    record Placed(String id) {}

    @Entity(name = "purchase")
    static class Purchase {
        @Id
        String id;

        boolean paid;
    }

    @RestController
    static class Purchases {
        private final EntityManager database;
        private final OutboxSender outbox;

        Purchases(EntityManager database, OutboxSender outbox) {
            this.database = database;
            this.outbox = outbox;
        }

        @PostMapping("/purchases/{id}")
        @Transactional
        public void place(@PathVariable String id) {
            Purchase purchase = new Purchase();
            purchase.id = id;
            database.persist(purchase);
            outbox.send("placed", Message.of(new Placed(id)).group(id));
        }

        /** A repeated delivery does no harm. */
        @QueueListener("placed")
        @Transactional
        public void pay(Placed placed) {
            database.find(Purchase.class, placed.id()).paid = true;
        }
    }
}
