package io.moorage.backup;

import com.google.common.primitives.Longs;
import io.moorage.backup.DamageReport.DamagedBackupException;
import io.moorage.backup.EntryWriter.Write;
import io.moorage.backup.SavedVersions.SavedVersion;
import io.moorage.backup.VersionRestore.Fate;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.SteppedWork;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VersioningState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** Copies the entries of a backup to a new volume. Entries that are there already are left alone, so that it continues after an interruption. */
public final class VolumeRestore {

    private final Repository repository;
    private final StoredBackup backup;

    /** How far a restore is: the entries in the volume and their bytes. Noncurrent versions and delete markers count as entries. */
    public record Progress(long entries, long bytes) {}

    public VolumeRestore(Repository repository, StoredBackup backup) {
        this.repository = repository;
        this.backup = backup;
    }

    /** Returns the resources in the backup as YAML documents, of which the Volume is the first. */
    public String resources() throws IOException {
        for (TreeNode node : TreeReader.nodes(repository, backup.tree())) {
            if (!node.isDirectory() && node.name().endsWith(VolumeBackup.RESOURCE_SUFFIX)) {
                return new String(EntryWriter.content(repository, node).readAllBytes(), StandardCharsets.UTF_8);
            }
        }
        throw new RepositoryException("backup " + backup.id() + " has no Volume resource: it was not made by Moorage");
    }

    /** Does all steps of a {@link Measurement}. */
    public Progress measure(String prefix) throws IOException {
        Measurement measurement = new Measurement(prefix);
        measurement.run();
        return measurement.result();
    }

    public Measurement beginMeasuring(String prefix) throws IOException {
        return new Measurement(prefix);
    }

    /** Returns the size that the tags of the backup state; empty if they do not, or if they count files that it lacks. */
    private Optional<Progress> taggedSize() {
        Optional<Long> entries = backup.tag(VolumeBackup.ENTRIES).map(Longs::tryParse);
        Optional<Long> bytes = backup.tag(VolumeBackup.BYTES).map(Longs::tryParse);
        return entries.isPresent()
                        && bytes.isPresent()
                        && backup.tag(VolumeBackup.MISSING).isEmpty()
                ? Optional.of(new Progress(
                        entries.get() + number(VolumeBackup.VERSIONS),
                        bytes.get() + number(VolumeBackup.VERSION_BYTES)))
                : Optional.empty();
    }

    private long number(String tag) {
        return backup.tag(tag).map(Longs::tryParse).orElse(0L);
    }

    /** Whether a restore into a volume writes the saved versions with their ids, which needs store format 20. */
    public boolean keepsVersions(VolumeStore store) {
        return backup.tag(VolumeBackup.VERSIONING).isPresent()
                && store.replication().read().getSpec().getVersioning() != VersioningState.VERSIONING_STATE_UNVERSIONED;
    }

    /**
     * Tells how large a restore is, for messages and progress. The size of a whole backup comes from its tags if possible. Otherwise this
     * reads the directories below the prefix and counts their entries; a damaged directory counts as one.
     */
    public final class Measurement implements SteppedWork {
        /** Empty if the tags have given the result. */
        private final Optional<SavedVersions> uncounted;

        private long entries;
        private long bytes;

        private Measurement(String prefix) throws IOException {
            Optional<Progress> tagged = prefix.isEmpty() ? taggedSize() : Optional.empty();
            entries = tagged.map(Progress::entries).orElse(0L);
            bytes = tagged.map(Progress::bytes).orElse(0L);
            uncounted = tagged.isPresent()
                    ? Optional.empty()
                    : Optional.of(new SavedVersions(repository, backup, prefix, directory -> entries++));
        }

        @Override
        public boolean step(Pace pace) throws IOException {
            return uncounted.isPresent() && count(uncounted.get());
        }

        private boolean count(SavedVersions saved) throws IOException {
            for (StepLimit limit = new StepLimit();
                    !limit.isReached() && saved.peek().isPresent();
                    saved.advance()) {
                limit.count(0);
                entries++;
                bytes += saved.peek().get().node().size();
            }
            return saved.peek().isPresent();
        }

        public Progress result() {
            return new Progress(entries, bytes);
        }
    }

    /** @throws RepositoryException if a prefix other than "" covers no key, and no damaged directory could have one */
    public void checkPrefix(String prefix) throws IOException {
        DamageReport damage = new DamageReport();
        if (!prefix.isEmpty()
                && new SavedVersions(repository, backup, prefix, damage::add)
                        .peek()
                        .isEmpty()
                && damage.isEmpty()) {
            throw new RepositoryException("no entry of the backup of " + backup.at() + " has a key that begins with '"
                    + KeyPrefixes.beginning(prefix) + "'"
                    + KeyPrefixes.exactKey(prefix)
                            .map(key -> ", or the key '" + key + "'")
                            .orElse(""));
        }
    }

