package io.moorage.mount.csi;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.mount.control.ApiAccess;
import io.moorage.mount.control.MountSettings;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UntoldLossesTest {
    private static MountSettings mount(String id, String namespace) {
        return new MountSettings(
                id,
                Path.of(id),
                new ApiAccess("http://api", "", ""),
                "v",
                "",
                "",
                false,
                false,
                true,
                "pods",
                Map.of("namespace", namespace));
    }

    @Test
    void theNextPodOfTheSameNamespaceIsToldOnce() {
        UntoldLosses losses = new UntoldLosses();
        losses.add(mount("former", "shop"), "3 changes are kept in refused/1");

        losses.report(mount("stranger", "blog"));
        assertThatThrownBy(() -> losses.report(mount("next", "shop")))
                .hasMessageContaining("3 changes are kept in refused/1");
        losses.report(mount("next", "shop"));
    }
}
