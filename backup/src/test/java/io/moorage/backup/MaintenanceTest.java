package io.moorage.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.backup.repository.BlobType;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.Repository.Access;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.backup.repository.TargetLocation;
import io.moorage.protocol.v1.Entry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MaintenanceTest {
    @Test
    void pruningKeepsADirectoryWhoseTreeIsAlsoTheContentOfAFile(@TempDir Path directory) throws Exception {
        TargetLocation location =
                new TargetLocation(directory.toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
        byte[] content = {1, 2, 3};
        String blob;
        try (Repository repository = Repository.open(location, "key", Access.APPEND)) {
            Entry entry = Entry.getDefaultInstance();
            TreeWriter trees = new TreeWriter(repository);
            blob = repository.save(BlobType.DATA, content, content.length);
            String shared = trees.finish(List.of(TreeNode.file("inner", entry, List.of(blob))));
            String top = trees.finish(
                    List.of(TreeNode.file("a", entry, List.of(shared)), TreeNode.directory("b", null, shared)));
            repository.saveBackup(new StoredBackup(
                    null, Instant.EPOCH.toString(), top, List.of("/v"), "main", "moorage", List.of(), "moorage"));
        }
        try (Repository repository = Repository.open(location, "key", Access.MAINTAIN)) {
            new Maintenance(repository).run(Set.of(), Instant.EPOCH, Instant.EPOCH, 1);
        }
        try (Repository repository = Repository.open(location, "key", Access.INSPECT)) {
            assertThat(repository.load(blob)).isEqualTo(content);
        }
    }

    @Test
    void everyFileHasOneTurnInACycleAlsoIfDaysAreSkipped() {
        List<Instant> runs = IntStream.of(0, 1, 3, 5, 6, 20, 30)
                .mapToObj(day -> Instant.EPOCH.plus(Duration.ofDays(day)))
                .toList();
        for (int i = 0; i < 100; i++) {
            String file = "pack-" + i;
            assertThat(IntStream.range(1, runs.size())
                            .filter(run -> Maintenance.rotation(runs.get(run - 1), runs.get(run))
                                    .isDue(file, 30)))
                    .hasSize(1);
        }
    }
}
