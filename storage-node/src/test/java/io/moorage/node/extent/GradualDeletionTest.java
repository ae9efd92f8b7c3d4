package io.moorage.node.extent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GradualDeletionTest {
    private static final long LENGTH = 100 << 20;

    @Test
    void leavesOneStepToTheLastCloseAndSparesAHardLinkedCopy(@TempDir Path directory) throws IOException {
        Path path = directory.resolve("file");
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(LENGTH);
            Path copy = Files.createLink(directory.resolve("copy"), path);
            GradualDeletion.delete(path);
            assertThat(Files.size(copy)).isEqualTo(LENGTH);

            GradualDeletion.delete(copy);
            GradualDeletion.delete(copy);
            assertThat(directory).isEmptyDirectory();
            assertThat(file.length()).isLessThanOrEqualTo(2 << 20);
        }
    }
}
