package io.moorage.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.operator.OperatorMain;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ImageCommandTest {
    @Test
    void withoutArgumentsOnlyAPodRunsTheOperator() {
        assertThat(ImageCommand.complete(List.of(), Map.of("KUBERNETES_SERVICE_HOST", "10.0.0.1")))
                .containsExactly(OperatorMain.class.getName());
        assertThat(ImageCommand.complete(List.of(), Map.of())).containsExactly("serve");
        assertThat(ImageCommand.complete(
                        List.of(), Map.of("KUBERNETES_SERVICE_HOST", "10.0.0.1", "MOORAGE_SECRET_KEY", "long secret")))
                .containsExactly("serve");
        assertThat(ImageCommand.complete(
                        List.of(), Map.of("KUBERNETES_SERVICE_HOST", "10.0.0.1", "MINIO_ROOT_PASSWORD", "long secret")))
                .containsExactly("server");
        assertThat(ImageCommand.complete(List.of(), Map.of("MINIO_ROOT_PASSWORD", "long secret")))
                .containsExactly("server");
        assertThat(ImageCommand.complete(List.of("minio", "server", "/data"), Map.of()))
                .containsExactly("server", "/data");
    }
}
