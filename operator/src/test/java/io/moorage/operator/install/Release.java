package io.moorage.operator.install;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** The objects that Helm has rendered. */
record Release(List<JsonNode> objects) {
    static Release of(HelmTest.Output rendered) throws IOException {
        assertThat(rendered.code()).as(rendered.text()).isZero();
        return new Release(new YAMLMapper()
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(rendered.text())
                .readAll());
    }

    Stream<JsonNode> all(String... kinds) {
        return objects.stream()
                .filter(object -> List.of(kinds).contains(object.path("kind").asText()));
    }

    /** The objects that are a pod or create pods. */
    Stream<JsonNode> workloads() {
        return all("Pod", "Job", "Deployment", "DaemonSet");
    }

    static JsonNode pod(JsonNode workload) {
        return workload.at("/spec/template").isMissingNode() ? workload : workload.at("/spec/template");
    }

    static String name(JsonNode object) {
        return object.at("/metadata/name").asText();
    }
}
