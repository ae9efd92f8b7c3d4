package io.moorage.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.commands.RestorePlan.PlannedResource;
import io.moorage.cli.terminal.Console;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.testkit.InProcessCluster;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestorePlanTest {
    private static final String SAVED = """
            {kind: Volume, metadata: {name: photos}, spec: {clusterRef: {name: old}, replicas: 1, policy: "{}", cloneFrom: {volume: a}}}
            ---
            {kind: StorageUser, metadata: {name: ada}, spec: {clusterRef: {name: old}}}
            ---
            {kind: ScheduledBackup, metadata: {name: nightly}, spec: {repository: {url: "s3://backups/"}}}
            ---
            {kind: Secret, metadata: {name: old-s3-encryption}}
            """;

    @Test
    void anExistingSecretMustHaveAllSavedKeys() {
        PlannedResource saved = new PlannedResource(secret("first AAAA\n"), "");
        assertThat(saved.conflictWith(secret("second BBBB\nfirst AAAA"))).isEmpty();
        assertThat(saved.conflictWith(secret("first BBBB\n")).orElseThrow())
                .contains("new-s3-encryption")
                .doesNotContain("AAAA", "BBBB");
    }

    private static ObjectNode secret(String keys) {
        ObjectNode secret = RestorePlan.resource("Secret", "new-s3-encryption");
        secret.putObject("data").put("keys", keys.getBytes(StandardCharsets.UTF_8));
        return secret;
    }

    @Test
    void savedResourcesAreAdaptedToTheNewCluster(@TempDir Path directory) throws Exception {
        JsonNode field = JsonNodeFactory.instance.objectNode().put("url", "s3://backups");
        RestorePlan plan = new RestorePlan("new", field);
        TargetLocation location = new TargetLocation(
                directory.resolve("backups").toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
        try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1, Map.of());
                Repository repository = Repository.open(location, "key", Repository.Access.APPEND)) {
            StoredBackup backup = new VolumeBackup(cluster.volume("photos"), repository, 0, 1e9)
                    .run(Instant.EPOCH, "old", SAVED, List.of());
            plan.add(repository, backup, "skipped", "no/such/prefix");
            plan.add(repository, backup, "copy", "");
            for (int nodes : List.of(1, 3)) {
                RestorePlan sized = new RestorePlan("new", field);
                StoredBackup tagged = new VolumeBackup(cluster.volume("of-" + nodes), repository, 0, 1e9)
                        .run(Instant.EPOCH, "old", SAVED, List.of("nodes=" + nodes, "server=lost"));
                sized.add(repository, tagged, "copy", "");
                sized.takeOver(repository);
                JsonNode planned = sized.volumes().get(0).resource();
                assertThat(planned.path("spec").has("replicas"))
                        .as("a single copy was a choice")
                        .isEqualTo(nodes == 3);
                assertThat(planned.at("/metadata/annotations/moorage.io~1succeeds")
                                .asText())
                        .isEqualTo("lost");
            }
        }
        assertThat(plan.volumes()).extracting(PlannedResource::name).containsExactly("copy");
        JsonNode volume = plan.volumes().get(0).resource().path("spec");
        assertThat(volume.path("policy").asText()).isEqualTo("{}");
        assertThat(volume.at("/restoreFrom/volume").asText()).isEqualTo("photos");
        assertThat(volume.has("cloneFrom")).isFalse();
        List<PlannedResource> others = plan.others(false);
        assertThat(others).extracting(PlannedResource::name).containsExactly("ada", "nightly", "new-s3-encryption");
        assertThat(others.get(0).resource().at("/spec/clusterRef/name").asText())
                .isEqualTo("new");
        assertThat(others.get(1).resource().at("/spec/repository")).isEqualTo(field);
        assertThat(others.get(1).resource().at("/spec/suspend").asBoolean()).isTrue();
        assertThat(plan.losses()).isEmpty();
    }

    @Test
    void restoreNamesWhatItLeavesOut(@TempDir Path directory) throws Exception {
        Path backups = directory.resolve("backups");
        TargetLocation location =
                new TargetLocation(backups.toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
        JsonNode spec =
                RestoredSettingsTest.parse(RestoredSettingsTest.SELF_CONTAINED + RestoredSettingsTest.NEEDING_A_STEP);
        List<StoredBackup> stored = new ArrayList<>();
        try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1, Map.of());
                Repository repository = Repository.open(location, "key", Repository.Access.APPEND)) {
            VolumeStore photos = cluster.volume("photos");
            for (VolumeStore volume : List.of(photos, photos, cluster.volume("mail"))) {
                stored.add(new VolumeBackup(volume, repository, 0, 1e9)
                        .run(
                                Instant.parse("202" + stored.size() + "-01-01T00:00:00Z"),
                                "old",
                                "kind: Volume\nspec: " + spec,
                                List.of()));
            }
        }
        Files.writeString(directory.resolve("backup.key"), "key");
        assertThat(restore(directory, 1, "--at=2021-06-01T00:00:00Z"))
                .contains("the oldest backup of volume 'mail' is of 2022", "printing Volume photos");

        assertThat(restore(directory, 3, "--server=typo")).contains("no backup is of that server");

        for (StoredBackup backup : stored.subList(1, 3)) {
            Files.writeString(backups.resolve("snapshots").resolve(backup.id()), "damaged");
        }
        assertThat(restore(directory, 1))
                .contains(
                        "'mail' of 2022-01-01T00:00:00Z is unreadable, and there is no older one",
                        "'photos' of 2021-01-01T00:00:00Z is unreadable, and the older one is of 2020");
        assertThat(restore(directory, 1, "--volume=photos", "--at=2021-06-01T00:00:00Z"))
                .contains("set --at to 2020-01-01T00:00:00Z");

        String accepted = restore(directory, 0, "--volume=photos", "--at=2020-01-01T00:00:00Z");
        JsonNode restored = RestoredSettingsTest.parse(accepted.substring(accepted.lastIndexOf("---")))
                .path("spec");
        assertThat(spec.properties())
                .filteredOn(field -> !field.getValue().equals(restored.get(field.getKey())))
                .map(Map.Entry::getKey)
                .containsExactly("replicateTo", "role")
                .allMatch(field -> accepted.contains("spec." + field));
    }

    @Test
    void restoreNamesTheVolumesOfOtherServers(@TempDir Path directory) throws Exception {
        TargetLocation location = new TargetLocation(
                directory.resolve("backups").toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
        try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1, Map.of());
                Repository repository = Repository.open(location, "key", Repository.Access.APPEND)) {
            new VolumeBackup(cluster.volume("docs"), repository, 0, 1e9)
                    .run(Instant.EPOCH, "local", SAVED, List.of("server=a"));
            new VolumeBackup(cluster.volume("photos"), repository, 0, 1e9)
                    .run(Instant.EPOCH, "local", SAVED, List.of("server=b"));
        }
        Files.writeString(directory.resolve("backup.key"), "key");
        assertThat(restore(directory, 0, "--server=b"))
                .contains("volume 'docs' is not restored", " restore --from ", " --volume docs --server a`");
        assertThat(restore(directory, 0, "--server=b", "--volume=photos")).doesNotContain("'docs'");
        assertThat(restore(directory, 0, "--server=a", "--volume=docs")).doesNotContain("'photos'");
        assertThat(restore(directory, 3, "--server=b", "--prefix=docs")).contains("no saved key is 'docs'");
    }

    private static String restore(Path directory, int exitCode, String... options) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, StandardCharsets.UTF_8);
        int actual = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), out, out, false),
                Map.of("MOORAGE_DATA", directory.toString()),
                Stream.concat(
                                Stream.of("restore", "--manifests=new", "--from=" + directory.resolve("backups")),
                                Stream.of(options))
                        .toArray(String[]::new));
        assertThat(actual).as("%s", text).isEqualTo(exitCode);
        return text.toString(StandardCharsets.UTF_8);
    }
}
