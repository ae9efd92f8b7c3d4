package io.moorage.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class StandardInputTest {
    @Test
    void completeInputEnds() throws IOException {
        assertThat(new StandardInput(new ByteArrayInputStream(new byte[3])).readAllBytes())
                .hasSize(3);
    }

    @Test
    void endAfterASignalIsAnErrorAlthoughTheJvmHasNotNoticedTheSignal() throws Exception {
        List<ProcessHandle> others = ProcessHandle.current().children().toList();
        InputStream in = new StandardInput(new ByteArrayInputStream(new byte[3]));
        assertThat(in.read()).isZero();
        List<ProcessHandle> witnesses = ProcessHandle.current()
                .children()
                .filter(child -> !others.contains(child))
                .toList();
        assertThat(witnesses).hasSize(1);
        witnesses.get(0).destroy();
        assertThatThrownBy(in::readAllBytes).hasMessageContaining("a signal");
    }
}
