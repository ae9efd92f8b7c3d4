package io.moorage.cli.cluster;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.client.form.ClusterKeys;
import io.moorage.localkubernetes.controllers.ControllerClient;
import io.moorage.localkubernetes.controllers.PodRunner;
import io.moorage.protocol.errors.Reasons;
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
 * Takes the keys for SSE-S3 back from the files that API servers read them from, after their Secrets were lost. If no file has
 * the default key either, an empty Secret tells the operator that the disks may still need that key.
 */
@NullMarked
public final class MountedKeys {
    private static final String NAMESPACE = "default";
    private static final String ENTRY = "keys";
    private static final String DEFAULT_SECRET = LocalCluster.NAME + "-s3-default-key";

    /** As in config/POD/VOLUME/ENTRY. */
    private static final int MAX_DEPTH = 3;

    private MountedKeys() {}

    /** Returns a factory that recovers the keys before its pod runner can change or delete their files. */
    public static PodRunner.Factory recoveredBefore(PodRunner.Factory runner, Path directory) {
        return (api, claims, wakeUp) -> {
            if (api.list("storageclusters").isEmpty()) {
                recover(api, directory, ENTRY, LocalCluster.NAME + "-s3-encryption");
            }
            recover(api, directory, ClusterKeys.DEFAULT_FILE, DEFAULT_SECRET);
            if (api.find("secrets", NAMESPACE, DEFAULT_SECRET).isEmpty() && hasDisks(directory)) {
                api.create("secrets", NAMESPACE, secret(DEFAULT_SECRET));
            }
            return runner.create(api, claims, wakeUp);
        };
    }

    private static void recover(ControllerClient api, Path directory, String fileName, String secretName) {
        if (api.find("secrets", NAMESPACE, secretName).isPresent() || !Files.isDirectory(directory.resolve("config"))) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory.resolve("config"), MAX_DEPTH)) {
            Optional<Path> found =
                    files.filter(file -> file.endsWith(fileName)).sorted().findFirst();
            if (found.isPresent()) {
                checkWellFormed(found.get());
                ObjectNode secret = secret(secretName);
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

    private static ObjectNode secret(String name) {
        ObjectNode secret = JsonNodeFactory.instance.objectNode();
        secret.putObject("metadata").put("name", name);
        return secret;
    }

    private static boolean hasDisks(Path directory) {
        return Stream.of("data/node/groups", "data/" + NAMESPACE)
                .anyMatch(disks -> Files.isDirectory(directory.resolve(disks)));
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
