package io.moorage.operator.keys;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Master keys as editors and shells save them. */
class SavedMasterKeyTest {
    private static final String KEY = "0123456789abcdef0123456789abcdef";

    @Test
    void whatWasAddedToATextIsRemoved() {
        assertThat(KeySources.masterKey(("\uFEFF" + KEY + " \r\n").getBytes(StandardCharsets.UTF_8))
                        .toStringUtf8())
                .isEqualTo(KEY);
        assertThat(KeySources.masterKey((KEY + "\r\n").getBytes(StandardCharsets.UTF_16))
                        .toStringUtf8())
                .isEqualTo(KEY);
        assertThat(KeySources.masterKey((KEY + "\r\n").getBytes(StandardCharsets.UTF_16LE))
                        .toStringUtf8())
                .isEqualTo(KEY);
        assertThat(KeySources.masterKey((KEY + "0").getBytes(StandardCharsets.UTF_8))
                        .size())
                .isEqualTo(33);
    }

    @Test
    void anyThirtyTwoBytesStayTheKey() {
        Random random = new Random(1);
        for (int i = 0; i < 256; i++) {
            byte[] bytes = new byte[32];
            random.nextBytes(bytes);
            bytes[31] = (byte) i;
            ByteString key = ByteString.copyFrom(bytes);
            assertThat(KeySources.masterKey(bytes)).isEqualTo(key);
            assertThat(KeySources.masterKey(
                            key.concat(ByteString.copyFromUtf8("\n")).toByteArray()))
                    .isEqualTo(key);
        }
    }
}
