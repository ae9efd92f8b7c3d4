package io.moorage.mount.csi;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class MountUsersTest {
    private static final int RUNNING = 0x400100;
    private static final int EXITING = 0x40050c;

    @Test
    void onlyRunningProcessesOfContainersUseMounts(@TempDir Path proc) throws IOException {
        thread(
                proc.resolve("1/task/1"),
                RUNNING,
                0,
                "0:51",
                "/var/lib/kubelet/pods/u/volumes/kubernetes.io~csi/pvc-1/mount");
        thread(proc.resolve("2/task/2"), RUNNING, 0, "0:51", "/host/var/lib/kubelet/plugins/csi.moorage.io/mounts/m");
        thread(proc.resolve("3/task/3"), EXITING, 0, "0:51", "/data");
        thread(proc.resolve("4/task/4"), RUNNING, 256, "0:51", "/data");
        thread(proc.resolve("5/task/5"), RUNNING, 0, "0:52", "/data");
        thread(proc.resolve("6/task/6"), EXITING, 0, "0:53", "/data");
        thread(proc.resolve("6/task/7"), RUNNING, 0, "0:53", "/data");
        Files.createDirectory(proc.resolve("8"));

        assertThat(MountUsers.devicesInUse(proc)).containsExactlyInAnyOrder("0:52", "0:53");
    }

    private static void thread(Path directory, int flags, int signals, String device, String path) throws IOException {
        Files.createDirectories(directory);
        Files.writeString(
                directory.resolve("stat"),
                "9 (a) b) S 1 9 9 0 -1 " + flags + " 0".repeat(21) + " " + signals + " 0 0\n");
        Files.writeString(directory.resolve("mountinfo"), "7 6 " + device + " / " + path + " rw - fuse.moorage v rw\n");
    }
}
