package io.sinkron.examples.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HostNamesTest {
    @ParameterizedTest
    @CsvSource({
        "http://shop_n1_1:8081/locks/a%2Fb?at=n_2, 127.0.0.1, http://127.0.0.1:8081/locks/a%2Fb?at=n_2",
        "https://Shop_N1.shop_default, 127.0.0.2, https://127.0.0.2",
        "http://shop.1.7x:80/shop.1.7x, ::1, http://[0:0:0:0:0:0:0:1]:80/shop.1.7x"
    })
    void aHostThatTheJdkRejectsIsReplacedByItsAddress(URI url, String address, URI expected) throws Exception {
        assertTrue(HostNames.hasHost(url));
        assertEquals(expected, HostNames.resolve(url, name -> InetAddress.getByName(address)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://n1.example:8081/a_b", "https://127.0.0.1", "http://[::1]:8081"})
    void anyOtherHostKeepsItsNameForTlsAndProxies(URI url) throws Exception {
        assertTrue(HostNames.hasHost(url));
        assertSame(url, HostNames.resolve(url));
        assertSame(url, HostNames.resolveAsync(url).getNow(null));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"http:///a", "http://a_b:65536", "http://a:65536", "http://a_b:x", "http://u@a_b", "http://a..b"
            })
    void aMistakeIsNoHost(URI url) {
        assertFalse(HostNames.hasHost(url));
    }
}
