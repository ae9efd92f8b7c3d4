package io.moorage.localkubernetes.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResourceStoreTest {
    private static final ResourceStore.Key KEY = new ResourceStore.Key("volumes.moorage.io", "default", "photos");

    @TempDir
    Path directory;

    private Path file() {
        return directory.resolve("objects.log");
    }

    private ResourceStore open() throws IOException {
        return ResourceStore.open(file(), directory.resolve("objects.copy"));
    }

    private static ObjectNode object(int number) {
        return JsonNodeFactory.instance.objectNode().put("number", number);
    }

    private void fill(int changes) throws IOException {
        try (ResourceStore store = open()) {
            for (int i = 0; i < changes; i++) {
                store.put(KEY, object(i));
                store.force();
            }
        }
    }

    @Test
    void lineCutShortByACrashIsDropped() throws IOException {
        fill(3);
        byte[] all = Files.readAllBytes(file());
        int whole = Files.readString(file()).substring(0, all.length - 1).lastIndexOf('\n') + 1;
        for (int length = whole; length < all.length - 1; length++) {
            Files.write(file(), Arrays.copyOf(all, length));
            Files.write(directory.resolve("objects.copy"), Arrays.copyOf(all, length));
            try (ResourceStore store = open()) {
                assertThat(store.get(KEY).orElseThrow().path("number").asInt()).isEqualTo(1);
                store.put(KEY, object(7));
            }
            try (ResourceStore store = open()) {
                assertThat(store.get(KEY).orElseThrow().path("number").asInt()).isEqualTo(7);
            }
        }
    }

    @Test
    void changeThatAFullDiskCutShortLeavesNoTrace() throws Exception {
        Path disk = Files.createDirectories(file().getParent());
        int mounted = new ProcessBuilder("sh", "-c", "mount -t tmpfs -o size=64k moorage-test \"$0\"", disk.toString())
                .start()
                .waitFor();
        assumeThat(mounted)
                .as("a file system can be mounted (on Linux, as root)")
                .isZero();
        try {
            try (ResourceStore store = open()) {
                assertThatThrownBy(() -> store.put(KEY, object(1).put("text", "x".repeat(100_000))))
                        .isInstanceOf(UncheckedIOException.class);
                store.put(KEY, object(2));
                store.put(KEY, object(3));
            }
            Files.write(file(), new byte[] {'0', (byte) 0xc3}, StandardOpenOption.APPEND);
            try (ResourceStore store = open()) {
                assertThat(store.get(KEY).orElseThrow().path("number").asInt()).isEqualTo(3);
            }
        } finally {
            new ProcessBuilder("umount", "--lazy", disk.toString()).start().waitFor();
        }
    }

    @Test
    void damagedLineInTheMiddleIsAnError() throws IOException {
        fill(3);
        byte[] all = Files.readAllBytes(file());
        int second = Files.readString(file()).indexOf('\n') + 1;
        all[second + 30] ^= 1;
        Files.write(file(), all);
        assertThatThrownBy(() -> open()).isInstanceOf(IOException.class).hasMessageContaining("line 2");
        assertThat(Files.readAllBytes(file())).as("the file is unchanged").isEqualTo(all);
    }

    @Test
    void versionsGrowAcrossRemovalAndRestart() throws IOException {
        long version;
        try (ResourceStore store = open()) {
            store.put(KEY, object(1));
            store.remove(KEY);
            version = store.version();
        }
        try (ResourceStore store = open()) {
            assertThat(store.get(KEY)).isEmpty();
            assertThat(store.version()).isEqualTo(version);
        }
    }

    @Test
    void changesOfLargeResourcesAreForgottenSooner() throws IOException {
        String text = "x".repeat((int) ResourceStore.MAX_RECENT_BYTES / 16);
        try (ResourceStore store = open()) {
            long old = store.version();
            for (int i = 0; i < 10; i++) {
                store.put(KEY, object(i).put("text", text));
                store.remove(KEY);
            }
            assertThat(store.listen(old, change -> {})).isFalse();
            List<ResourceStore.Change> seen = new ArrayList<>();
            assertThat(store.listen(store.version() - 15, seen::add)).isTrue();
            assertThat(seen).hasSize(15);
        }
    }

    @Test
    void listenerThatIsTooFarBehindIsRefused() throws IOException {
        try (ResourceStore store = open()) {
            long old = store.version();
            for (int i = 0; i < ResourceStore.MAX_RECENT_CHANGES; i++) {
                store.put(KEY, object(i));
            }
            List<ResourceStore.Change> seen = new ArrayList<>();
            assertThat(store.listen(old, seen::add)).isTrue();
            assertThat(seen).hasSize(ResourceStore.MAX_RECENT_CHANGES);
            store.put(KEY, object(-1));
            assertThat(seen).hasSize(ResourceStore.MAX_RECENT_CHANGES + 1);
            assertThat(store.listen(old, change -> {})).isFalse();
        }
    }
}
