package io.moorage.sdk.model;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks to make a volume, a directory or a file equal to an earlier state.
 *
 * @param from the name of a snapshot, or a time
 * @param path a file, or a directory with "/" at its end; null for the whole volume
 * @param undoSnapshot the name for the snapshot of the present state; null for before-restore-TIME
 * @param allowMissing whether to remove the path if the state lacks it
 */
@NullMarked
public record StateRestore(
        @Omitted @Nullable String from,
        @Omitted @Nullable String path,
        @Omitted @Nullable String undoSnapshot,
        @Omitted @Nullable Boolean allowMissing) {
    /** The numbers of restored keys. There is no undo snapshot if nothing has changed. */
    public record Result(
            long added,
            long changed,
            long removed,
            @Nullable String undoSnapshot) {}
}
