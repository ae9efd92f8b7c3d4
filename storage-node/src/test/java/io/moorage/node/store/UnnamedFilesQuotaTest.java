package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.store.extents.ExtentPages;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Open files without a name take room in the quota of entries, from store format 16 on. */
@NullMarked
class UnnamedFilesQuotaTest {
    private static final int QUOTA = 6;
    private static final int MODE = FileModes.REGULAR | 0600;

    @ParameterizedTest
    @ValueSource(ints = {StoreFormat.UNNAMED_QUOTA - 1, StoreFormat.UNNAMED_QUOTA})
    void newFileIsRefusedExactlyIfTheVolumeIsFull(int format) {
        boolean counts = format >= StoreFormat.UNNAMED_QUOTA;
        TreeStore group = new TreeStore(ExtentPages.FAN_OUT, format);
        long volume = group.create(
                VolumeSpec.newBuilder().setName("v").setMountable(true).setQuotaEntries(QUOTA + 1));
        group.apply(volume, ExclusiveSession.parse("make_directory { key: 'd/' }"));
        long directory = group.store
                .view()
                .stat(volume, "d/", 0, false)
                .orElseThrow()
                .getPosix()
                .getFileId();
        MountRequest.Builder open = MountRequest.newBuilder();
        open.getOpenSessionBuilder().setTtlMs(60_000);
        ExclusiveSession mount = new ExclusiveSession("", group.call(volume, open));
        List<Long> unnamed = new ArrayList<>();
        List<Long> named = new ArrayList<>();
        Random random = new Random(1);
        for (int step = 0; step < 300; step++) {
            boolean fits = named.size() + (counts ? unnamed.size() : 0) < QUOTA;
            assertThat(group.apply(volume, SingleVolume.put("probe", "")).hasFailure())
                    .isEqualTo(!fits);
            group.apply(volume, ExclusiveSession.parse("delete { key: 'probe' }"));
            assertThat(group.apply(
                                    volume,
                                    mount.command(
                                            "create { directory_id: %d name: 'probe' mode: %d }", directory, MODE))
                            .getMount()
                            .hasFile())
                    .isEqualTo(fits);
            group.apply(volume, ExclusiveSession.parse("delete { key: 'd/probe' }"));

            int choice = random.nextInt(5);
            if (choice < 2) {
                MountResponse made = group.apply(
                                volume, mount.command("create_unnamed { directory_id: %d mode: %d }", directory, MODE))
                        .getMount();
                assertThat(made.hasFile()).isEqualTo(fits || !counts);
                if (made.hasFile()) {
                    unnamed.add(made.getFile().getPosix().getFileId());
                }
            } else if (choice == 2 && !unnamed.isEmpty() && named.size() < QUOTA) {
                long id = unnamed.remove(0);
                assertThat(group.apply(
                                        volume,
                                        mount.command(
                                                "link { directory_id: %d file_id: %d name: '%<d' }", directory, id))
                                .getMount()
                                .hasFile())
                        .isTrue();
                named.add(id);
            } else if (choice == 3 && !named.isEmpty()) {
                long id = named.remove(0);
                group.apply(
                        volume,
                        mount.command("remove { directory_id: %d keep_file_id: %d name: '%<d' }", directory, id));
                unnamed.add(id);
            } else if (!unnamed.isEmpty()) {
                group.apply(volume, mount.command("release { file_id: %d }", unnamed.remove(0)));
            }
        }
        group.apply(volume, mount.command("close_session {}"));
        assertThat(ExclusiveSession.open(group, volume, "d/")
                        .opened()
                        .getProgress()
                        .getFreeEntries())
                .isEqualTo(QUOTA - named.size());
    }
}
