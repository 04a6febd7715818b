package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import io.sinkron.Codec;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Month;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.core.NestedExceptionUtils;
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

    public static class Basket {
        public List<String> items = List.of();
        private String link = "";

        public List<String> getFirstItems() {
            return items.stream().limit(1).toList();
        }

        public String getURL() {
            return link;
        }

        public void setURL(String link) {
            this.link = link;
        }
    }

    record Sale(StoredOrders.Status status, Month month, Basket basket) {}

    @Test
    void theJsonIsThatOfTheApplicationsMapperAndIsReadBack() throws Exception {
        Basket basket = new Basket();
        basket.items = List.of("tea", "milk");
        basket.setURL("/baskets/7");
        Sale sale = new Sale(StoredOrders.Status.PAID, Month.MARCH, basket);
        Codec<Sale> codec = new JacksonCodecs(new DefaultListableBeanFactory()).json(Sale.class);
        byte[] json = new JsonMapper().writeValueAsBytes(sale);
        assertArrayEquals(json, codec.encode(sale));
        assertArrayEquals(json, codec.encode(codec.decode(json)));
    }

    /** Only its constructor can set the amount, and it computes a list beside a field of that type. */
    public static class Price {
        private final List<String> notes = new ArrayList<>();
        private long cents;

        protected Price() {}

        public Price(long euros, long discount) {
            cents = euros * 100 - discount;
        }

        public long getEuros() {
            return Math.ceilDiv(cents, 100);
        }

        public long getDiscount() {
            return getEuros() * 100 - cents;
        }

        public List<String> getLines() {
            return Stream.concat(notes.stream(), Stream.of(cents + " cents")).toList();
        }
    }

    @Test
    void aClassThatJackson3ReadsBackIsReadBackByTheCodec() throws Exception {
        Codec<Price> codec = new JacksonCodecs(new DefaultListableBeanFactory()).json(Price.class);
        assertEquals(
                List.of("1250 cents"),
                codec.decode(codec.encode(new Price(13, 50))).getLines());
    }

    /** Has a second getter for its list, beside a list that is no property. */
    public static class Aliased {
        private final List<String> events = new ArrayList<>();
        public List<String> items = new ArrayList<>(List.of("tea"));

        public List<String> getLines() {
            return events.isEmpty() ? items : events;
        }
    }

    /** Its constructor derives an immutable set. */
    public static class Derived {
        public final List<String> items;
        private final Set<String> index;

        public Derived(List<String> items) {
            this.items = items;
            index = Set.copyOf(items);
        }

        public Set<String> getDistinct() {
            return index;
        }
    }

    /** Its accessor has neither a bean's name nor that of its field. */
    public static class Fluent {
        private long amount;

        protected Fluent() {}

        public Fluent(long cents, long fee) {
            amount = cents + fee;
        }

        @JsonProperty
        public long cents() {
            return amount - 1;
        }

        @JsonProperty
        public long fee() {
            return 1;
        }
    }

    @Test
    void whatTheApplicationsMapperReadsBackIsReadBackByTheCodec() throws Exception {
        Codecs codecs = new JacksonCodecs(new DefaultListableBeanFactory());
        for (Object value : List.of(new Aliased(), new Derived(List.of("tea")), new Fluent(5, 1))) {
            Codec<Object> codec = codecs.json((Type) value.getClass());
            byte[] json = codec.encode(value);
            assertArrayEquals(json, codec.encode(codec.decode(json)), value::toString);
        }
    }

    /** Offers a view of its map, beside a set that is no property. */
    @JsonPropertyOrder({"pieces", "products"})
    public static class Stock {
        public Map<String, Integer> pieces = new HashMap<>();
        private final Set<String> changed = new HashSet<>();

        public Set<String> getProducts() {
            return changed.isEmpty() ? pieces.keySet() : changed;
        }
    }

    @Test
    void aViewThatCannotBeFilledIsNotEmptied() throws Exception {
        Codec<Stock> codec = new JacksonCodecs(new DefaultListableBeanFactory()).json(Stock.class);
        Stock stock = new Stock();
        stock.pieces.put("tea", 2);
        assertEquals(stock.pieces, codec.decode(codec.encode(stock)).pieces);
    }

    /** Its getter has another type than its final field, so it needs the changelog's annotation. */
    public static class Counted {
        public String name = "";

        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        private final Set<String> views = new HashSet<>();

        public int getViews() {
            return views.size();
        }
    }

    @Test
    void aFinalFieldThatIsReadOnlyIsWrittenButNotRead() throws Exception {
        Codec<Counted> codec = new JacksonCodecs(new DefaultListableBeanFactory()).json(Counted.class);
        assertArrayEquals(json("{'name':'','views':0}"), codec.encode(new Counted()));
        assertEquals("tea", codec.decode(json("{'name':'tea','views':3}")).name);
    }

    /** Parses its text at the first call of the getter, which must therefore not come before the text. */
    @JsonPropertyOrder({"tags", "text"})
    public static class Lazy {
        public String text = "";
        private List<String> parsed;

        public List<String> getTags() {
            if (parsed == null) {
                parsed = List.of(text.split(","));
            }
            return parsed;
        }
    }

    @Test
    void aGetterKeepsNothingThatItHasComputedFromAHalfReadObject() throws Exception {
        Codec<Lazy> codec = new JacksonCodecs(new DefaultListableBeanFactory()).json(Lazy.class);
        Lazy lazy = new Lazy();
        lazy.text = "a,b";
        assertEquals(List.of("a", "b"), codec.decode(codec.encode(lazy)).getTags());
    }

    public static class Email {
        private String address;

        protected Email() {}

        public Email(String text) {
            address = text;
        }

        @JsonValue
        public String getAddress() {
            return address;
        }
    }

    public static class Code {
        @JsonValue
        private String value;

        public Code() {}

        public Code(String value) {
            this.value = value;
        }

        public String getValue() {
            return value;
        }

        public void setValue(String value) {
            this.value = value;
        }
    }

    record Contact(Email to, Code code) {}

    @Test
    void aValueClassIsReadWithItsSingleArgumentBesideADefaultConstructor() throws Exception {
        Codec<Contact> codec = new JacksonCodecs(new DefaultListableBeanFactory()).json(Contact.class);
        byte[] json = json("{'to':'shop','code':'x1'}");
        assertArrayEquals(json, codec.encode(codec.decode(json)));
    }

    /** Its constructor has no annotations. */
    public static class Season {
        private final Month first;

        public Season(Month first, int days) {
            this.first = first.plus(days / 30);
        }
    }

    @Test
    void withJackson2sDefaultsAMonthsNumberBeginsAtZero() throws Exception {
        try (var app = Apps.start(JacksonAutoConfiguration.class, "spring.jackson.use-jackson2-defaults=true")) {
            Season season = app.getBean(Codecs.class).json(Season.class).decode(json("{'first':2,'days':30}"));
            assertEquals(Month.APRIL, season.first);
        }
    }

    @Test
    void aMapperOfJackson2AloneIsRefusedWhereJsonIsNeeded() throws Exception {
        Object old = new com.fasterxml.jackson.databind.ObjectMapper();
        String cure = "Define a tools.jackson.databind.json.JsonMapper bean";
        Apps.refused(List.of(old, JacksonAutoConfiguration.class, StoredOrders.Orders.class), cure);
        Apps.refused(List.of(old, ReleasedStarterTest.Inbox.class, "queue=orders"), cure);
        try (var app = Apps.start(old, JacksonAutoConfiguration.class)) {
            QueueSender sender = app.getBean(QueueSender.class);
            sender.send("texts", "needs no JSON");
            Exception refusal = assertThrows(RuntimeException.class, () -> sender.send("orders", new Paid(5)));
            assertTrue(
                    NestedExceptionUtils.getMostSpecificCause(refusal)
                            .getMessage()
                            .contains(cure),
                    refusal::toString);
        }
        try (var app = Apps.start(old, new JsonMapper(), JacksonAutoConfiguration.class, StoredOrders.Orders.class)) {
            assertArrayEquals(
                    json("7"), app.getBean(Codecs.class).json(int.class).encode(7));
        }
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    }
}
