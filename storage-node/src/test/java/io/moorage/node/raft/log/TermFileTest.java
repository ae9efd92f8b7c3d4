package io.moorage.node.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.moorage.node.extent.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class TermFileTest {
    @Test
    @EnabledOnOs(OS.LINUX)
    void aFullDiskLeavesTheFormerVote(@TempDir Path log) throws IOException {
        RaftStorageMetadata vote = RaftStorageMetadata.valueOf(7, RaftPeerId.valueOf("node-1.0a"));
        List<IOException> failures = new ArrayList<>();
        try (RaftStorage storage = open(log)) {
            TermFile.install(storage, failures::add);
            storage.getMetadataFile().persist(vote);
            Files.createSymbolicLink(log.resolve("current/raft-meta.new"), Path.of("/dev/full"));

            assertThatIOException()
                    .isThrownBy(() -> storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(8, null)));
        } finally {
            Files.deleteIfExists(log.resolve("current/raft-meta.new"));
        }
        assertThat(failures).singleElement().matches(Disk::isFull);
        try (RaftStorage storage = open(log)) {
            assertThat(storage.getMetadataFile().getMetadata()).isEqualTo(vote);
        }
    }

    private static RaftStorage open(Path log) throws IOException {
        RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(log.toFile())
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setStorageFreeSpaceMin(SizeInBytes.ZERO)
                .build();
        storage.initialize();
        return storage;
    }
}
