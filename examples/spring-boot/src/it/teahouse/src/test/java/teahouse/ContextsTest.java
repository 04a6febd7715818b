package teahouse;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.mockito.Mockito.timeout;
import static org.mockito.Mockito.verify;

import io.sinkron.spring.CurrentLock;
import io.sinkron.spring.QueueListener;
import io.sinkron.spring.QueueSender;
import io.sinkron.spring.WithLock;
import java.util.UUID;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.TestClassOrder;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;

/** Two cached contexts take turns. Both listen to one queue's name, and each must get only its own test's messages. */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
class ContextsTest {
    interface Kettle {
        void boil(String order);
    }

    @EnableAutoConfiguration
    static class Counter {
        @Autowired
        private Kettle kettle;

        @QueueListener("orders")
        public void take(String order) {
            kettle.boil(order);
        }

        @WithLock("till")
        public String lock() {
            return CurrentLock.get().name();
        }
    }

    @SpringBootTest(classes = Counter.class)
    abstract static class WithAMock {
        final String order = UUID.randomUUID().toString();

        @Autowired
        QueueSender sender;

        @MockitoBean
        Kettle kettle;

        @RepeatedTest(3)
        void theMessageReachesThisContext() {
            sender.send("orders", order);
            verify(kettle, timeout(60_000)).boil(order);
        }
    }

    abstract static class WithASpy extends WithAMock {
        @MockitoSpyBean
        Counter counter;

        @RepeatedTest(3)
        void theSpyIsTheListenerAndKeepsItsLock() {
            sender.send("orders", order);
            verify(counter, timeout(60_000)).take(order);
            assertEquals("till", counter.lock());
        }
    }

    @Nested
    @Order(1)
    class Mock extends WithAMock {}

    @Nested
    @Order(2)
    class Spy extends WithASpy {}

    @Nested
    @Order(3)
    class MockAgain extends WithAMock {}

    @Nested
    @Order(4)
    class SpyAgain extends WithASpy {}
}
