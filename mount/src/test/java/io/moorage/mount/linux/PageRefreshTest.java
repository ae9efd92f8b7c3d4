package io.moorage.mount.linux;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.linux.PageRefresh.StoredByte;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class PageRefreshTest {
    @Test
    void aMessageIsReadAsItWasWritten() {
        StoredByte awaited = new StoredByte(5, (byte) 6);
        StoredByte last = new StoredByte(9000, (byte) 7);
        PageRefresh refresh = new PageRefresh(3, awaited, 4096, 8192, last);
        byte[] bytes = refresh.toBytes();

        assertThat(PageRefresh.parse(ByteBuffer.wrap(bytes))).isEqualTo(refresh);
    }
}
