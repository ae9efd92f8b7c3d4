package io.moorage.client.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.v1.Pin;
import java.util.List;
import org.junit.jupiter.api.Test;

class VolumeHistoryTest {
    @Test
    void snapshotsOfTheSameNameGetUniqueOnes() {
        List<Pin> pins = List.of(
                pin("a", 1, 0),
                pin("snapshot/a/u1", 2, 0),
                pin("snapshot/b/u2", 3, 0),
                pin("snapshot/b/u3", 4, 0),
                pin("snapshot/c/u4", 5, 99));
        assertThat(VolumeHistory.assignNames(pins))
                .extracting(snapshot -> snapshot.name() + " " + snapshot.hasResource())
                .containsExactly("a false", "a_2 true", "b_3 true", "b true", "c_5 false");
    }

    private static Pin pin(String name, long version, long expiresAtMs) {
        return Pin.newBuilder()
                .setName(name)
                .setVersion(version)
                .setExpiresAtMs(expiresAtMs)
                .build();
    }
}
