package io.moorage.console.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.sdk.model.Protection;
import java.util.List;
import org.junit.jupiter.api.Test;

class LastBackupTest {
    private static final String TIME = "2026-01-01T00:00:00Z";
    private static final Protection SAVED = new Protection(
            new Protection.BackupRun("b", "s3://b", true, "Done", "", TIME, TIME, 1, 0),
            List.of(),
            List.of(),
            "",
            null,
            null);
    private static final Protection UNSAVED = new Protection(null, List.of(), List.of(), "", null, null);

    @Test
    void oneBackupDoesNotStandForAllVolumes() {
        assertThat(LastBackup.of(List.of(SAVED, UNSAVED)))
                .isEqualTo(new LastBackup(TIME, "", "None for 1 of 2 volumes"));
        assertThat(LastBackup.of(List.of(UNSAVED)).headline()).isEqualTo("None");
        assertThat(LastBackup.of(List.of(new Protection(null, List.of(), List.of(), "no answer", null, null)))
                        .headline())
                .isEqualTo("Not known");
    }
}
