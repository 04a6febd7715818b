package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberApisTest {
    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:8081, 10.0.0.2:7401, 10.0.0.1:7401, false",
        "LocalHost:8081, n2.example:7401, n1.example:7401, false",
        "[::1]:8081, [fd00::2]:7401, [fd00::1]:7401, false",
        "127.0.0.1:8081, 10.0.0.2:7401, '', false",
        "'', 127.0.0.1:7402, 127.0.0.1:7401, false",
        "10.0.0.2:8081, 10.0.0.2:7401, 10.0.0.1:7401, true",
        "127.0.0.1:8082, 10.0.0.1:7402, 10.0.0.1:7401, true",
        "127.0.0.1:8082, 127.0.0.2:7401, 127.0.0.1:7401, true",
        "127.0.0.1:8082, localhost:7402, '', true",
        "127.0.0.1:8082, '', '', true"
    })
    void aLoopbackAddressLeadsOnlyToAMemberOnThisMachine(String http, String its, String own, boolean leads) {
        assertEquals(leads, MemberApis.leadsTo(http, its, own));
    }
}
