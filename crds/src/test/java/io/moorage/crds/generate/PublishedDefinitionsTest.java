package io.moorage.crds.generate;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.crds.Moorage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks what Kubernetes and existing programs need of the committed definitions. */
class PublishedDefinitionsTest {
    /** Kubernetes allows 256 KiB for all annotations of an object. The rest is for those that deployment tools add. */
    private static final int MAX_BYTES = 252 * 1024;

    static Stream<String> names() {
        return Moorage.resources().stream().map(HasMetadata::getFullResourceName);
    }

    /** Client-side apply, the default of kubectl and Argo CD, copies the object into an annotation as JSON. */
    @ParameterizedTest
    @MethodSource("names")
    void fitsIntoTheAnnotationOfClientSideApply(String name) throws IOException {
        // Go's encoder escapes <, > and & with six characters each.
        String json = definition(name).toString().replaceAll("[<>&]", "------");
        assertThat(json.getBytes(StandardCharsets.UTF_8).length).isLessThan(MAX_BYTES);
    }

    /** Kubernetes prunes a stored resource by the schema of the version that it was stored with. */
    @ParameterizedTest
    @MethodSource("names")
    void v1alpha1IsNotServedAndKeepsAllFields(String name) throws IOException {
        JsonNode versions = definition(name).at("/spec/versions");
        assertThat(versions).hasSize(2);
        assertThat(versions.at("/0/schema/openAPIV3Schema/properties/spec/description")
                        .asText())
                .isNotEmpty();
        assertThat(versions.get(1)).isEqualTo(new YAMLMapper().readTree("""
                name: v1alpha1
                served: false
                storage: false
                schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                """));
    }

    @Test
    void aClusterReportsItsExternalEndpointAndLogicalBytes() throws IOException {
        JsonNode status = definition("storageclusters.moorage.io")
                .at("/spec/versions/0/schema/openAPIV3Schema/properties/status/properties");
        assertThat(status.at("/logicalBytes/format").asText()).isEqualTo("int64");
        assertThat(status.at("/api/properties/externalEndpoint/type").asText()).isEqualTo("string");
    }

    @ParameterizedTest
    @MethodSource("names")
    void aNewResourceIsUnobserved(String name) throws IOException {
        JsonNode status = definition(name).at("/spec/versions/0/schema/openAPIV3Schema/properties/status/default");
        String start = name.startsWith("restores.") ? ",\"startTime\":\"" + Moorage.NOT_STARTED + "\"" : "";
        assertThat(status).hasToString("{\"observedGeneration\":-1" + start + "}");
    }

    @Test
    void aProbeMayNameItsPort() throws IOException {
        JsonNode port =
                definition("storageclusters.moorage.io").findValue("tcpSocket").at("/properties/port");
        assertThat("http-metrics").matches(port.path("pattern").asText());
    }

    private static JsonNode definition(String name) throws IOException {
        return new YAMLMapper()
                .readTree(Generated.DEFINITIONS.resolve(name + ".yaml").toFile());
    }
}
