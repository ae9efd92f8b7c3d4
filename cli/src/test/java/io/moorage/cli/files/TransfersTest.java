package io.moorage.cli.files;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.cli.Failure;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class TransfersTest {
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