    /**
     * Restores the entries that a prefix {@linkplain KeyPrefixes#covers covers}.
     *
     * @param prefix "": all
     * @throws DamagedBackupException if some cannot be read; all others have been restored then
     * @throws RepositoryException if there is none
     */
    public Progress run(VolumeStore store, String prefix) throws IOException, InterruptedException {

        try (Filling filling = begin(store, prefix)) {
            boolean hasMore = true;
            while (hasMore) {
                hasMore = filling.step(Pace.UNLIMITED);
            }
            return filling.progress();
        }
    }

    /** Begins what {@link #run} does. The last step throws the {@link DamagedBackupException}. */
    public Filling begin(VolumeStore store, String prefix) throws IOException {
        checkPrefix(prefix);
        return new Filling(store, prefix);
    }

    /** One attempt to fill a volume. */
    public final class Filling implements VolumeCopy {
        private final AtomicLong bytes = new AtomicLong();
        private final AtomicLong entries = new AtomicLong();
        private final AtomicLong skippedBytes = new AtomicLong();
        private final DamageReport damage = new DamageReport();
        private final Workers workers = Workers.forWriting();
        private final AtomicLong leftOutVersions = new AtomicLong();

        /** Writes all versions; null if the backup or the volume has no versioning. The other fields then write the current entries. */
        private final VersionRestore versions;

        private final SavedVersions saved;
        private final VolumeListing present;
        private final EntryWriter writer;
        private List<CompletableFuture<Void>> running = List.of();

        private Filling(VolumeStore store, String prefix) throws IOException {
            saved = new SavedVersions(repository, backup, prefix, damage::add);
            present = new VolumeListing(store, prefix, EntryWriter.OPTIONS);
            writer = new EntryWriter(repository, store, listener());
            saved.root().ifPresent(fields -> store.mounts().putRoot(fields, EntryWriter.OPTIONS));
            versions = keepsVersions(store)
                    ? new VersionRestore(repository, backup, saved, store, prefix, null, workers, this::count)
                    : null;
        }

        @Override
        public boolean step(Pace pace) throws IOException, InterruptedException {
            if (versions == null ? writeCurrent(pace) : versions.step(pace)) {
                return true;
            }
            if (!damage.isEmpty()) {
                throw new DamagedBackupException(
                        "the backup of " + backup.at() + " is damaged; everything was restored except " + damage);
            }
            return false;
        }

        private boolean writeCurrent(Pace pace) throws IOException, InterruptedException {
            List<CompletableFuture<Void>> next = writer.start(nextWrites(), workers, pace);
            Workers.awaitAll(running);
            running = next;
            boolean hasMore = saved.peek().isPresent();
            if (!hasMore) {
                Workers.awaitAll(running);
            }
            return hasMore;
        }

        /** Advances by the entries of one step, and returns those that the volume lacks. */
        private List<Write> nextWrites() throws IOException {
            List<Write> missing = new ArrayList<>();
            StepLimit limit = new StepLimit();
            while (!limit.isReached()
                    && saved.peek().isPresent()
                    && present.skipTo(saved.peek().get().key(), limit)) {
                SavedVersion next = saved.peek().get();
                if (!next.isCurrent()) {
                    limit.count(0);
                    leftOutVersions.incrementAndGet();
                    skippedBytes.addAndGet(next.node().size());
                } else if (isPresent(next.key())) {
                    limit.count(0);
                    count(next.node().size());
                    skippedBytes.addAndGet(next.node().size());
                } else {
                    limit.count(next.node().size());
                    missing.add(new Write(next.key(), next.node(), Precondition.getDefaultInstance()));
                }
                saved.advance();
            }
            return missing;
        }

        /** A file that was written before its directory has left an implied one, without the saved fields. */
        private boolean isPresent(String key) {
            return present.take(key).filter(entry -> !entry.getImplied()).isPresent();
        }

        /** For any thread. */
        public Progress progress() {
            return new Progress(entries.get(), bytes.get());
        }

        @Override
        public long doneBytes() {
            return versions == null ? skippedBytes.get() + writer.doneBytes() : versions.doneBytes();
        }

        /** Returns how many noncurrent versions and delete markers were left out, because the volume has no versioning. */
        public long leftOutVersions() {
            return leftOutVersions.get();
        }

        /** A version that is passed over was damaged in an earlier attempt. It is too late for it, even if it can be read now. */
        private void count(SavedVersion version, Fate fate) {
            switch (fate) {
                case WRITTEN, PRESENT -> count(version.node().size());
                case PASSED_OVER, DAMAGED -> damage.add(version.describe());
            }
        }

        private void count(long size) {
            entries.incrementAndGet();
            bytes.addAndGet(size);
        }

        private EntryWriter.Listener listener() {
            return new EntryWriter.Listener() {
                @Override
                public void written(Write write) {
                    count(write.node().size());
                }

                @Override
                public void damaged(Write write) {
                    damage.add(write.key());
                }

                @Override
                public void refused(Write write, MoorageException failure) {
                    throw failure;
                }
            };
        }

        @Override
        public void close() {
            workers.close();
        }
    }
}
