package io.moorage.admin.jobs;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.protocol.InProcess;
import org.junit.jupiter.api.Test;

class MoverClientTest {
    @Test
    void aSilentMoverInThisProcessHasNoPodToLookAt() {
        try (MoverClient mover = new MoverClient(InProcess.MOVER, null)) {
            assertThatThrownBy(() -> mover.list(false))
                    .hasMessageContaining("read its log")
                    .hasMessageNotContaining("pod");
        }
    }
}
