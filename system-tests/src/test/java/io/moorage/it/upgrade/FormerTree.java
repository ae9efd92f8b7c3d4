package io.moorage.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.audit.VolumeCheck;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.RetentionRule;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A mountable volume in a store of an earlier format, in which one file was renamed and another replaced after a snapshot. */
final class FormerTree {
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

    static String resource(int format) {
        return "format-" + format + "-tree.zip";
    }

    /** Writes the resource into the directory {@code args[0]}, with the build that is on the class path. */
    public static void main(String[] args) throws Exception {
        Path directory = Files.createTempDirectory("former-tree");
        try (FormerRelease cluster = new FormerRelease(directory, 1, Map.of())) {
            TestControlPlane.createVolume(
                    cluster.client(), cluster.createGroup(), "tree", Consistency.CONSISTENCY_STRONG);
            new FormerTree(cluster).write();
        }
        FormerRelease.pack(directory, Path.of(args[0], resource(StoreFormat.NEWEST)));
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
        checkReferences(files);
    }

    /** Links a file of the former build, and checks that a restore and a clone keep the link. */
    void linkRestoreAndClone() throws IOException {
        TestTree tree = new TestTree(client, files);
        tree.link("d/renamed", "second");
        Map<String, String> linked = TestTree.describe(files);
        long state = files.history().createSnapshot("linked", CALL).pin().getVersion();
        tree.write(idOf("second"), 0, new byte[] {9});
        assertThat(TestFiles.get(files, "d/renamed", CALL)).startsWith(9);
        files.history().restore(new VolumeHistory.RestoreOptions(state, "", "undo"), CALL);
        assertThat(TestTree.describe(files)).isEqualTo(linked);
        assertThat(idOf("second")).isEqualTo(idOf("d/renamed"));

        Command.Builder start = Command.newBuilder().setVolumeId(files.volume().id());
        start.getStartCloneBuilder().getSpecBuilder().setName("clone").setMountable(true);
        client.submit(files.volume().group(), start.build(), CALL);
        VolumeStore clone = client.store(TestControlPlane.reference(
                TestControlPlane.findVolume(client, "clone").orElseThrow()));
        TestTree cloned = new TestTree(client, clone);
        assertThat(TestTree.describe(clone)).isEqualTo(linked);
        cloned.write(cloned.idOf("second"), 0, new byte[] {8});
        assertThat(TestFiles.get(clone, "d/renamed", CALL)).startsWith(8);
        assertThat(TestTree.describe(files)).isEqualTo(linked);
        List.of(files, clone).forEach(this::checkReferences);
    }

    void retainByDefault() {
        TestControlPlane.changeSettings(
                client,
                "tree",
                spec -> spec.setVersioning(VersioningState.VERSIONING_STATE_ENABLED)
                        .setDefaultRetention(RetentionRule.newBuilder()
                                .setMode(RetentionMode.RETENTION_MODE_COMPLIANCE)
                                .setDays(1)));
    }

    boolean locksNewVersions() throws IOException {
        TestFiles.put(files, "d/replaced", new byte[1], CALL);
        checkReferences(files);
        return files.stat("d/replaced", CALL).orElseThrow().hasLock();
    }

    private void checkReferences(VolumeStore store) {
        assertThat(VolumeCheck.run(client, store.volume(), false).references().getFaultsList())
                .isEmpty();
    }
}
