package io.moorage.api.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Target;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class UnknownDomainsTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            photos.localhost:9000, /marker,   '',          localhost
            my.docs.example.org,   /a/b,      '',          example.org
            photos.example.org,    /,         '',          example.org
            missing.example.org,   /,         list-type=2, example.org
            photos.example.org,    /my.docs/a, '',         ''
            photos.own.example,    /marker,   '',          ''
            s3.example.org,        /marker,   '',          ''
            photos,                /marker,   '',          ''
            10.0.0.1:9000,         /,         list-type=2, ''
            """)
    void refusesWhatPathStyleWouldMisread(String host, String path, String query, String missingDomain) {
        List<String> domains = List.of("photos.own.example");
        RequestHead head = RequestHead.of("PUT", path, query, Headers.of("Host", host), Instant.EPOCH);
        Throwable refusal = catchThrowable(() -> UnknownDomains.check(
                head, S3Target.parse(path, "", host, domains), domains, Set.of("photos", "my.docs")::contains));
        if (missingDomain.isEmpty()) {
            assertThat(refusal).isNull();
        } else {
            assertThat(refusal).hasMessageContaining("is off for '" + missingDomain + "'");
        }
    }
}
