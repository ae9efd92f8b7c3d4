package io.moorage.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IpRangeTest {
    /** Netty's rule for IPv6 has a second condition, which must not let an address with all bits of the mask into every range. */
    @ParameterizedTest
    @CsvSource({
        "2001:db8::/32, 2001:db8:ffff::1, true",
        "2001:db8::/32, 2001:db9::, false",
        "2001:db8::/32, ffff:ffff::1, false",
        "fc00::/7, fd00::1, true",
        "fc00::/7, fe00::1, false",
        "10.1.2.3/8, 10.255.255.255, true",
        "10.0.0.0/8, 255.0.0.1, false",
        "10.0.0.0/8, ::ffff:10.0.0.1, true",
        "0.0.0.0/0, 2001:db8::1, false"
    })
    void containsOnlyTheAddressesWithItsPrefix(String range, String address, boolean isInside) {
        assertThat(IpRange.parse(range).orElseThrow().contains(address)).isEqualTo(isInside);
    }
}
