package io.moorage.sdk.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.RequestRates;
import java.net.URI;
import java.time.Duration;
import net.jqwik.api.Assume;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class ApiRequestProperties {
    @Property(seed = "1")
    void pathDecodesToTheKey(@ForAll String key) {
        Assume.that(key.chars().noneMatch(c -> Character.isSurrogate((char) c)));
        assertThat(URI.create("http://h/f/" + ApiRequest.encodeKey(key)).getPath())
                .isEqualTo("/f/" + key);
    }

    @Example
    void keyWithADotSegmentIsOneSegment() {
        assertThat(ApiRequest.encodeKey("100%/a b+ä?#")).isEqualTo("100%25/a%20b%2B%C3%A4%3F%23");
        assertThat(ApiRequest.encodeKey("a/../b")).isEqualTo("a%2F..%2Fb");
    }

    private static Duration extraSilence(String path, int bodyBytes, long volumeRate) {
        return PacedUploads.extraSilence(
                ApiRequest.of("PUT", path).body(RequestBody.of(new byte[bodyBytes])),
                asked -> new PacedUploads.Limited(
                        new RequestRates(0, asked.equals("/storage/volumes/v") ? volumeRate : 0)));
    }

    @Example
    void onlyUploadsUnderAByteLimitMayBeSilentForLonger() {
        assertThat(extraSilence("/storage/volumes/v/files/a", 10_240, 1024)).hasSeconds(320);
        assertThat(extraSilence("/kv/v/a", 10_240, 1024)).hasSeconds(320);
        assertThat(extraSilence("/kv/v/a", 10_240, 0)).isZero();
        assertThat(extraSilence("/kv/v/a", 0, 1024)).isZero();
        assertThat(extraSilence("/storage/volumes/v", 10_240, 1024)).isZero();
    }
}
