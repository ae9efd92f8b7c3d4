package io.moorage.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.backup.repository.Repository.Access;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Repositories on a target that fails, and that several processes use. */
class RepositoryTest {
    private final MemoryTarget target = new MemoryTarget();

    private interface ChangeHook {
        void before(String name) throws IOException;
    }

    private static final class MemoryTarget implements Target {
        final Map<String, byte[]> files = new ConcurrentHashMap<>();
        final AtomicInteger rangeReads = new AtomicInteger();
        final AtomicInteger backupReads = new AtomicInteger();
        volatile ChangeHook hook = name -> {};

        @Override
        public Optional<byte[]> read(String name) {
            backupReads.addAndGet(name.startsWith("snapshots/") ? 1 : 0);
            return Optional.ofNullable(files.get(name));
        }

        @Override
        public byte[] read(String name, long offset, int length) throws IOException {
            rangeReads.incrementAndGet();
            byte[] file = read(name).orElseThrow(() -> new RepositoryException(name + " is missing"));
            return Arrays.copyOfRange(file, (int) offset, Math.min(file.length, (int) offset + length));
        }

        @Override
        public void write(String name, byte[] content, int length) throws IOException {
            hook.before(name);
            files.put(name, Arrays.copyOf(content, length));
        }

        @Override
        public void delete(String name) throws IOException {
            hook.before(name);
            files.remove(name);
        }

        @Override
        public List<String> listPaths(String directory) {
            return files.keySet().stream()
                    .filter(name -> name.startsWith(directory + "/"))
                    .toList();
        }

        @Override
        public void close() {}

        /** Refuses changes, as a target does that is full or whose credentials have expired. */
        void refuse(String prefix) {
            hook = name -> {
                if (name.startsWith(prefix)) {
                    throw new IOException("refused");
                }
            };
        }

        void heal() {
            hook = name -> {};
        }
    }

    private Repository open(Access access) throws IOException {
        return Repository.open(target, "key", access);
    }

    private static String save(Repository repository, int size) throws IOException {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        return repository.save(BlobType.DATA, content, size);
    }

    private static StoredBackup backupOf(String blob) {
        return new StoredBackup(null, "2026-12-24T18:00:00Z", blob, List.of(), "", "", List.of(), "");
    }

    private String backUp(int size) throws IOException {
        try (Repository repository = open(Access.APPEND)) {
            return repository.saveBackup(backupOf(save(repository, size))).tree();
        }
    }

    @Test
    void simultaneousFirstBackupsShareOneMasterKey() throws Exception {
        FutureTask<String> other = new FutureTask<>(() -> backUp(1));
        new Thread(other).start();
        backUp(2);
        other.get();
        assertThat(target.list("keys")).hasSize(1);
        assertThatThrownBy(() -> Repository.open(target, "wrong", Access.APPEND))
                .hasMessageContaining("the key does not open");
    }

    @Test
    void backupsOfTheSameTimeAreOrderedByVersion() throws IOException {
        try (Repository repository = open(Access.APPEND)) {
            for (String version : List.of("10", "100", "9")) {
                repository.saveBackup(new StoredBackup(
                        null, "2026-12-24T18:00:00Z", "", List.of(), "", "", List.of("version=" + version), ""));
            }
            assertThat(repository.backups())
                    .extracting(backup -> backup.tag("version").orElseThrow())
                    .containsExactly("9", "10", "100");
        }
    }

    @Test
    void backupReadsTheBackupsOfOtherVolumesOnlyOnce() throws IOException {
        for (int volumes : List.of(5, 50)) {
            try (Repository repository = open(Access.APPEND)) {
                for (int i = 0; i < volumes; i++) {
                    List<String> tags = List.of("source=" + volumes + "/" + i);
                    repository.saveBackup(new StoredBackup(
                            null, "2026-12-24T18:00:00Z", save(repository, 1), List.of(), "", "", tags, ""));
                }
            }
            Repository.open(target, "key", Access.APPEND, Optional.of(volumes + "/0"))
                    .close();
            target.backupReads.set(0);
            try (Repository repository = Repository.open(target, "key", Access.APPEND, Optional.of(volumes + "/1"))) {
                assertThat(repository.backups())
                        .flatMap(StoredBackup::tags)
                        .containsExactly("source=" + volumes + "/1");
            }
            assertThat(target.backupReads).hasValue(1);
        }
    }

    @Test
    void failedBackupIsResumedAndAFullTargetCanBeRead() throws IOException {
        target.refuse("config");
        assertThatThrownBy(() -> backUp(1)).hasMessage("refused");
        target.heal();
        try (Repository repository = open(Access.APPEND)) {
            save(repository, Pack.FULL_BYTES);
            target.refuse("data/");
            assertThatThrownBy(() -> repository.saveBackup(backupOf(save(repository, 1))))
                    .hasMessage("refused");
        }
        String blob = backUp(Pack.FULL_BYTES);
        target.refuse("");
        try (Repository repository = open(Access.READ)) {
            assertThat(repository.backups()).hasSize(1);
            assertThat(repository.load(blob)).hasSize(Pack.FULL_BYTES);
        }
    }

