package io.moorage.mount.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.state.LossNote;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UntoldErrorsTest {
    @Test
    void theNoteStaysUntilEachFileHasReturnedItsErrorToThisDaemon(@TempDir Path directory) throws IOException {
        UntoldErrors errors = new UntoldErrors(directory);
        errors.add(5, "full");
        errors.add(6, "full");
        errors.told(5);
        assertThat(LossNote.read(directory).orElseThrow()).endsWith("full");
        errors.told(6);
        assertThat(LossNote.read(directory)).isEmpty();

        errors.add(7, "full");
        UntoldErrors successor = new UntoldErrors(directory);
        successor.add(8, "full");
        successor.told(8);
        assertThat(LossNote.read(directory)).isPresent();
    }
}
