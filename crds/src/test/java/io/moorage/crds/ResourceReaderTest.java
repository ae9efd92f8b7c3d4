package io.moorage.crds;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResourceReaderTest {

    @ParameterizedTest
    @CsvSource({"'\"group\": \"g\"', true", "'\"volumeId\": 7', false"})
    void onlyAVolumeThatMayStillInheritSettingsKeepsItsManagedFields(String status, boolean keeps) {
        var json = ResourceJson.serialization(false);
        Volume volume = json.unmarshal("""
                {"apiVersion": "moorage.io/v1beta1", "kind": "Volume", "spec": {"clusterRef": {"name": "main"}}, "status": {%s},
                 "metadata": {"name": "photos", "managedFields": [{"manager": "flux", "operation": "Apply"}]}}
                """.formatted(status), Volume.class);

        assertThat(volume.getMetadata().getName()).isEqualTo("photos");
        assertThat(json.asJson(volume).contains("managedFields")).isEqualTo(keeps);
    }
}
