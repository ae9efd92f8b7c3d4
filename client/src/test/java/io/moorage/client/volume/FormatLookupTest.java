package io.moorage.client.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class FormatLookupTest {

    /** Fails if the nodes are asked more often than there are answers. */
    private static int find(int cached, int... answers) {
        return FormatLookup.find(8, cached, IntStream.of(answers).iterator()::nextInt);
    }

    @Test
    void aFormatThatWasCachedAtTheGroupsBirthIsNotTrusted() {
        assertThat(find(2, 12)).isEqualTo(12);
    }

    @Test
    void anAnswerFromTheGroupsBirthIsAskedForOnceMore() {
        assertThat(find(0, 2, 12)).isEqualTo(12);
        assertThat(find(2, 2, 2)).isEqualTo(2);
    }

    @Test
    void establishedGroupsCostNoWait() {
        assertThat(find(8)).isEqualTo(8);
        assertThat(find(7, 7)).isEqualTo(7);
    }
}
