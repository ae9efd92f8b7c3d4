package io.moorage.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.audit.VolumeCheck;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageClient;
import io.moorage.client.VolumeStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A mountable volume in a store of format 11, in which one file was renamed and another replaced after a snapshot. */
final class FormerTree {
    static final String RESOURCE = "format-11-tree.zip";

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(PATIENCE);
    private static final int SIZE = 70_000;

    private final MoorageClient client;
    private final VolumeStore files;

    FormerTree(FormerRelease cluster) {
        client = cluster.client();
        files = client.store(TestControlPlane.reference(await().atMost(PATIENCE)
                .until(() -> TestControlPlane.findVolume(client, "tree"), Optional::isPresent)
                .orElseThrow()));
    }

    /** Writes the resource into the directory {@code args[0]}, with the build that is on the class path. */
    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("former-tree");
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            TestControlPlane.createVolume(
                    cluster.client(), cluster.createGroup(), "tree", Consistency.CONSISTENCY_STRONG);
            new FormerTree(cluster).write();
        }
        FormerRelease.pack(directory, Path.of(args[0], RESOURCE));
        System.exit(0);
    }

    private void write() throws IOException {
        TestControlPlane.changeSettings(client, "tree", spec -> spec.setMountable(true));
        await().atMost(PATIENCE).until(() -> files.mounts().root(CALL).isPresent());
        for (String key : List.of("d/renamed", "d/replaced")) {
            TestFiles.put(files, key, FormerRelease.content(key, SIZE), CALL);
        }
        Command.Builder pin = Command.newBuilder();
        pin.getCreatePinBuilder().setName("s").setKind(PinKind.PIN_KIND_SNAPSHOT);
        submit(pin);
        submit(Command.newBuilder()
                .setRename(Rename.newBuilder().setFrom("d/renamed").setTo("moved")));
        TestFiles.put(files, "d/replaced", FormerRelease.content("later", 11), CALL);
    }

    private void submit(Command.Builder command) {
        client.submit(
                files.volume().group(), command.setVolumeId(files.volume().id()).build(), CALL);
    }

    private long idOf(String key) {
        return files.stat(key, CALL).orElseThrow().getPosix().getFileId();
    }

    /** Reads all files, restores the snapshot, and checks which files have kept their ids. */
    void checkAndRestore() throws IOException {
        assertThat(TestFiles.get(files, "moved", CALL)).isEqualTo(FormerRelease.content("d/renamed", SIZE));
        assertThat(TestFiles.get(files, "d/replaced", CALL)).isEqualTo(FormerRelease.content("later", 11));
        long renamed = idOf("moved");
        long replaced = idOf("d/replaced");
        long state = files.history().requireSnapshot("s", CALL).pin().getVersion();
        submit(Command.newBuilder().setRestoreState(RestoreState.newBuilder().setVersion(state)));
        for (String key : List.of("d/renamed", "d/replaced")) {
            assertThat(TestFiles.get(files, key, CALL)).isEqualTo(FormerRelease.content(key, SIZE));
        }
        assertThat(idOf("d/renamed")).isEqualTo(renamed);
        assertThat(idOf("d/replaced")).isGreaterThan(replaced);
        assertThat(VolumeCheck.run(client, files.volume(), false).references().getFaultsList())
                .isEmpty();
    }
}
