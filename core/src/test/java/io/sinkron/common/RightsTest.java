package io.sinkron.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RightsTest {
    private static final Rights BILLING = parse("service/billing use/nightly use/stock/* send/orders");

    private static Rights parse(String words) {
        return Rights.parse(List.of(words.split(" ", -1)));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            billing:a,                     true
            billing,                       false
            billing-eu:a,                  false
            orders,                        false
            nightly,                       true
            nightly#attempts,              true
            nightly#sinkron:turn:7,        true
            nightly#7,                     false
            shop:job#attempts,             false
            shop#sinkron:billing:a,        false
            sinkron:rate:billing:q,        true
            sinkron:rate:orders,           false
            sinkron:settings:nightly,      true
            sinkron:settings:shop:q,       false
            spring-cache/billing:c/00ff,   true
            spring-cache/stock/prices/00f, true
            spring-cache/nightly/more/00f, false
            spring-cache/shop:c/billing:k, false
            spring-cache/,                 false
            """)
    void theLibrarysLocksCountAsTheNameThatTheyServe(String lock, boolean isAllowed) {
        assertEquals(isAllowed, BILLING.mayLock(lock));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            use/a                                     | exactly one service/NAME, and they have 0
            service/a service/b                       | exactly one service/NAME, and they have 2
            service/a client                          | right number 2 is not service/NAME
            service/a.b                               | right number 1 must name a service
            service/123456789012345678901234567890123 | 1 to 32
            service/sinkron                           | reserved
            service/a use/*                           | a name of 0 bytes
            service/a use/a*b                         | %2A
            service/a use/a,use/b                     | comma
            service/a use/100%                        | %25
            service/a send/%C3                        | not UTF-8
            """)
    void aWrongWordIsExplained(String words, String explanation) {
        String message =
                assertThrows(IllegalArgumentException.class, () -> parse(words)).getMessage();
        assertTrue(message.contains(explanation), message);
    }

    @Test
    void namesAndWordsHaveLimits() {
        String longest = "x".repeat(Limits.MAX_NAME_BYTES);
        assertThrows(IllegalArgumentException.class, () -> parse("service/a use/x" + longest));
        List<String> words = new ArrayList<>(Collections.nCopies(Rights.MAX_WORDS - 1, "use/" + longest));
        words.add("service/a");
        assertTrue(
                Rights.parse(words).denyUse("y".repeat(1 << 20)).orElseThrow().length() < 2_000);
        words.add("use/b");
        assertThrows(IllegalArgumentException.class, () -> Rights.parse(words));
    }

    @Test
    void aRefusalNamesTheServiceAndTheMissingRight() {
        assertEquals(
                "The service 'billing' has no right to send to 'shop:new orders'. That needs the right"
                        + " send/shop:new%20orders. Its rights are: service/billing use/nightly use/stock/* send/orders",
                BILLING.denySend("shop:new orders").orElseThrow());
    }
}
