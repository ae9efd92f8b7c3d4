package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Ints;
import io.moorage.backup.BackupServers;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.crds.Moorage;
import io.moorage.objectstore.RepositoryException;
import io.moorage.operator.backup.BackupReconciler;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Turns the resources that are saved in backups into those that restore them in another cluster. Changes nothing itself. */
final class RestorePlan {

    private static final String API_VERSION = Moorage.GROUP + "/" + Moorage.VERSION;

    /** A resource to create. @param detail follows its kind and name in messages */
    record PlannedResource(ObjectNode resource, String detail) {
        String kind() {
            return resource.path("kind").asText();
        }

        String name() {
            return resource.at("/metadata/name").asText();
        }

        /** Describes the problem if the existing resource of this name lacks saved keys for SSE-S3. */
        Optional<String> conflictWith(JsonNode existing) {
            if (keyLines(existing).containsAll(keyLines(resource))) {
                return Optional.empty();
            }
            return Optional.of(
                    "Secret " + name() + " lacks keys of the backup, so objects with SSE-S3 cannot be decrypted."
                            + " Append the saved keys, which --manifests prints, and restart the API servers."
                            + " If two keys have the same name, restore into a cluster without this Secret instead");
        }

        private static List<String> keyLines(JsonNode secret) {
            byte[] keys = Base64.getMimeDecoder().decode(secret.at("/data/keys").asText());
            return UserText.decodeLeniently(keys)
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
        }

        @Override
        public String toString() {
            return kind() + " " + name() + detail;
        }
    }

    private final String cluster;
    private final JsonNode repositoryField;
    private final List<PlannedResource> volumes = new ArrayList<>();
    /** By the name of the saved cluster. Only its newest backup counts, so that deleted users stay deleted. */
    private final Map<String, List<ObjectNode>> savedByCluster = new LinkedHashMap<>();

    private final List<String> losses = new ArrayList<>();

    /** By the name of the new volume, its backup. */
    private final Map<String, StoredBackup> backups = new HashMap<>();

    /**
     * @param cluster name of the StorageCluster to restore into
     * @param repositoryField how resources of that cluster refer to the repository
     */
    RestorePlan(String cluster, JsonNode repositoryField) {
        this.cluster = cluster;
        this.repositoryField = repositoryField;
    }

    /** Returns a custom resource without a spec. */
    static ObjectNode resource(String kind, String name) {
        ObjectNode resource = JsonNodeFactory.instance
                .objectNode()
                .put("apiVersion", API_VERSION)
                .put("kind", kind);
        resource.putObject("metadata").put("name", name);
        return resource;
    }

    /**
     * Adds a volume, unless a prefix is given that none of its keys has. Add the oldest backup first. {@link RestoredSettings} must
     * fit the volume before it is created.
     *
     * @param name of the new volume
     */
    void add(Repository repository, StoredBackup backup, String name, String prefix) throws IOException {
        VolumeRestore restore = new VolumeRestore(repository, backup);
        VolumeRestore.Progress size = restore.measure(prefix);
        if (size.entries() == 0 && !prefix.isEmpty()) {
            return;
        }
        ObjectNode volume = resource("Volume", name);
        try {
            List<ObjectNode> saved = Documents.readManifests(restore.resources(), "the saved resources").stream()
                    .map(ObjectNode.class::cast)
                    .toList();
            volume = saved.get(0);
            savedByCluster.put(backup.hostname(), saved.subList(1, saved.size()));
        } catch (RepositoryException e) {
            losses.add("the resources that were saved with volume " + name
                    + " are damaged, so it gets default settings, and a policy that denies all access. As an administrator,"
                    + " replace that policy, or remove it with `aws s3api delete-bucket-policy --bucket " + name + "`."
                    + " An older backup (--at) may have the saved settings");
        }
        backup.tag(VolumeBackup.MISSING)
                .ifPresent(count -> losses.add("the backup of volume " + name + " lacks " + count
                        + " files that were unreadable; an older one (--at) may have them"));
        volume.withObject("/metadata").put("name", name);
        backups.put(name, backup);
        boolean hadChoice = backup.tag(VolumeBackup.NODES)
                .map(Ints::tryParse)
                .filter(nodes -> nodes >= RestoredSettings.USUAL_REPLICAS)
                .isPresent();
        if (volume.at("/spec/replicas").asInt() == 1 && !hadChoice) {
            volume.withObject("/spec").remove("replicas");
        }
        // The backup of a clone has all of its files.
        volume.withObject("/spec").remove("cloneFrom");
        if (backup.tag(VolumeBackup.ENCRYPTED).isPresent()
                && !volume.path("spec").has("encryption")) {
            // A clone had the key of its source.
            volume.withObject("/spec/encryption/keySecretRef").put("name", KeyCommands.secretOf(name));
        }
        ObjectNode source = inCluster(volume)
                .withObject("/spec")
                .putObject("restoreFrom")
                .put("volume", BackupCommands.volumeOf(backup))
                .put("at", backup.at().toString());
        source.set("repository", repositoryField);
        if (!prefix.isEmpty()) {
            source.put("prefix", prefix);
        }
        volumes.add(new PlannedResource(
                volume,
                " from the backup of " + backup.at() + ": " + Units.count(size.entries(), "entry", "entries") + ", "
                        + ByteSize.format(size.bytes())));
    }

