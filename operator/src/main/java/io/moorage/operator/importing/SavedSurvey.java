package io.moorage.operator.importing;

import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.moorage.crds.Import;
import io.moorage.protocol.v1.SourceSurvey;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the settings and users of a source in a Secret, from the last pass until the import's end. So an import that is interrupted then
 * opens its volumes with the settings that were checked, and needs the source no more.
 */
@NullMarked
record SavedSurvey(KubernetesClient kubernetes, Import task) {
    private static final String ENTRY = "survey";

    /** A Secret holds 1 MiB. A larger survey is read from the source again. */
    private static final int MAX_BYTES = 1_000_000;

    void save(SourceSurvey survey) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            survey.writeTo(out);
        }
        delete();
        if (bytes.size() <= MAX_BYTES) {
            kubernetes
                    .resource(new SecretBuilder()
                            .withNewMetadata()
                            .withName(name())
                            .withNamespace(task.getMetadata().getNamespace())
                            .withOwnerReferences(new OwnerReferenceBuilder()
                                    .withApiVersion(task.getApiVersion())
                                    .withKind(task.getKind())
                                    .withName(task.getMetadata().getName())
                                    .withUid(task.getMetadata().getUid())
                                    .build())
                            .endMetadata()
                            .addToData(ENTRY, Base64.getEncoder().encodeToString(bytes.toByteArray()))
                            .build())
                    .create();
        }
    }

    Optional<SourceSurvey> read() throws IOException {
        Secret saved = secret().get();
        if (saved == null) {
            return Optional.empty();
        }
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(
                Base64.getDecoder().decode(saved.getData().getOrDefault(ENTRY, ""))))) {
            return Optional.of(SourceSurvey.parseFrom(in));
        }
    }

    void delete() {
        secret().delete();
    }

    private Resource<Secret> secret() {
        return kubernetes
                .secrets()
                .inNamespace(task.getMetadata().getNamespace())
                .withName(name());
    }

    private String name() {
        return "import-" + task.getMetadata().getUid();
    }
}
