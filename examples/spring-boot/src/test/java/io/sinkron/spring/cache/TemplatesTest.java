package io.sinkron.spring.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which entries get a template, with a heap that allows templates of 1 MB in all. */
class TemplatesTest {
    private static final Bytes STORED = Bytes.utf8("stored");

    private final Templates templates = new Templates(100_000_000);

    /** Returns whether the entry of a cache has a template after so many more decodings. */
    private boolean decode(String cache, int times, int valueBytes) {
        for (int i = 0; i < times; i++) {
            templates.offer(cache, "k", STORED, byte[].class, new byte[valueBytes]);
        }
        return templates.find(cache, "k", STORED, byte[].class) != null;
    }

    @Test
    void onlyRepeatedHitsMakeATemplateAndItServesOnlyTheirBytesAndType() {
        assertFalse(decode("a", Templates.HITS - 1, 1));
        assertTrue(decode("a", 1, 1));
        assertNull(templates.find("a", "k", Bytes.utf8("newer"), byte[].class));
        assertNull(templates.find("a", "k", STORED, Object.class));
    }

    @Test
    void allCachesShareTheBudgetAndOnlyAHotEntryDisplacesAnother() {
        assertFalse(decode("huge", Templates.HITS, 200_000));
        assertEquals(
                9,
                IntStream.range(0, 20)
                        .filter(i -> decode("c" + i, Templates.HITS, 100_000))
                        .count());
        assertTrue(decode("c0", 0, 0));
        assertTrue(decode("hot", Templates.HITS_WHEN_FULL, 100_000));
        assertFalse(decode("c0", 0, 0));
    }

    @Test
    void aScanOfManyEntriesMakesNoTemplates() {
        for (int pass = 0; pass < 2 * Templates.HITS; pass++) {
            assertTrue(IntStream.range(0, 2_000).noneMatch(i -> decode("c" + i, 1, 1)));
        }
    }

    static final class Address {
        final String city;

        Address(String city) {
            this.city = city;
        }
    }

    record Customer(Address address, List<Optional<Address>> earlier, Name name, List<String> notes) {}

    record Name(List<String> words) {}

    @Test
    void copiesShareNoObjectWhoseFinalFieldsReflectionCanWrite() throws IllegalAccessException {
        Name name = new Name(List.of("Ann"));
        Template template = Template.of(
                new Customer(new Address("Bonn"), List.of(Optional.of(new Address("Kiel"))), name, new ArrayList<>()));
        Customer changed = (Customer) template.get();
        for (Address address :
                List.of(changed.address(), changed.earlier().get(0).orElseThrow())) {
            ValueFields.named(Address.class, "city").set(address, "Ulm");
        }
        Customer next = (Customer) template.get();
        assertEquals("Bonn", next.address().city);
        assertEquals("Kiel", next.earlier().get(0).orElseThrow().city);
        assertSame(name, next.name());
    }
}
