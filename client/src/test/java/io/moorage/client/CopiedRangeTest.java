package io.moorage.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CopiedRangeTest {
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofMillis(1));

    private final byte[] content = new byte[5 << 20];
    private final NamedLimit buffers = new NamedLimit(128 << 10, "too many copies");
    private boolean failsOnce;

    private final EntryReader reader = new EntryReader() {
        @Override
        public Entry entry() {
            return Entry.getDefaultInstance();
        }

        @Override
        public void transferTo(long offset, long length, OutputStream out) throws IOException {
            if (failsOnce) {
                failsOnce = false;
                out.write(new byte[100]);
                throw new IOException("injected");
            }
            out.write(content, (int) offset, (int) length);
        }

        @Override
        public void close() {}
    };

    @Test
    void aCopyIsRefusedWhileAnotherHasTheMemory() {
        for (int round = 0; round < 2; round++) {
            CopiedRange running = new CopiedRange(reader, 0, content.length, CALL, buffers);
            assertThatThrownBy(() -> new CopiedRange(reader, 0, content.length, CALL, buffers))
                    .isInstanceOfSatisfying(
                            MoorageException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_SLOW_DOWN));
            running.close();
            running.close();
        }
    }

    @Test
    void noByteOfAFailedTransferIsReturned() throws IOException {
        new Random(1).nextBytes(content);
        int second = 7 + (2 << 20);
        try (CopiedRange range = new CopiedRange(reader, 7, content.length - 7, CALL, buffers)) {
            assertThat(range.readNBytes(2 << 20)).isEqualTo(Arrays.copyOfRange(content, 7, second));
            failsOnce = true;
            assertThatThrownBy(range::read).hasMessage("injected");
            assertThat(range.readAllBytes()).isEqualTo(Arrays.copyOfRange(content, second, content.length));
        }
    }
}
