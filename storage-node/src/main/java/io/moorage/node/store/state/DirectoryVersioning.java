package io.moorage.node.store.state;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.SetVersioning;
import io.moorage.protocol.v1.VersioningState;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The versioning states of top-level directories. Until format 3 these were S3's buckets; since then a bucket is a volume, and no
 * directory gets a state any more. One that has a state keeps it, whatever the volume's versioning is. A copy in memory of the
 * "versioning/" records, so that writes cost no look-up.
 */
@NullMarked
public final class DirectoryVersioning {
    /** Without directories that are UNVERSIONED. Only looked up, because its order differs between replicas. */
    private final Map<String, VersioningState> states = new HashMap<>();

    /** Returns the state that a key has from its directory, or null. The marker of the directory itself has none. */
    @Nullable
    VersioningState of(byte[] key) {
        if (states.isEmpty()) {
            return null;
        }
        int slash = 0;
        while (slash < key.length && key[slash] != '/') {
            slash++;
        }
        return slash >= key.length - 1 ? null : states.get(new String(key, 0, slash + 1, StandardCharsets.UTF_8));
    }

    /** Returns the state of a directory, whose name ends with "/". */
    public VersioningState get(String directory) {
        return states.getOrDefault(directory, VersioningState.VERSIONING_STATE_UNVERSIONED);
    }

    void load(KeyValueReader store, long volume) {
        try (Cursor cursor = store.range(Family.META, Keys.versioning(volume, ""), Keys.versioning(volume + 1, ""))) {
            for (; cursor.valid(); cursor.next()) {
                states.put(Keys.directoryOfVersioning(cursor.key()), VersioningState.forNumber(cursor.value()[0]));
            }
        }
    }

    public void setVersioning(CommandContext context, VolumeState volume, SetVersioning set) {
        if (context.format() >= StoreFormat.BUCKET_VOLUMES) {
            throw Refusal.invalid("directories have no versioning of their own any more;"
                    + " set versioning in the spec of volume '" + volume.spec.getName() + "'");
        }
        String directory = set.getDirectory();
        VersioningState present = get(directory);
        if (set.getState() == present) {
            return;
        }
        if (set.getState() == VersioningState.VERSIONING_STATE_UNVERSIONED) {
            checkNoVersions(context, volume, directory);
            clearVersioning(context, volume, directory);
            return;
        }
        if (states.size() >= StoreLimits.MAX_VERSIONED_DIRECTORIES
                && present == VersioningState.VERSIONING_STATE_UNVERSIONED) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    "volume '" + volume.spec.getName() + "' has " + states.size()
                            + " directories that keep versions, and can have no more: use another volume");
        }
        states.put(directory, set.getState());
        context.transaction().put(Family.META, Keys.versioning(volume.id, directory), new byte[] {
            (byte) set.getState().getNumber()
        });
    }

    /**
     * Checks that a directory has no noncurrent versions or delete markers. Does nothing for one without versioning.
     *
     * @throws Refusal NOT_EMPTY
     */
    public void checkNoVersions(CommandContext context, VolumeState volume, String directory) {
        if (get(directory) == VersioningState.VERSIONING_STATE_UNVERSIONED) {
            return;
        }
        byte[] from = Keys.entry(volume.id, Keys.utf8(directory));
        try (Cursor cursor = context.transaction().range(Family.VERSIONS, from, Keys.after(from))) {
            if (cursor.valid()) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_NOT_EMPTY,
                        "directory " + KeyRules.show(directory) + " keeps versions or delete markers (of "
                                + KeyRules.show(Keys.keyOfEntry(Keys.entryOfVersion(cursor.key())))
                                + ", for one): remove them first");
            }
        }
    }

    /** Makes a directory UNVERSIONED again. */
    public void clearVersioning(CommandContext context, VolumeState volume, String directory) {
        if (get(directory) != VersioningState.VERSIONING_STATE_UNVERSIONED) {
            states.remove(directory);
            context.transaction().delete(Family.META, Keys.versioning(volume.id, directory));
        }
    }
}
