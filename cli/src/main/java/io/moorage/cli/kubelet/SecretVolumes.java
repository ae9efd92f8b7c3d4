package io.moorage.cli.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.controllers.ControllerClient;
import io.moorage.localkubernetes.controllers.KubernetesObjects;
import io.moorage.localkubernetes.controllers.VolumeClaims;
import io.moorage.localkubernetes.server.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Writes the Secret volumes of pods as files, DIRECTORY/PROCESS/VOLUME/ENTRY. They follow the Secret while the pod
 * runs, so that its process can reload renewed certificates. Each file is replaced atomically, but one after the other:
 * a reader may see a new certificate with the old key, and must try again.
 */
public final class SecretVolumes {
    private final ControllerClient api;
    private final Path root;
    /** Resource versions of the Secrets in the files, by directory of the volume. */
    private final Map<Path, String> written = new HashMap<>();

    public SecretVolumes(ControllerClient api, Path root) {
        this.api = api;
        this.root = root;
    }

    /**
     * Writes what has changed since the last call.
     *
     * @return the directories of the volumes, by their mount points in the container
     * @throws PodConfig.InvalidConfigException if a Secret that is not optional does not exist
     */
    Map<String, Path> update(ObjectNode pod, String process) throws IOException, PodConfig.InvalidConfigException {
        Map<String, Path> byMountPoint = new HashMap<>();
        for (JsonNode volume : pod.at("/spec/volumes")) {
            String name = volume.at("/secret/secretName").asText();
            if (name.isEmpty()) {
                continue;
            }
            Path directory = root.resolve(process).resolve(volume.path("name").asText());
            Optional<ObjectNode> secret = api.find("secrets", KubernetesObjects.namespace(pod), name);
            if (secret.isPresent()) {
                write(directory, secret.get());
            } else if (!volume.at("/secret/optional").asBoolean()) {
                throw new PodConfig.InvalidConfigException("secret \"" + name + "\" not found");
            }
            addMounts(pod, volume, directory, byMountPoint);
        }
        return byMountPoint;
    }

    /**
     * Returns the directories for a pod's emptyDir volumes, by their mount points. The process creates them, and {@link #delete} deletes
     * them. Leaves out /tmp, where a path in a configuration means the directory of this machine.
     */
    Map<String, Path> emptyDirectories(ObjectNode pod, String process) {
        Map<String, Path> byMountPoint = new HashMap<>();
        for (JsonNode volume : pod.at("/spec/volumes")) {
            if (volume.has("emptyDir")) {
                addMounts(
                        pod,
                        volume,
                        root.resolve(process).resolve(volume.path("name").asText()),
                        byMountPoint);
            }
        }
        byMountPoint.remove("/tmp");
        return byMountPoint;
    }

    private static void addMounts(ObjectNode pod, JsonNode volume, Path directory, Map<String, Path> byMountPoint) {
        for (JsonNode mount : pod.at("/spec/containers/0/volumeMounts")) {
            if (mount.path("name").equals(volume.path("name"))) {
                byMountPoint.put(mount.path("mountPath").asText(), directory);
            }
        }
    }

    /** Writes the entries of a Secret as the files of a directory, and returns whether it has changed since the last call. */
    public boolean write(Path directory, ObjectNode secret) throws IOException {
        String version = KubernetesObjects.uid(secret)
                + secret.at("/metadata/resourceVersion").asText();
        if (version.equals(written.get(directory))) {
            return false;
        }
        JsonNode data = secret.path("data");
        for (Map.Entry<String, JsonNode> entry : data.properties()) {
            PrivateFiles.update(
                    directory.resolve(entry.getKey()), entry.getValue().binaryValue());
        }
        if (Files.exists(directory)) {
            List<Path> present;
            try (Stream<Path> files = Files.list(directory)) {
                present = files.toList();
            }
            for (Path file : present) {
                if (!data.has(file.getFileName().toString())) {
                    Files.delete(file);
                }
            }
        }
        written.put(directory, version);
        return true;
    }

    /** Deletes the files of a pod that no longer exists. */
    void delete(String process) throws IOException {
        Path directory = root.resolve(process);
        written.keySet().removeIf(volume -> volume.startsWith(directory));
        VolumeClaims.deleteTree(directory);
    }
}
