package io.moorage.api.errors;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.MoorageException;
import io.moorage.protocol.BusyVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.sdk.model.ProblemDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@NullMarked
class ProblemTest {
    /**
     * The Java and Python clients of earlier releases know no reason, and recognise a busy volume by these words. With other words, they would
     * keep the number of their write behind a gateway, and get the group's remembered refusal until they give up.
     */
    @ParameterizedTest
    @EnumSource
    void busyVolumeHasAReasonAndKeepsTheWordsThatReleasedClientsMatch(BusyVolume cause) {
        ProblemDocument problem = unavailable(cause.message("v"));
        assertThat(problem.reason()).isEqualTo("volume-busy");
        assertThat(problem.type()).endsWith("/unavailable");
        assertThat(problem.detail()).containsPattern("' is (being restored to an earlier state|a clone )");
    }

    @Test
    void otherOutageHasNoReason() {
        assertThat(unavailable("the group has no leader").reason()).isNull();
    }

    private static ProblemDocument unavailable(String message) {
        return Problem.of(new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, message))
                .body("/", "");
    }
}
