package io.moorage.cli.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class TransfersTest {
    @Test
    void aFullDiskEndsTheCommandButAFileOfThatNameDoesNot() {
        try (Transfers transfers = new Transfers(1, line -> {})) {
            transfers.run("first", () -> {
                throw new AccessDeniedException("No space left on device");
            });
            transfers.awaitAll();
            transfers.run("second", () -> {
                throw new UncheckedIOException(new FileSystemException("second", null, "Disk quota exceeded"));
            });
            assertThatThrownBy(transfers::awaitAll)
                    .isInstanceOfSatisfying(
                            Failure.class,
                            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.NO_SPACE));
        }
    }

    @Test
    void anErrorInABatchEndsTheCommand() {
        try (Transfers transfers = new Transfers(1, line -> {})) {
            transfers.submitBatch("first", () -> {
                throw new OutOfMemoryError("Java heap space");
            });
            assertThatThrownBy(transfers::awaitAll).isInstanceOf(Failure.class).hasMessageContaining("Java heap space");
        }
    }
}
