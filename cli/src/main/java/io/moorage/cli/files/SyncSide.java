package io.moorage.cli.files;

import io.moorage.cli.files.SyncPlan.SyncStep;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.time.Instant;
import java.util.Iterator;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The source or the target of a transfer: a local directory, or one in a volume. The two classes hold all that differs by direction, so
 * {@link SyncPlan} and {@link TreeSync} need not know which one they have. At least one side of a transfer is in a volume.
 */
@NullMarked
public sealed interface SyncSide permits LocalSide, VolumeSide {
    /** OTHER is a pipe, a socket, a device, or something that cannot be examined. */
    enum ItemType {
        FILE,
        DIRECTORY,
        LINK,
        OTHER
    }

    /**
     * Something in a tree.
     *
     * @param path relative to the top, whose own path is empty; ends in "/" for other directories
     * @param mode permission bits; -1 if none are stored
     * @param id the version in a volume, or the inode number
     * @param changedAt time of the last change, which unlike {@code mtime} no user can set
     * @param remote null for a local item
     */
    record TreeItem(
            String path,
            ItemType type,
            long size,
            @Nullable Instant mtime,
            int mode,
            long id,
            @Nullable Instant changedAt,
            @Nullable FileInfo remote) {
        FileInfo info() {
            return Objects.requireNonNull(remote);
        }

        RemoteFiles.Entry entry() {
            return RemoteFiles.Entry.of(info());
        }

        boolean isCopyOfMountPoint() {
            return !hasContent() && remote != null && remote.metadata().containsKey(MountPoints.MARK);
        }

        boolean hasContent() {
            return type != ItemType.DIRECTORY;
        }
    }

    /** What a command does to a side. */
    enum Use {
        READ,
        WRITE,
        WRITE_AND_DELETE
    }

    /** Whether a directory of a source is a mount point, or is none although the mark of its copy or /etc/fstab says so. */
    enum Mount {
        NONE,
        PRESENT,
        FORMER
    }

    /** Some steps of a plan, in the order of the listing. */
    @FunctionalInterface
    interface Pass {
        void feed(Consumer<SyncStep> writer) throws IOException;
    }

    /** Checks a source before it is listed. Returns false to leave it out, which is possible only if the command has other sources. */
    default boolean admitAsSource(boolean hasOthers) throws IOException {
        return true;
    }

    /** Checks and prepares a target before the plan is made. */
    void admitAsTarget(boolean isCompared) throws IOException;

    default boolean isWholeVolume() {
        return false;
    }

    /** Whether a path is left out because it is in a data directory of Moorage. Calls must come in the order of the listing. */
    default boolean isInDataDirectory(String path, Use use) {
        return false;
    }

    /** Shows the patterns the full name of a path, for {@link #isFullName}. The path is the source's own unless only the target has it. */
    void noteFullName(Excludes excludes, String path, boolean isOwn);

    /** Describes a path of this source. The copy is null if the target lacks the path. */
    default Mount mountAt(String path, @Nullable TreeItem copy) {
        return Mount.NONE;
    }

    /** Whether the listing of this source lacks a path because it, or a directory above it, has vanished meanwhile. */
    default boolean wasMissed(String path) {
        return false;
    }

    /** Throws if this source has vanished as a whole. A local listing notices that by itself. */
    default void checkStillExists() {}

    /** Throws if --delete must not enter a listed directory. */
    default void checkDeletableIn(String directory) throws IOException {}

    /** Throws if the side cannot store a path. */
    default void checkName(String path) {}

    /** Whether the bytes of a listed file are known to be lost. */
    default boolean isLost(TreeItem item) {
        return false;
    }

    /** Whether a target that is not listed will probably skip an item of the source. */
    default boolean probablyHas(TreeItem item) {
        return false;
    }

    /** Whether files get attributes without being written anew, and the top directory keeps its own. Such a target needs all names. */
    boolean isUpdatedInPlace();

    /** Explains, after its name, why a link or a special file of this source is left out. */
    String whyLeftOut(boolean isLink);

    /** Carries out a put or a get into this side, or prints it in a dry run. */
    void fill(SyncSide source, SyncPlan plan) throws IOException;

    /** Writes steps into this side, and waits for them. A source in a volume may list the contents of its small files. */
    void write(SyncSide source, boolean listsContents, Pass pass) throws IOException;

    /** Writes steps of this source into a volume, and waits for them. */
    void sendTo(VolumeSide target, boolean listsContents, Pass pass) throws IOException;

    /** Ends a sync into this side: gives the directories the times that writes and deletions have changed. */
    void finishSync(SyncSide source, SyncPlan plan) throws IOException;

    /** Lists the tree in the order of keys, unless it is the source of a put. Excluded items are listed too, but the contents of excluded directories may be missing. */
    Iterator<TreeItem> list() throws IOException;

    /** Writes a path as a command takes it. */
    String show(String path);

    /** Whether a pattern is the full name of this side, or of something in it; see {@link FullNames}. */
    boolean isFullName(Excludes.IdlePattern pattern, boolean isOnlyArgument) throws IOException;

    /** Whether the side stores links and owners, and changes the time of a directory with its contents. */
    boolean isFileSystem();

    /** Returns the permissions that the copy of a listed item gets, or -1 if there are none. */
    default int modeOfCopy(TreeItem item) {
        return item.mode();
    }

    /** Wraps a task that reads a listed item. If the item has vanished since the listing, it is left out, and the task does not fail. */
    Transfers.Task unlessVanished(TreeItem item, Transfers.Task task);

    byte[] sha256(TreeItem item) throws IOException;

    /** Reads the whole content of a file or link, and throws if that fails. */
    void checkReadable(TreeItem item) throws IOException;

    Optional<Ownership> ownership(TreeItem item) throws IOException;

    /** Deletes a file that is still as it was listed, or an empty directory. Returns false if the item has changed. */
    boolean delete(TreeItem item) throws IOException;
}