    @Test
    void backupDoesNotRelyOnBlobsThatWerePrunedJustBeforeItsLock() throws IOException {
        String blob = backUp(100);
        target.hook = name -> {
            target.heal();
            try (Repository other = open(Access.MAINTAIN)) {
                other.maintenance().removeUnmarked().run();
            }
        };
        try (Repository repository = open(Access.APPEND)) {
            assertThat(repository.contains(blob)).isFalse();
        }
    }

    @Test
    void backupFailsIfItsLockWasRemoved() throws IOException {
        try (Repository repository = open(Access.APPEND)) {
            assertThatThrownBy(() -> open(Access.MAINTAIN)).isInstanceOf(LockedException.class);
            target.delete(target.listPaths("locks").get(0));
            assertThatThrownBy(() -> repository.saveBackup(backupOf(save(repository, 1))))
                    .isInstanceOf(LockedException.class);
        }
        assertThat(target.list("snapshots")).isEmpty();
        assertThat(target.list("index")).isEmpty();
    }

    @Test
    void neededBlobSurvivesACrashAtEachStepOfPruning() throws IOException {
        List<Map<String, byte[]>> crashes = new ArrayList<>();
        String needed;
        try (Repository repository = open(Access.APPEND)) {
            needed = save(repository, 100);
            save(repository, 1000);
            repository.flush();
        }
        try (Repository repository = open(Access.MAINTAIN)) {
            target.hook = name -> crashes.add(Map.copyOf(target.files));
            PackMaintenance packs = repository.maintenance();
            packs.mark(needed);
            packs.removeUnmarked().run();
        }
        assertThat(crashes).hasSize(5);
        for (Map<String, byte[]> state : crashes) {
            target.files.clear();
            target.files.putAll(state);
            try (Repository repository = open(Access.INSPECT)) {
                assertThat(repository.load(needed)).hasSize(100);
            }
        }
    }

    @Test
    void slowTargetLimitsThePacksInMemory() throws Exception {
        try (Repository repository = open(Access.APPEND)) {
            Semaphore gate = new Semaphore(0);
            target.hook = name -> gate.acquireUninterruptibly();
            List<FutureTask<String>> saves = IntStream.range(0, PackWriter.MAX_UPLOADS + 1)
                    .mapToObj(i -> new FutureTask<>(() -> save(repository, Pack.FULL_BYTES + i)))
                    .toList();
            List<Thread> threads = saves.stream().map(Thread::new).toList();
            threads.forEach(Thread::start);
            try {
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> threads.stream().allMatch(thread -> thread.getState() == Thread.State.WAITING));
                assertThat(gate.getQueueLength()).isEqualTo(PackWriter.MAX_UPLOADS);
            } finally {
                gate.release(100);
            }
            for (FutureTask<String> save : saves) {
                assertThat(repository.contains(save.get())).isTrue();
            }
        }
    }

    @Test
    void neighbouringShortBlobsAreReadTogether() throws IOException {
        try (Repository repository = open(Access.APPEND)) {
            List<String> blobs = new ArrayList<>();
            for (int i = 0; i < 600; i++) {
                blobs.add(save(repository, 40_000 + i));
            }
            repository.flush();
            // As in a restore, which reads directories and the files of several backups by turns.
            for (int i = 0; i < 600; i++) {
                repository.load(blobs.get(i % 3 * 200 + i / 3));
            }
            assertThat(target.rangeReads).as("reads of 23 MiB").hasValueLessThan(30);
        }
    }

    @Test
    void backupsThatHaveLostKeysAndConfigGetNoNewKey() throws IOException {
        backUp(1);
        target.files.keySet().removeIf(name -> name.startsWith("keys/") || name.equals(Target.CONFIG));

        assertThatThrownBy(() -> open(Access.APPEND)).hasMessageContaining("has lost its directory 'keys'");
        assertThat(target.list("keys")).isEmpty();
    }

    @Test
    void damagedFileOfOneBackupDoesNotHideTheOthers() throws IOException {
        backUp(1);
        String damaged = "snapshots/" + "0".repeat(64);
        target.write(damaged, new byte[100]);
        target.write("index/.DS_Store", new byte[1]);
        try (Repository repository = open(Access.READ)) {
            assertThat(repository.backups()).hasSize(1);
            assertThat(repository.damagedMetadata().orElseThrow()).startsWith(damaged + " in ");
        }
    }
}
