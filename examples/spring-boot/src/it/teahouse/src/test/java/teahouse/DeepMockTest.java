package teahouse;

import static org.junit.jupiter.api.Assertions.assertSame;

import io.sinkron.Sinkron;
import io.sinkron.spring.SinkronAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.mockito.Mockito;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class DeepMockTest {
    @Test
    void anApplicationStartsWithADeepMockOfTheNode() {
        Sinkron node = Mockito.mock(Sinkron.class, Mockito.RETURNS_DEEP_STUBS);
        new ApplicationContextRunner()
                .withBean(Sinkron.class, () -> node)
                .withConfiguration(AutoConfigurations.of(SinkronAutoConfiguration.class))
                .run(app -> assertSame(node, app.getBean(Sinkron.class)));
    }
}
