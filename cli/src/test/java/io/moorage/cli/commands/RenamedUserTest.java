package io.moorage.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.cli.commands.RestorePlan.PlannedResource;
import java.util.List;
import org.junit.jupiter.api.Test;

class RenamedUserTest {
    @Test
    void keepsItsBucketsAndIsPointedOutInPolicies() {
        PlannedResource user = new PlannedResource(RestorePlan.resource("StorageUser", "admin"), "");
        PlannedResource volume = new PlannedResource(RestorePlan.resource("Volume", "photos"), "");
        volume.resource()
                .withObject("/spec")
                .put("policy", "{\"AWS\":\"admin\"}")
                .putObject("s3")
                .put("owner", "admin");
        List<PlannedResource> all = List.of(volume, user);

        assertThat(RestorePlan.renameUser(all, "admin", "app"))
                .singleElement()
                .asString()
                .contains("photos");
        assertThat(user.name()).isEqualTo("app");
        assertThat(volume.resource().at("/spec/s3/owner").asText()).isEqualTo("app");
        assertThatThrownBy(() -> RestorePlan.renameUser(all, "admin", "other"))
                .hasMessageContaining("saved users (app)");
    }
}
