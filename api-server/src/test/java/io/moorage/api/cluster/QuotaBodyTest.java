package io.moorage.api.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.api.http.HttpExchange;
import io.moorage.sdk.model.NewVolume;
import io.moorage.sdk.model.VolumeChanges;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The forms of a quota in a request. */
class QuotaBodyTest {
    @Test
    void aQuotaIsAnObjectOrASize() throws IOException {
        assertThat(quota("{\"bytes\": \"1.5Gi\", \"entries\": 7}")).isEqualTo(new VolumeChanges.NewQuota(3L << 29, 7L));
        assertThat(quota("{\"bytes\": 5}")).isEqualTo(new VolumeChanges.NewQuota(5L, null));
        assertThat(quota("\"10GB\"")).isEqualTo(new VolumeChanges.NewQuota(10_000_000_000L, null));
        assertThat(quota("2000000")).isEqualTo(new VolumeChanges.NewQuota(2_000_000L, null));
        assertThat(quota("1e9")).isEqualTo(new VolumeChanges.NewQuota(1_000_000_000L, null));
    }

    @Test
    void refusalsNameFieldAndCause() {
        assertThatThrownBy(() -> quota("1.5")).hasMessageContaining("field 'quota': '1.5' is not a whole number");
        assertThatThrownBy(() -> quota("\"1,500\"")).hasMessageContaining("field 'quota': '1,500' is ambiguous");
        assertThatThrownBy(() -> quota("{\"entries\": 3.7}")).hasMessageContaining("field 'quota.entries': '3.7'");
        assertThatThrownBy(() -> quota("{\"byte\": 1}")).hasMessageContaining("field 'quota.byte' is not known");
    }

    private static VolumeChanges.NewQuota quota(String json) throws IOException {
        byte[] body = ("{\"quota\": " + json + "}").getBytes(StandardCharsets.UTF_8);
        return VolumeBody.read(HttpExchange.parse(body, JsonNode.class), NewVolume.class)
                .quota();
    }
}
