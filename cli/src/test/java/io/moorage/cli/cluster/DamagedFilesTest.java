package io.moorage.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.cli.kubelet.Kubelet;
import io.moorage.cli.process.PortPlan;
import io.moorage.localkubernetes.LocalKubernetes;
import io.moorage.localkubernetes.controllers.PodRunner;
import io.moorage.localkubernetes.server.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The small files of a local cluster's directory. */
class DamagedFilesTest {
    @TempDir
    Path directory;

    /** Returns the content with a flipped byte, with zeros and cut short, at each place. */
    private static List<byte[]> damagesOf(Path file) throws IOException {
        byte[] whole = Files.readAllBytes(file);
        List<byte[]> all = new ArrayList<>();
        for (int at = 0; at < whole.length; at++) {
            byte[] flipped = whole.clone();
            flipped[at] ^= (byte) 0xff;
            byte[] zeroed = whole.clone();
            Arrays.fill(zeroed, 0, at + 1, (byte) 0);
            all.addAll(List.of(flipped, zeroed, Arrays.copyOf(whole, at)));
        }
        return all;
    }

    @ParameterizedTest
    @ValueSource(strings = {ClusterFile.NAME, ClusterFile.COPY})
    void settingsSurviveDamageToEitherFile(String name) throws IOException {
        ClusterFile settings = ClusterFile.create("1.2.3", 5, 8001, 9000, 256);
        settings.write(directory);
        for (byte[] damaged : damagesOf(directory.resolve(name))) {
            Files.write(directory.resolve(name), damaged);
            assertThat(ClusterFile.read(directory)).contains(settings);
        }
        Files.delete(directory.resolve(name));
        ClusterDirectory.checkUsable(directory);
        ClusterFile.read(directory).orElseThrow().write(directory);
        assertThat(directory.resolve(ClusterFile.NAME)).hasSameBinaryContentAs(directory.resolve(ClusterFile.COPY));
    }

    @Test
    void thePasswordOfBackupsIsNeverDrawnTwiceOrOverwritten() throws IOException {
        Path file = directory.resolve(ClusterDirectory.BACKUP_KEY);
        BackupPassword password = new BackupPassword(directory);
        assertThat(password.create()).isTrue();
        String first = Files.readString(file);
        for (byte[] damaged : damagesOf(file)) {
            Files.write(file, damaged);
            password.keepFirstCopy();
            assertThat(password.describeOthers().orElseThrow()).contains("move it away");
        }
        Files.delete(file);
        assertThat(password.create()).isFalse();
        assertThat(file).hasContent(first);
        assertThat(password.describeOthers()).isEmpty();

        Files.writeString(file, "chosen by the user");
        assertThat(password.keepCopy()).isTrue();
        assertThat(Path.of(password.describeOthers().orElseThrow().replaceFirst(".*--key-file with ", "")))
                .hasContent(first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"config/api/s3-key", "config/local-api-0/tls/s3-key"})
    void theDefaultKeySurvivesTheLossOfAllResources(String name) throws IOException {
        String line = "moorage-default " + "A".repeat(43) + "=\n";
        PrivateFiles.replace(directory.resolve(name), line);
        PodRunner.Factory kubelet = Kubelet.factory(directory, directory, new PortPlan(8001, 9000), () -> null);
        try (LocalKubernetes kubernetes =
                LocalKubernetes.open(directory, MountedKeys.recoveredBefore(kubelet, directory))) {
            assertThat(kubernetes
                            .resources()
                            .find("secrets", "default", "local-s3-default-key")
                            .orElseThrow()
                            .at("/data/keys")
                            .binaryValue())
                    .asString()
                    .isEqualTo(line);
        }
    }
}
