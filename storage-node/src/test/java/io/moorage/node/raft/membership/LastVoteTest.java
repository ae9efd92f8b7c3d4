package io.moorage.node.raft.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LastVoteTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"5, 5, other", "6, 6, self", "0, 5, other"})
    void theTermNeverGoesBackAndGetsNoSecondVote(long inMemory, long term, String vote) throws IOException {
        LastVote last;
        try (RaftStorage storage = open(RaftStorage.StartupOption.FORMAT)) {
            storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(5, RaftPeerId.valueOf("other")));
            last = new LastVote(storage, () -> inMemory, "self");
        }
        Files.write(directory.resolve("current/raft-meta"), new byte[0]);

        last.restore();

        try (RaftStorage storage = open(RaftStorage.StartupOption.RECOVER)) {
            assertThat(storage.getMetadataFile().getMetadata())
                    .isEqualTo(RaftStorageMetadata.valueOf(term, RaftPeerId.valueOf(vote)));
        }
    }

    private RaftStorage open(RaftStorage.StartupOption option) throws IOException {
        RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(directory.toFile())
                .setOption(option)
                .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                .build();
        storage.initialize();
        return storage;
    }
}
