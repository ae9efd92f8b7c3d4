package io.moorage.cli.cluster;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.client.form.ClusterKeys;
import io.moorage.localkubernetes.controllers.ControllerClient;
import io.moorage.localkubernetes.controllers.PodRunner;
import io.moorage.protocol.Reasons;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Takes the keys for SSE-S3 back from the files that API servers read them from, after all resources were lost. Otherwise the operator would
 * draw a new default key, which would replace the last copy of the former one.
 */
@NullMarked
public final class MountedKeys {
    private static final String NAMESPACE = "default";
    private static final String ENTRY = "keys";

    /** As in config/POD/VOLUME/ENTRY. */
    private static final int MAX_DEPTH = 3;

    private MountedKeys() {}

    /** Returns a factory that recovers the keys before its pod runner can change or delete their files. */
    public static PodRunner.Factory recoveredBefore(PodRunner.Factory runner, Path directory) {
        return (api, claims, wakeUp) -> {
            if (api.list("storageclusters").isEmpty()) {
                recover(api, directory, ClusterKeys.DEFAULT_FILE, LocalCluster.NAME + "-s3-default-key");
                recover(api, directory, ENTRY, LocalCluster.NAME + "-s3-encryption");
            }
            return runner.create(api, claims, wakeUp);
        };
    }

    private static void recover(ControllerClient api, Path directory, String fileName, String secretName) {
        if (api.find("secrets", NAMESPACE, secretName).isPresent()) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory.resolve("config"), MAX_DEPTH)) {
            Optional<Path> found =
                    files.filter(file -> file.endsWith(fileName)).sorted().findFirst();
            if (found.isPresent()) {
                checkWellFormed(found.get());
                ObjectNode secret = JsonNodeFactory.instance.objectNode();
                secret.putObject("metadata").put("name", secretName);
                secret.putObject("data")
                        .put(ENTRY, Base64.getEncoder().encodeToString(Files.readAllBytes(found.get())));
                api.create("secrets", NAMESPACE, secret);
                LoggerFactory.getLogger(MountedKeys.class)
                        .warn("Secret {} was lost, and is restored from {}", secretName, found.get());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void checkWellFormed(Path file) {
        try {
            ClusterKeys.read("the last copy of the keys for SSE-S3", file);
        } catch (IllegalArgumentException e) {
            throw Failure.of(
                    ExitCode.FAILED, Reasons.of(e) + "; correct it, or move it away to start without these keys", e);
        }
    }
}
