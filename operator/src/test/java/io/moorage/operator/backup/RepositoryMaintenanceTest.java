package io.moorage.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.crds.ScheduledBackupStatusBuilder;
import org.junit.jupiter.api.Test;

class RepositoryMaintenanceTest {
    private static final String RELEASED_TEXT = "object locks, if the repository has any, were not extended: no Secret";

    private static boolean isCleared(String failure, Boolean field) {
        return RepositoryMaintenance.isFailureOfExtension(ScheduledBackupStatusBuilder.builder()
                .maintenanceFailure(failure)
                .lockExtensionFailed(field));
    }

    @Test
    void fieldDecidesWhetherAnExtensionClearsTheFailure() {
        assertThat(isCleared("other words", true)).isTrue();
        assertThat(isCleared(RELEASED_TEXT, false)).isFalse();
    }

    @Test
    void textDecidesInTheStatusOfAnEarlierRelease() {
        assertThat(isCleared(RELEASED_TEXT, null)).isTrue();
        assertThat(isCleared("2 files are damaged", null)).isFalse();
    }
}
