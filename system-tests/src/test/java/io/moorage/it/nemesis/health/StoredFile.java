package io.moorage.it.nemesis.health;

import io.moorage.admin.control.ManagedVolume;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/**
 * Bytes that a user can read, and the only way to them. No two of these share a key or an extent.
 *
 * @param version of the volume or, for a noncurrent version, of the entry; 0 if the kind needs none
 */
record StoredFile(String volume, Kind kind, String key, int size, long version) {
    static final String SNAPSHOT_NAME = "before";

    enum Kind {
        SMALL,
        LARGE,
        CLONED,
        SNAPSHOT,
        HISTORY,
        NONCURRENT,
        UPLOAD;

        boolean isCurrent() {
            return this == SMALL || this == LARGE || this == CLONED;
        }
    }

    enum Outcome {
        CORRECT,
        FAILED,
        /** Other bytes than those written, or the answer that the file does not exist. */
        WRONG
    }

    /** @param error why the read failed; "" if it did not */
    record Reading(StoredFile file, Outcome outcome, String error) {}

    StoredFile in(String otherVolume, long otherVersion) {
        return new StoredFile(otherVolume, kind, key, size, otherVersion);
    }

    boolean isIn(ManagedVolume status) {
        return volume.equals(status.volume().getSpec().getName());
    }

    private UploadDirectory upload() {
        return new UploadDirectory(key, "0".repeat(32));
    }

    private String path() {
        return kind == Kind.UPLOAD ? upload().path() + "00001" : key;
    }

    /** Returns the version of the new entry. */
    long write(VolumeStore store, CallOptions call) throws IOException {
        if (kind == Kind.UPLOAD) {
            TestFiles.put(store.hidden(), upload().path() + "upload", new byte[0], call);
        }
        return TestFiles.put(kind == Kind.UPLOAD ? store.hidden() : store, path(), TestFiles.content(key, size), call)
                .getEntry()
                .getVersion();
    }

    Reading read(VolumeStore store, CallOptions call) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        byte[] written = TestFiles.content(key, size);
        try (EntryReader reader = open(store, call).orElse(null)) {
            if (reader != null) {
                reader.transferTo(0, reader.entry().getSize(), bytes);
            }
            return new Reading(this, Arrays.equals(bytes.toByteArray(), written) ? Outcome.CORRECT : Outcome.WRONG, "");
        } catch (MoorageException | IOException e) {
            // The bytes before the error must be right, too.
            boolean isPrefix = Arrays.equals(bytes.toByteArray(), Arrays.copyOf(written, bytes.size()));
            return new Reading(this, isPrefix ? Outcome.FAILED : Outcome.WRONG, String.valueOf(e.getMessage()));
        }
    }

    private Optional<EntryReader> open(VolumeStore store, CallOptions call) {
        return switch (kind) {
            case SMALL, LARGE, CLONED -> store.open(key, call);
            case SNAPSHOT, HISTORY -> store.open(key, call.withAsOfVersion(version));
            case NONCURRENT -> store.versions().open(key, VersionedStore.version(version), call);
            case UPLOAD -> store.hidden().open(path(), call);
        };
    }

    /** Does what an administrator does to give this file up. For a snapshot and the history, that gives up all their files. */
    void delete(MoorageClient client, VolumeStore store, CallOptions call) {
        switch (kind) {
            case SMALL, LARGE, CLONED -> store.delete(key, Precondition.getDefaultInstance(), call);
            case SNAPSHOT ->
                store.history()
                        .findSnapshot(SNAPSHOT_NAME, call)
                        .ifPresent(found -> store.history().deleteSnapshot(found.name(), call));
            case HISTORY -> {
                Volume stored = Inventory.find(client, store.volume(), call);
                new GrpcVolumeOperations(client)
                        .update(
                                store.volume().group(),
                                stored.getId(),
                                stored.getSpec().toBuilder()
                                        .setHistoryWindowMs(0)
                                        .build(),
                                stored.getVersion());
            }
            case NONCURRENT -> store.versions().deleteVersion(key, VersionedStore.version(version), false, call);
            case UPLOAD -> upload().delete(store, call);
        }
    }

    boolean isDeletedWith(StoredFile other) {
        return equals(other)
                || (volume.equals(other.volume)
                        && kind == other.kind
                        && (kind == Kind.SNAPSHOT || kind == Kind.HISTORY));
    }

    @Override
    public String toString() {
        return volume + ":" + key;
    }
}
