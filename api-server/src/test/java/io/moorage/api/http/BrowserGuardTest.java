package io.moorage.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrowserGuardTest {
    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, localhost:8000, true",
        "127.0.0.1, 127.0.0.1, true",
        "127.0.0.1, [::1]:8000, true",
        "127.0.0.1, photos.s3.localhost:9000, true",
        "127.0.0.1, S3.Localhost.:9000, true",
        "127.0.0.1, evil.example:8000, false",
        "127.0.0.1, evil-s3.localhost.example, false",
        "0.0.0.0, files.example, true"
    })
    void localServerAnswersToItsOwnNamesOnly(String host, String header, boolean isAllowed) {
        BrowserGuard guard = new BrowserGuard(host, List.of("s3.localhost"));
        assertThat(guard.isHostAllowed(FakeRequest.of("GET", "127.0.0.1", Map.of("Host", header))))
                .isEqualTo(isAllowed);
    }

    @ParameterizedTest
    @CsvSource({
        "GET, Sec-Fetch-Site, cross-site, true",
        "POST, Sec-Fetch-Site, cross-site, false",
        "DELETE, Sec-Fetch-Site, same-site, false",
        "PUT, Sec-Fetch-Site, same-origin, true",
        "PUT, Sec-Fetch-Site, none, true",
        "PUT, Accept, */*, true",
        "PUT, Origin, http://localhost:8000, true",
        "PUT, Origin, http://localhost:3000, false",
        "PUT, Origin, null, false"
    })
    void pagesOfOtherOriginsChangeNothing(String method, String header, String value, boolean isAllowed) {
        Map<String, String> headers = Map.of("Host", "localhost:8000", header, value);
        assertThat(BrowserGuard.isSameOrigin(FakeRequest.of(method, "127.0.0.1", headers)))
                .isEqualTo(isAllowed);
    }
}
