package io.moorage.operator.install;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ListMetaBuilder;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionListBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.moorage.crds.Moorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

@EnableKubernetesMockClient
class ApplyDefinitionsMainTest {
    private static final String PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    KubernetesMockServer server;
    KubernetesClient client;

    @Test
    void appliesAllDefinitionsAndTakesOverFields() throws InterruptedException {
        ApplyDefinitionsMain.definitions().forEach(definition -> answers(definition, "True"));
        assertThat(ApplyDefinitionsMain.run(client, Duration.ofMinutes(2))).isZero();
        assertThat(patches())
                .hasSize(Moorage.resources().size())
                .allMatch(path -> path.contains("fieldManager=" + ApplyDefinitionsMain.FIELD_MANAGER))
                .allMatch(path -> path.contains("force=true"))
                .anyMatch(path -> path.startsWith(PATH + "/storageclusters.moorage.io?"));
    }

    @Test
    void failsWhenDefinitionIsNotEstablishedInTime() throws InterruptedException {
        ApplyDefinitionsMain.definitions().forEach(definition -> answers(definition, "False"));
        assertThat(ApplyDefinitionsMain.run(client, Duration.ofMillis(200))).isOne();
    }

    @Test
    void waitsForAnOverloadedKubernetes() throws InterruptedException {
        server.expect()
                .patch()
                .withPath(patchPath(ApplyDefinitionsMain.definitions().get(1)))
                .andReturn(504, new StatusBuilder().withCode(504).build())
                .once();
        ApplyDefinitionsMain.definitions().forEach(definition -> answers(definition, "True"));

        try (KubernetesClient impatient = server.createClient(builder ->
                builder.editOrNewConfig().withRequestRetryBackoffLimit(0).endConfig())) {
            assertThat(ApplyDefinitionsMain.run(impatient, Duration.ofMinutes(2)))
                    .isZero();
        }
    }

    @Test
    void failsWithoutPermission() throws InterruptedException {
        server.expect()
                .patch()
                .withPath(patchPath(ApplyDefinitionsMain.definitions().get(0)))
                .andReturn(
                        403,
                        new StatusBuilder()
                                .withCode(403)
                                .withMessage("not allowed")
                                .build())
                .always();
        assertThat(ApplyDefinitionsMain.run(client, Duration.ofSeconds(5))).isOne();
    }

    private void answers(CustomResourceDefinition definition, String established) {
        String name = definition.getMetadata().getName();
        CustomResourceDefinition served = new CustomResourceDefinitionBuilder(definition)
                .withNewStatus()
                .addNewCondition()
                .withType("Established")
                .withStatus(established)
                .endCondition()
                .endStatus()
                .build();
        server.expect()
                .patch()
                .withPath(patchPath(definition))
                .andReturn(200, served)
                .always();
        server.expect()
                .get()
                .withPath(PATH + "?fieldSelector=metadata.name%3D" + name)
                .andReturn(
                        200,
                        new CustomResourceDefinitionListBuilder()
                                .withMetadata(new ListMetaBuilder()
                                        .withResourceVersion("1")
                                        .build())
                                .withItems(served)
                                .build())
                .always();
        server.expect()
                .get()
                .withPath(PATH + "?allowWatchBookmarks=true&fieldSelector=metadata.name%3D" + name
                        + "&resourceVersion=1&timeoutSeconds=600&watch=true")
                .andUpgradeToWebSocket()
                .open()
                .done()
                .always();
    }

    private static String patchPath(CustomResourceDefinition definition) {
        return PATH + "/" + definition.getMetadata().getName() + "?fieldManager=" + ApplyDefinitionsMain.FIELD_MANAGER
                + "&force=true";
    }

    private List<String> patches() throws InterruptedException {
        List<String> paths = new ArrayList<>();
        for (RecordedRequest next = server.takeRequest(1, TimeUnit.SECONDS);
                next != null;
                next = server.takeRequest(0, TimeUnit.SECONDS)) {
            if ("PATCH".equals(next.getMethod())) {
                paths.add(next.getPath());
            }
        }
        return paths;
    }
}
