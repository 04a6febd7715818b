package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.sinkron.Codec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import tools.jackson.databind.DefaultTyping;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;

class CodecsTest {
    private static final AtomicBoolean IS_LOADED = new AtomicBoolean();

    static class Named {
        static {
            IS_LOADED.set(true);
        }
    }

    record Order(String orderId, Object note) {}

    record ByClassName(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Named value) {}

    record WithClass(Class<?> value) {}

    record WithClassKeys(Map<Class<?>, Integer> value) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = Paid.class, name = "paid"))
    interface Event {}

    record Paid(long cents) implements Event {}

    @Test
    void theApplicationsMapperIsUsedWithoutItsDefaultTyping() throws Exception {
        JsonMapper mapper = JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .activateDefaultTyping(
                        BasicPolymorphicTypeValidator.builder()
                                .allowIfSubType("io.")
                                .build(),
                        DefaultTyping.JAVA_LANG_OBJECT)
                .build();
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerSingleton("mapper", mapper);
        Codecs codecs = new JacksonCodecs(beans);

        Codec<Order> orders = codecs.json(Order.class);
        assertArrayEquals(json("{'order_id':'o-1','note':7}"), orders.encode(new Order("o-1", 7L)));
        Codec<Event> events = codecs.json(Event.class);
        assertEquals(new Paid(5), events.decode(events.encode(new Paid(5))));

        String name = Named.class.getName();
        assertEquals(
                List.of(name, Map.of()),
                orders.decode(json("{'note':['" + name + "',{}]}")).note());
        assertThrows(
                Exception.class,
                () -> codecs.json(ByClassName.class).decode(json("{'value':{'@class':'" + name + "'}}")));
        assertThrows(Exception.class, () -> codecs.json(WithClass.class).decode(json("{'value':'" + name + "'}")));
        assertThrows(
                Exception.class, () -> codecs.json(WithClassKeys.class).decode(json("{'value':{'" + name + "':1}}")));
        assertThrows(Exception.class, () -> codecs.json(JavaType.class).decode(json("'" + name + "'")));
        assertFalse(IS_LOADED.get());
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    }
}
