package io.moorage.admin.checksum;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.Hashes;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackgroundDigestTest {
    /** More bodies than threads, so that some are computed by their callers, and some change between the two. */
    @Test
    void bodiesAtOnceGetTheirOwnDigestsAlthoughTheirArraysAreReused() {
        IntStream.range(0, 8).parallel().forEach(seed -> {
            Random random = new Random(seed);
            MessageDigest expected = Hashes.newDigest("MD5");
            RunningChecksum actual = RunningChecksum.of("MD5");
            byte[] bytes = new byte[1 << 20];
            random.nextBytes(bytes);
            for (int i = 0; i < 5 * seed; i++) {
                int length = random.nextInt(1 << random.nextInt(20));
                int offset = random.nextInt(bytes.length - length);
                expected.update(bytes, offset, length);
                actual.update(bytes, offset, length);
                Arrays.fill(bytes, offset, offset + length, (byte) i);
            }
            assertThat(actual.value()).isEqualTo(expected.digest());
        });
    }
}
