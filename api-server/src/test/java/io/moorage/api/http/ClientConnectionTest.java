package io.moorage.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.http.IpRange;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientConnectionTest {
    private static final List<IpRange> PROXIES = List.of(
            IpRange.parse("10.0.0.0/8").orElseThrow(), IpRange.parse("fd00::/8").orElseThrow());

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            nullValues = "-",
            value = {
                // from       | header            | value                                      | client
                "203.0.113.9  | -                 | -                                          | 203.0.113.9 http",
                "203.0.113.9  | X-Forwarded-For   | 192.0.2.1                                  | 203.0.113.9 http",
                "10.0.0.1     | -                 | -                                          | 10.0.0.1 http",
                "10.0.0.1     | X-Forwarded-For   | 192.0.2.1                                  | 192.0.2.1 http",
                "10.0.0.1     | X-Forwarded-For   | 127.0.0.1, 192.0.2.1, 10.0.0.2             | 192.0.2.1 http",
                "[fd00::1]    | X-Forwarded-For   | 192.0.2.1:4711                             | 192.0.2.1 http",
                "10.0.0.1     | Forwarded         | for=192.0.2.1;proto=https                  | 192.0.2.1 https",
                "10.0.0.1     | Forwarded         | for=127.0.0.1, for=\"[2001:db8::1]:80\"    | 2001:db8::1 http",
                "10.0.0.1     | Forwarded         | Proto=HTTPS; For=192.0.2.1, for=10.0.0.3   | 192.0.2.1 https"
            })
    void clientIsTheLastAddressThatIsNoTrustedProxy(String from, String header, String value, String client) {
        ClientConnection connection = ClientConnection.of(
                FakeRequest.of("GET", from, header == null ? Map.of() : Map.of(header, value)), PROXIES);
        assertThat(connection.address() + (connection.isSecure() ? " https" : " http"))
                .isEqualTo(client);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            192.0.2.1 | Accept          | */*                    | true
            10.0.0.1  | Accept          | */*                    | true
            10.0.0.1  | X-Forwarded-For | 192.0.2.1, 10.0.0.2    | true
            10.0.0.1  | Forwarded       | for="[2001:db8::1]:80" | true
            192.0.2.1 | X-Forwarded-For | 10.0.0.2               | false
            192.0.2.1 | Forwarded       | for=10.0.0.2           | false
            192.0.2.1 | X-Real-IP       | 203.0.113.9            | false
            192.0.2.1 | Via             | 1.1 edge               | false
            10.0.0.1  | X-Real-IP       | 203.0.113.9            | false
            10.0.0.1  | X-Forwarded-For | 203.0.113.9, 192.0.2.1 | false
            10.0.0.1  | X-Forwarded-For | unknown                | false
            10.0.0.1  | Forwarded       | proto=https            | false
            """)
    void addressIsKnownOnlyIfListedProxiesNameIt(String from, String header, String value, boolean isKnown) {
        assertThat(ClientConnection.of(FakeRequest.of("GET", from, Map.of(header, value)), PROXIES)
                        .isAddressKnown())
                .isEqualTo(isKnown);
    }

    @Test
    void aProtocolThatTheClientInventedIsIgnored() {
        Map<String, String> headers = Map.of("X-Forwarded-For", "192.0.2.1", "X-Forwarded-Proto", "https, http");
        assertThat(ClientConnection.of(FakeRequest.of("GET", "10.0.0.1", headers), PROXIES)
                        .isSecure())
                .isFalse();
    }

    @Test
    void headerThatTheProxyExtendsWinsOverOneThatItPassesOn() {
        Map<String, String> headers = Map.of("X-Forwarded-For", "192.0.2.1", "Forwarded", "for=127.0.0.1;proto=https");
        assertThat(ClientConnection.of(FakeRequest.of("GET", "10.0.0.1", headers), PROXIES))
                .isEqualTo(new ClientConnection("192.0.2.1", false, "", true, true));
    }
}
