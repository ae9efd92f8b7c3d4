package io.moorage.node.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.node.raft.recovery.SupersededGroups;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StorageDirectoryTest {
    @TempDir
    Path directory;

    @Test
    void incarnationIsKeptUntilTheDiskIsLost() throws Exception {
        String first;
        try (StorageDirectory opened = StorageDirectory.open(directory.resolve("a"), "n")) {
            first = opened.identity().id();
        }
        try (StorageDirectory again = StorageDirectory.open(directory.resolve("a"), "n")) {
            assertThat(again.identity().id()).isEqualTo(first);
        }
        try (StorageDirectory other = StorageDirectory.open(directory.resolve("b"), "n")) {
            assertThat(other.identity().id()).startsWith("n.").isNotEqualTo(first);
        }
    }

    @Test
    void whatFileSystemsShowOnANewDiskDoesNotCount() throws Exception {
        for (String name :
                List.of("lost+found", ".snapshot", ".zfs", ".snap", ".fseventsd", ".Trash-1000", "$RECYCLE.BIN")) {
            Files.createDirectories(directory.resolve(name).resolve("hourly.0"));
        }
        for (String name : List.of(".DS_Store", "._lock", "aquota.user", ".nfs000000000189806400000085")) {
            Files.createFile(directory.resolve(name));
        }
        Path hidden = Files.createDirectory(directory.resolve(".git"));
        assertThatThrownBy(() -> StorageDirectory.open(directory, "n"))
                .hasMessageContaining("contains .git but no node.json");
        Files.delete(hidden);
        try (StorageDirectory opened = StorageDirectory.open(directory, "n")) {
            Files.createDirectory(opened.successions().resolve(".snapshot"));
            Files.createFile(opened.successions().resolve(".DS_Store"));
            assertThat(new SupersededGroups(opened).contains(UUID.randomUUID())).isFalse();
        }
        assertThat(directory.resolve(".snapshot/hourly.0")).exists();
    }

    @Test
    void secondOwnerIsRefused() throws Exception {
        try (StorageDirectory owner = StorageDirectory.open(directory, "n")) {
            assertThatThrownBy(() -> StorageDirectory.open(directory, "n"))
                    .isInstanceOf(StorageDirectory.UnusableException.class)
                    .hasMessageContaining("in use by another storage node");
            assertThat(owner.root()).isEqualTo(directory);
        }
    }

    @Test
    void identitySurvivesDamageToEitherOfItsFiles() throws Exception {
        StorageDirectory first = StorageDirectory.open(directory, "n");
        first.close();
        for (String name : List.of("node.json", "node.json.copy", "node.json")) {
            Path file = directory.resolve(name);
            String text = Files.readString(file, StandardCharsets.ISO_8859_1);
            Files.writeString(file, text.replace(first.identity().incarnation(), "0"), StandardCharsets.ISO_8859_1);
            try (StorageDirectory again = StorageDirectory.open(directory, "n")) {
                assertThat(again.identity()).isEqualTo(first.identity());
            }
        }
    }

    @Test
    void foreignDirectoriesAndVersionsAreRefused() throws Exception {
        StorageDirectory.open(directory.resolve("a"), "n").close();
        assertThatThrownBy(() -> StorageDirectory.open(directory.resolve("a"), "m"))
                .hasMessageContaining("belongs to node 'n'");
        Files.delete(directory.resolve("a/node.json.copy"));
        Path file = directory.resolve("a/node.json");
        Files.writeString(
                file, Files.readString(file).replaceFirst("\"formatVersion\" : \\d+", "\"formatVersion\" : 9"));
        assertThatThrownBy(() -> StorageDirectory.open(directory.resolve("a"), "n"))
                .hasMessageContaining("format version 9");
        Files.createDirectories(directory.resolve("c"));
        Files.writeString(directory.resolve("c/photo.jpg"), "x");
        assertThatThrownBy(() -> StorageDirectory.open(directory.resolve("c"), "n"))
                .hasMessageContaining("no node.json");
    }
}
