package io.moorage.mount.csi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.mount.csi.v1.VolumeCapability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
@EnabledOnOs(OS.LINUX)
class FsGroupsTest {
    private final FsGroups groups = new FsGroups();

    @Test
    void changesAllFilesOnceAndFollowsNoLink(@TempDir Path directory) throws IOException {
        Path outside = withMode(Files.createDirectory(directory.resolve("outside")), 0700);
        Path secret = withMode(Files.createFile(outside.resolve("secret")), 0600);
        Path claim = withMode(Files.createDirectory(directory.resolve("claim")), 0777);
        Path data = withMode(Files.createDirectory(claim.resolve("100% data")), 0700);
        Path program = withMode(Files.createFile(data.resolve("a\nb")), 04500);
        Files.createSymbolicLink(claim.resolve("to-directory"), outside);
        Files.createSymbolicLink(claim.resolve("to-file"), secret);
        Files.createSymbolicLink(claim.resolve("to-nothing"), directory.resolve("nothing"));
        int own = (Integer) Files.getAttribute(claim, "unix:gid");
        // Only root may choose any group.
        int group = Files.getAttribute(claim, "unix:uid").equals(0) ? 2000 : own;

        apply(claim, group);

        assertThat(show(claim)).isEqualTo("2777 " + group);
        assertThat(show(data)).isEqualTo("2770 " + group);
        assertThat(show(program)).isEqualTo("4760 " + group);
        assertThat(show(outside)).isEqualTo("700 " + own);
        assertThat(show(secret)).isEqualTo("600 " + own);

        withMode(data, 0700);
        apply(claim, group);
        assertThat(show(data)).isEqualTo("700 " + group);
    }

    @Test
    void readsOnlyNumbers() {
        assertThat(FsGroups.of(capability(""))).isEmpty();
        assertThat(FsGroups.of(capability("0"))).hasValue(0);
        for (String bad : new String[] {"-1", "staff", "4294967296"}) {
            assertThatThrownBy(() -> FsGroups.of(capability(bad))).hasMessageContaining("fsGroup is '" + bad + "'");
        }
    }

    private static VolumeCapability capability(String group) {
        return VolumeCapability.newBuilder()
                .setMount(VolumeCapability.MountVolume.newBuilder().setVolumeMountGroup(group))
                .build();
    }

    private void apply(Path claim, int group) throws IOException {
        groups.start(claim, group);
        groups.await(claim, Duration.ofMinutes(1));
    }

    private static Path withMode(Path path, int mode) throws IOException {
        return Files.setAttribute(path, "unix:mode", mode);
    }

    private static String show(Path path) throws IOException {
        return Integer.toOctalString((Integer) Files.getAttribute(path, "unix:mode") & 07777) + " "
                + Files.getAttribute(path, "unix:gid");
    }
}
