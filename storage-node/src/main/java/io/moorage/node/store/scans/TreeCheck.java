package io.moorage.node.store.scans;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.mounts.RangeLocks;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.node.store.trees.MountedFiles;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.SessionState;
import io.moorage.protocol.v1.Volume;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The part of a {@link ReferenceCheck} that is about a mountable volume: the invariants of {@code FileTree}, and its other records. */
@NullMarked
final class TreeCheck {

    private static final int MAX_MISFIT_KEYS = 100;

    private final KeyValueReader reader;
    private final Volume volume;
    private final long id;
    private final CheckReferencesResponse.Builder result;
    private final Consumer<String> faults;

    TreeCheck(KeyValueReader reader, Volume volume, CheckReferencesResponse.Builder result, Consumer<String> faults) {
        this.reader = reader;
        this.volume = volume;
        this.id = volume.getId();
        this.result = result;
        this.faults = faults;
    }

    void run() {
        if (entry(TreePaths.ROOT_ENTRY) == null) {
            faults.accept("the root directory has no entry");
        }
        if (!volume.getTree().getBuilding()) {
            forEach(
                    Family.HEAD,
                    Keys.from(id),
                    Keys.to(id),
                    (key, value) -> checkEntry(Keys.keyOfEntry(key), EntryRecords.parse(value)));
        }
        forEach(Family.DATA, Keys.file(id, 0), Keys.file(id, -1), (key, value) -> {
            long fileId = Keys.fileIdOf(key);
            boolean mayBeReserved = LargeRestore.isWriting(volume.getRestore());
            List<String> names = FileIndex.keysOf(reader, id, fileId);
            for (String name : names) {
                if ((FileIndex.idOf(entry(name)) != fileId && !mayBeReserved)
                        || fileId >= volume.getTree().getNextFileId()) {
                    faults.accept("file id " + fileId + " leads to " + KeyRules.show(name)
                            + ", which does not have it, or was never given out");
                }
            }
            checkLinks(fileId, names);
        });
        forEach(Family.DATA, Keys.linkTag(id, 0), Keys.afterLinkTags(id), (key, value) -> {
            long tag = Keys.fileIdOf(key);
            long fileId = FileIndex.idOfTag(reader, id, tag);
            String name = FileIndex.keyOf(reader, id, fileId);
            if (name == null || HardLinks.tagOf(entry(name)) != tag) {
                faults.accept("a tag of hard links leads to file " + fileId + ", which does not have it");
            }
        });
        long fragmented = forEach(Family.DATA, Keys.fragmented(id, 0), Keys.fragmented(id, -1), (key, value) -> {});
        if (fragmented != volume.getTree().getFragmentedFiles()) {
            faults.accept("the volume has " + fragmented + " fragmented files, and its counter says "
                    + volume.getTree().getFragmentedFiles());
        }
        checkLocks();
    }

    /** Checks the invariants of {@link HardLinks}. */
    private void checkLinks(long fileId, List<String> names) {
        Entry first = entry(names.get(0));
        if (first == null || FileIndex.idOf(first) != fileId || (names.size() == 1 && HardLinks.tagOf(first) == 0)) {
            return;
        }
        if (FileIndex.idOfTag(reader, id, HardLinks.tagOf(first)) != fileId) {
            faults.accept("file " + fileId + " has hard links, and no tag that leads to it");
        }
        long visible = names.stream().filter(name -> !KeyRules.isHidden(name)).count();
        Entry expected = sharedPart(first);
        for (String name : names) {
            Entry entry = entry(name);
            if (entry != null
                    && (!sharedPart(entry).equals(expected)
                            || HardLinks.otherNames(entry) != visible - (KeyRules.isHidden(name) ? 0 : 1))) {
                faults.accept(KeyRules.show(name) + " differs from " + KeyRules.show(names.get(0))
                        + ", or does not count the " + visible + " names of file " + fileId);
            }
        }
    }

    private Entry sharedPart(Entry entry) {
        Entry.Builder shared = Entry.newBuilder()
                .setSize(entry.getSize())
                .setPosix(entry.getPosix())
                .addAllExtents(ExtentPages.flat(reader, id, entry).getExtentsList());
        shared.getPosixBuilder().getLinksBuilder().clearOtherNames();
        return shared.build();
    }

    private void checkEntry(String key, Entry entry) {
        boolean isUnlinked = key.startsWith(TreePaths.UNLINKED);
        if ((isUnlinked || TreePaths.isPath(key)) && !FileIndex.confirms(reader, id, key, entry)) {
            faults.accept(KeyRules.show(key) + " has no file id that leads to it");
        }
        if (isUnlinked && !hasLease(entry.getLeaseId())) {
            faults.accept("unlinked file " + FileIndex.idOf(entry) + " belongs to no session");
        }
        if (KeyRules.isHidden(key)) {
            return;
        }
        if (!exists(MountedFiles.storedKey(TreePaths.parent(key)))) {
            faults.accept("the directory of " + KeyRules.show(key) + " has no entry");
        }
        if (!TreePaths.isPath(key) || (!TreePaths.isDirectory(key) && exists(key + "/"))) {
            result.setMisfits(result.getMisfits() + 1);
            if (result.getMisfitKeysCount() < MAX_MISFIT_KEYS) {
                result.addMisfitKeys(key);
            }
        }
    }

    private void checkLocks() {
        long[] holders = {0};
        forEach(Family.DATA, Keys.locks(id, 0), Keys.locks(id, -1), (key, value) -> {
            long fileId = Keys.fileIdOf(key);
            RangeLocks.of(reader, id, fileId).stream()
                    .map(RangeLock::getSession)
                    .distinct()
                    .forEach(session -> {
                        holders[0] += isForfeited(session) ? 0 : 1;
                        if (!hasLease(session)
                                || reader.get(Family.DATA, Keys.lockedFile(id, session, fileId)) == null) {
                            faults.accept(
                                    "file " + fileId + " has a lock that session " + session + " does not know of");
                        }
                    });
        });
        long[] noted = {0};
        forEach(Family.DATA, Keys.lockedFile(id, 0, 0), Keys.lockedFile(id, -1, 0), (key, value) -> {
            noted[0] += isForfeited(Keys.sessionOfLockedFile(key)) ? 0 : 1;
        });
        if (noted[0] != holders[0]) {
            faults.accept("sessions have locks in " + holders[0] + " files, and their records name " + noted[0]);
        }
    }

    /** Others may have taken the locks of such a session. Its records stay until it is removed. */
    private boolean isForfeited(long session) {
        byte[] lease = reader.get(Family.LEASES, Keys.lease(id, session));
        return lease != null
                && Invariant.parse("a lease", Lease.parser(), lease).getState() == SessionState.SESSION_STATE_FORFEITED;
    }

    private boolean hasLease(long lease) {
        return reader.get(Family.LEASES, Keys.lease(id, lease)) != null;
    }

    private boolean exists(String key) {
        return reader.get(Family.HEAD, Keys.entry(id, Keys.utf8(key))) != null;
    }

    private @Nullable Entry entry(String key) {
        byte[] value = reader.get(Family.HEAD, Keys.entry(id, Keys.utf8(key)));
        return value == null ? null : EntryRecords.parse(value);
    }

    /** Returns the number of records. */
    private long forEach(Family family, byte[] from, byte[] to, BiConsumer<byte[], byte[]> visitor) {
        long count = 0;
        try (Cursor cursor = reader.range(family, from, to)) {
            for (; cursor.valid(); cursor.next(), count++) {
                visitor.accept(cursor.key(), cursor.value());
            }
        }
        return count;
    }
}
