package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Address;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SignedPathsTest {
    private static final List<String> MOUNTS = List.of("/s3", "/aws-s3");

    /** Sends every path of up to four segments to both ports, and notes which object each signed host and path would open. */
    @ParameterizedTest
    @ValueSource(strings = {"b", "b s3", "b aws-s3", "b s3 aws-s3"})
    void noSignatureFitsTwoObjects(String names) {
        List<String> buckets = List.of(names.split(" ", -1));
        SignedPaths paths = new SignedPaths(MOUNTS, 8000, 9000, buckets::contains);
        List<String> segments = List.of("", "/", "/b", "/s3", "/%73%33", "/aws-s3", "%2Fb");
        Map<String, Set<S3Target>> opened = new HashMap<>();
        for (List<String> parts : Lists.cartesianProduct(
                List.of("h:8000", "h:9000", "b.h:8000", "b.h:9000", "b.h", "b.h:19000"),
                List.of("", "/s3", "/aws-s3"),
                segments.subList(1, 6),
                segments,
                segments,
                segments)) {
            String host = parts.get(0);
            String path = String.join("", parts.subList(1, parts.size()));
            try {
                S3Address address = S3Address.parse(path, parts.get(1), S3Target.bucketInHost(host, List.of("h")));
                if (buckets.contains(address.target().bucket())) {
                    paths.of(head(host, path), address)
                            .forEach(signed -> opened.computeIfAbsent(host + signed, any -> new HashSet<>())
                                    .add(address.target()));
                }
            } catch (S3Exception e) {
                assertThat(e.code()).isIn(S3ErrorCode.ACCESS_DENIED, S3ErrorCode.INVALID_URI);
            }
        }
        assertThat(opened)
                .containsEntry("b.h:9000/s3/b", Set.of(new S3Target("b", "s3/b")))
                .containsEntry("b.h:8000/s3/b", Set.of(new S3Target("b", "b")))
                .allSatisfy((signed, targets) -> assertThat(targets).as(signed).hasSize(1));
    }

    @ParameterizedTest
    @CsvSource({"/s3/b/k,/s3,/b/k", "/b/k,'',/s3/b/k", "/b/s3/k,'',/aws-s3/b/s3/k", "/s3,/s3,/", "/b/a%2fb,'',/s3/b/a/b"
    })
    void proxyMayAddOrStripAMount(String arrived, String mount, String signed) {
        assertThat(new SignedPaths(MOUNTS, 8000, 9000, "b"::equals)
                        .of(head("h", arrived), S3Address.parse(arrived, mount, "")))
                .contains(arrived, signed);
    }

    private static RequestHead head(String host, String path) {
        return RequestHead.of("GET", path, null, Headers.of("Host", host), Instant.EPOCH);
    }
}
