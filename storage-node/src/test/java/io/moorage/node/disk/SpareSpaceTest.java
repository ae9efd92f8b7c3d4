package io.moorage.node.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class SpareSpaceTest {
    private static final long MIB = 1 << 20;

    @Test
    void isTakenOnceWhenThereIsRoomAndGivenUpWhenTheDiskIsFull(@TempDir Path root) throws IOException {
        SpareSpace spare = new SpareSpace(root);
        Path file = root.resolve("spare-space");
        spare.keepIfPossible(100 * MIB, MIB);
        spare.keepIfPossible(2048 * MIB, 1024 * MIB);
        assertThat(file).doesNotExist();

        spare.keepIfPossible(200 * MIB, MIB);
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        spare.keepIfPossible(200 * MIB, MIB);
        spare.releaseIfNeeded(32 * MIB);
        assertThat(file).hasSize(SpareSpace.BYTES);
        assertThat(Files.getLastModifiedTime(file).toMillis()).isZero();

        spare.releaseIfNeeded(31 * MIB);
        assertThat(file).doesNotExist();
    }
}