    private ObjectNode inCluster(ObjectNode resource) {
        resource.put("apiVersion", API_VERSION).withObject("/spec/clusterRef").put("name", cluster);
        return resource;
    }

    /** Declares that the servers of the backups are gone, so that a later restore needs no choice between them and this cluster. */
    void takeOver(Repository repository) {
        BackupServers servers = new BackupServers(repository.backups(), Optional.empty());
        volumes.forEach(volume -> volume.resource()
                .withObject("/metadata/annotations")
                .put(BackupReconciler.SUCCEEDS, servers.madeBy(backups.get(volume.name()))));
    }

    List<PlannedResource> volumes() {
        return volumes;
    }

    /** Describes what is known to be missing in the backups. */
    List<String> losses() {
        return losses;
    }

    /** Returns the users, the schedules, and the Secret with the keys for SSE-S3. */
    List<PlannedResource> others(boolean resumeSchedules) {
        List<PlannedResource> others = new ArrayList<>();
        for (List<ObjectNode> saved : savedByCluster.values()) {
            for (ObjectNode resource : saved) {
                switch (resource.path("kind").asText()) {
                    case "StorageUser" ->
                        others.add(new PlannedResource(inCluster(resource), ", with new access keys"));
                    case "ScheduledBackup" -> others.add(schedule(resource, resumeSchedules));
                    case "Secret" -> {
                        resource.withObject("/metadata").put("name", cluster + "-s3-encryption");
                        others.add(new PlannedResource(resource, ", which API servers read at their next start"));
                    }
                    default ->
                        losses.add(
                                "a saved " + resource.path("kind").asText() + " is skipped; it needs a newer moorage");
                }
            }
        }
        return others;
    }

    /** Renames a user, also as the owner of buckets. Returns a warning for each bucket policy that names it. */
    static List<String> renameUser(List<PlannedResource> resources, String former, String next) {
        Map<String, PlannedResource> users = new LinkedHashMap<>();
        resources.stream()
                .filter(each -> each.kind().equals("StorageUser"))
                .forEach(user -> users.put(user.name(), user));
        if (!users.containsKey(former)
                || users.containsKey(next)
                || !next.matches("[a-z0-9]([-.a-z0-9]{0,61}[a-z0-9])?")) {
            throw Failure.usage("--rename-user is '" + former + "=" + next + "'; name one of the saved users ("
                    + String.join(", ", users.keySet()) + "), and a new name of a-z, 0-9, '-' and '.'");
        }
        ObjectNode user = users.get(former).resource();
        user.withObject("/metadata").put("name", next);
        List<String> warnings = new ArrayList<>();
        for (PlannedResource each : resources) {
            if (each.resource().at("/spec/s3/owner").asText().equals(former)) {
                each.resource().withObject("/spec/s3").put("owner", next);
            }
            if (each.resource().at("/spec/policy").asText().contains(former + "\"")) {
                warnings.add("the policy of volume " + each.name() + " seems to name the user " + former
                        + "; change that to " + next);
            }
        }
        return warnings;
    }

    /** Suspends by default: after a trial restore, the copy's backups would become the latest ones of the original volumes. */
    private PlannedResource schedule(ObjectNode resource, boolean resume) {
        ObjectNode spec = resource.put("apiVersion", API_VERSION).withObject("/spec");
        String url = url(spec.path("repository"));
        String detail = "";
        if (url.equals(url(repositoryField))) {
            spec.set("repository", repositoryField);
        } else {
            detail = ", which needs its Secrets for " + url;
        }
        if (!resume) {
            spec.put("suspend", true);
        }
        return new PlannedResource(
                resource,
                detail
                        + (spec.path("suspend").asBoolean()
                                ? "; it makes no backups until you set spec.suspend to false"
                                : ""));
    }

    private static String url(JsonNode repository) {
        return repository.path("url").asText().replaceAll("/+$", "");
    }
}
