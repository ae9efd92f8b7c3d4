package io.moorage.it.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.it.ProcessCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WireIT {
    @Test
    void everyOperationAnswersAsTheReleaseDid(@TempDir Path directory) throws Exception {
        List<WireScenario.Exchange> answers;
        try (ProcessCluster cluster =
                new ProcessCluster(directory, ProcessCluster.QUICK_COMPILER, "--volume", "first")) {
            answers = WireScenario.run(cluster.rest());
        }
        List<WireScenario.Exchange> recorded = WireScenario.recorded();
        assertThat(answers).hasSameSizeAs(recorded);
        OpenApiSchemas schemas = new OpenApiSchemas();
        List<String> differences = schemas.differences;
        for (int i = 0; i < answers.size(); i++) {
            WireScenario.Exchange then = recorded.get(i);
            WireScenario.Exchange now = answers.get(i);
            if (!then.hasRoute()) {
                schemas.validate(now.request(), now.schema(), now.body());
            } else if (then.status() != now.status() || !then.contentType().equals(now.contentType())) {
                differences.add(then + " is now " + now);
            } else if (!now.body().isNull()) {
                WireScenario.compare(
                        now.request(), then.body(), now.body(), !now.request().startsWith("~"), differences);
                schemas.validate(now.request(), now.schema(), now.body());
            }
        }
        assertThat(differences).isEmpty();
    }
}
