package io.moorage.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.mount.linux.KernelMounts.Mounted;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageDirectoryTest {
    @ParameterizedTest
    @CsvSource({"/, true", "/bitnami, true", "/database, true", "/data, false", "/data/below, false"})
    void aVolumeMayBeOnTheDeviceOfTheRoot(Path directory, boolean isNoVolume) {
        List<Mounted> mounts =
                List.of(new Mounted("/", "8:1", "ext4", "/dev/sda1"), new Mounted("/data", "8:1", "ext4", "/dev/sda1"));
        assertThat(ImageDirectory.isNoVolume(directory, mounts)).isEqualTo(isNoVolume);
    }
}
