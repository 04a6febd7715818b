package shop;

import io.sinkron.spring.QueueListener;
import io.sinkron.spring.QueueSender;
import java.util.concurrent.CountDownLatch;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Sends a message, and exits when it has arrived. */
@SpringBootApplication
public class Shop {
    private static final CountDownLatch HANDLED = new CountDownLatch(1);

    @QueueListener("orders")
    public void sell(String order) {
        HANDLED.countDown();
    }

    public static void main(String[] args) throws InterruptedException {
        try (var app = SpringApplication.run(Shop.class, args)) {
            app.getBean(QueueSender.class).send("orders", "tea");
            HANDLED.await();
        }
    }
}
