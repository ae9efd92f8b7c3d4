package io.moorage.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.http.IpRange;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class ClientAddressesTest {
    private Instant now = Instant.EPOCH;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            203.0.113.9 | Accept          | */*                 |
            10.0.0.1    | Accept          | */*                 |
            10.0.0.1    | X-Forwarded-For | 192.0.2.1           |
            10.0.0.1    | X-Forwarded-For | 10.0.0.5, 192.0.2.1 | not in spec.api.trustedProxies
            172.16.0.1  | X-Forwarded-For | 192.0.2.1           | not in spec.api.trustedProxies
            172.16.0.1  | Forwarded       | for=192.0.2.1       | not in spec.api.trustedProxies
            10.0.0.1    | X-Forwarded-For | 10.0.0.5            | only trusted proxies
            """)
    void aProxyThatHidesItsClientIsRememberedForAWhile(String from, String header, String value, String warning) {
        ClientAddresses clients =
                new ClientAddresses(List.of(IpRange.parse("10.0.0.0/8").orElseThrow()), () -> now);
        clients.find(FakeRequest.of("GET", from, Map.of(header, value)));
        if (warning == null) {
            assertThat(clients.findHidden()).isEmpty();
        } else {
            assertThat(clients.findHidden().orElseThrow()).contains(warning).doesNotContain(from);
        }
        now = now.plus(ClientAddresses.MEMORY);
        assertThat(clients.findHidden()).isEmpty();
    }
}
