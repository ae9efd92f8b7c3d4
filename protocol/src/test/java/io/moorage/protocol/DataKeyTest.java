package io.moorage.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DataKeyTest {
    @Test
    void opensWhatAnEarlierBuildSealed() throws Exception {
        byte[] sealed = Base64.getDecoder().decode("vs5SIqxWs9wWEoQ0AAAAAG/jP9IVF64YiNs+95zJzMlIf5W/2Nc=");
        assertThat(new DataKey(ByteString.copyFrom(new byte[32])).open(sealed, new byte[] {1}))
                .asString()
                .isEqualTo("former");
    }

    private static final int FRAME = 64 << 10;
    private static final byte[] CONTEXT = {1};

    private final DataKey key = DataKey.random();

    @Test
    void opensOnlyUnchangedMessagesWithTheirKeyAndContext() throws Exception {
        for (int length : new int[] {0, 1, FRAME - 1, FRAME, FRAME + 1, 2 * FRAME}) {
            byte[] plain = new byte[length];
            new Random(length).nextBytes(plain);
            byte[] sealed = key.seal(plain, CONTEXT);
            assertThat(new DataKey(key.secret()).open(sealed, CONTEXT)).isEqualTo(plain);
            assertThat(key.seal(plain, CONTEXT)).isNotEqualTo(sealed);
            assertRefused(key, sealed, new byte[] {2});
            assertRefused(DataKey.random(), sealed, CONTEXT);
            // 32 + FRAME is the end of the first frame.
            for (int at : new int[] {0, 15, 16, Math.min(32 + FRAME, sealed.length - 1), sealed.length - 1}) {
                byte[] flipped = sealed.clone();
                flipped[at] ^= 1;
                assertRefused(key, flipped, CONTEXT);
                assertRefused(key, Arrays.copyOf(sealed, at), CONTEXT);
            }
        }
    }

    private static void assertRefused(DataKey key, byte[] sealed, byte[] context) {
        assertThatThrownBy(() -> key.open(sealed, context)).isInstanceOf(GeneralSecurityException.class);
    }
}
