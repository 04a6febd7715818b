package io.sinkron.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Compares parsed rights with a naive model, over names that are short enough to collide often. */
class RightsProperties {
    private record Grant(boolean isUse, String name, boolean isPrefix) {
        String word() {
            return (isUse ? "use/" : "send/") + Rights.encoded(name) + (isPrefix ? "*" : "");
        }

        boolean covers(String asked) {
            return asked.equals(name) || (isPrefix && asked.startsWith(name));
        }
    }

    private static Arbitrary<String> texts(int most, String... pieces) {
        return Arbitraries.of(pieces).list().ofMinSize(1).ofMaxSize(most).map(list -> String.join("", list));
    }

    @Provide
    Arbitrary<String> names() {
        return texts(3, "a", "a", "a", "b", ":", "*", "%", "+", " ", ",", "/", "\n", "\u00e4", "\ud83d\ude00");
    }

    @Provide
    Arbitrary<List<Grant>> grants() {
        Arbitrary<Boolean> flags = Arbitraries.of(true, false);
        return Combinators.combine(flags, names(), flags).as(Grant::new).list().ofMaxSize(8);
    }

    @Provide
    Arbitrary<List<String>> garbage() {
        return texts(4, "use/", "send/", "service/", "x", "*", "%", "%2", "%2A", "%FF", "/", "\ud83d", "secret", "\n")
                .list()
                .ofMaxSize(3);
    }

    private static List<String> words(List<Grant> grants, long order) {
        List<String> words = new ArrayList<>(List.of("service/b"));
        grants.forEach(grant -> words.add(grant.word()));
        Collections.shuffle(words, new Random(order));
        return words;
    }

    @Property(tries = 2_000, seed = "75")
    void rightsAllowWhatTheirWordsSayAndNothingElse(
            @ForAll("grants") List<Grant> grants, @ForAll("names") String name, @ForAll long order) {
        Rights rights = Rights.parse(words(grants, order));
        List<Grant> all = new ArrayList<>(grants);
        all.add(new Grant(true, "b:", true));
        List<Grant> covering = all.stream().filter(grant -> grant.covers(name)).toList();

        assertEquals(
                covering.stream().anyMatch(Grant::isUse), rights.denyUse(name).isEmpty());
        assertEquals(
                covering.stream().anyMatch(Grant::isUse), rights.denyLock(name).isEmpty());
        assertEquals(!covering.isEmpty(), rights.denySend(name).isEmpty());
        assertEquals(
                covering.stream().anyMatch(grant -> grant.isUse() && grant.isPrefix()),
                rights.denyListing(name).isEmpty());
        assertEquals(name.startsWith("b:"), rights.denySession(name).isEmpty());
    }

    @Property(tries = 300, seed = "75")
    void theRightThatARefusalNamesFitsACertificateAndAllowsTheName(@ForAll("names") String name) {
        String refusal = Rights.parse(List.of("service/own")).denyUse(name).orElseThrow();
        String right = refusal.substring(refusal.indexOf("the right ") + 10, refusal.indexOf(". Its rights"));

        assertEquals("/" + right, URI.create("sinkron://cluster/" + right).getRawPath());
        assertTrue(Rights.parse(List.of("service/own", right)).mayUse(name));
        assertFalse(refusal.contains("\n"));
    }

    @Property(tries = 200, seed = "75")
    void oneUnknownWordRefusesTheWholeCredential(@ForAll("grants") List<Grant> grants, @ForAll long order) {
        List<String> words = words(grants, order);
        words.add(Math.floorMod(order, words.size() + 1), "sned/orders");
        assertThrows(IllegalArgumentException.class, () -> Rights.parse(words));
    }

    @Property(tries = 2_000, seed = "75")
    void anyTextIsReadOrRefusedWithoutBeingQuoted(@ForAll("garbage") List<String> garbage) {
        List<String> words = new ArrayList<>(garbage);
        words.add("service/b");
        try {
            assertFalse(Rights.parse(words).mayUse("other"));
        } catch (IllegalArgumentException refused) {
            assertEquals(IllegalArgumentException.class, refused.getClass());
            assertFalse(refused.getMessage().contains("secret"));
        }
    }
}
