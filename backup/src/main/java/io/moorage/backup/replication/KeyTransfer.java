package io.moorage.backup.replication;

import com.google.common.util.concurrent.Striped;
import io.moorage.backup.FileAttempts;
import io.moorage.backup.replication.ChangedKeys.ChangedKey;
import io.moorage.backup.replication.ReplicationTarget.KeyRefusedException;
import io.moorage.backup.replication.ReplicationTarget.SharedPrefix;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.UnsentKey;
import io.moorage.protocol.v1.UnsentKey.Cause;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes single keys of the target equal to the checkpoint of a round, or lists them as unsent. A file that cannot be sent never costs its
 * earlier copy: that stays at the target, also under the former name of a renamed file.
 *
 * <p>The checkpoint keeps a file that a user deletes or replaces. Such an <em>outdated</em> file must not stop the round, because only the
 * next round brings that change. So the round ends without the file, and its checkpoint says so. Abandoning the round instead would cost
 * a bucket a full copy. Thread-safe.
 */
@NullMarked
final class KeyTransfer {
    /** At least as much as one read of a transfer. */
    private static final int PROBE_BYTES = 4 << 20;

    private static final int MAX_RENAMED = 150_000;

    final UnsentKeys unsent;

    private final VolumeStore store;
    /** 0 in a full copy. */
    private final long baseVersion;

    private final CallOptions checkpoint;
    private final ReplicationTarget target;
    private final ReplicationState session;
    private final UnsentKeys unsentInBase;
    private final Set<String> renamed;
    /** The keys that this transfer could not send, whether the list had room or not. */
    private final Set<String> failed = ConcurrentHashMap.newKeySet();

    /** New files that were outdated and found no room in the list, until {@link #takeOmitted} has counted them. */
    private final Set<String> omitted = ConcurrentHashMap.newKeySet();

    /** Whether the round fails at the same position again and again. Any error for an outdated file then counts as a refusal. */
    private final boolean isStuck;

    private final Striped<Lock> renaming = Striped.lazyWeakLock(1024);

    /** The set has the new names of renamed files that the round has sent so far. Losing it only sends them twice. */
    KeyTransfer(
            VolumeStore store,
            ReplicationState sender,
            ReplicationTarget target,
            ReplicationState session,
            Set<String> renamed,
            boolean isStuck) {
        this.isStuck = isStuck;
        this.store = store;
        this.baseVersion = sender.getBase().getVersion();
        this.checkpoint = ChangedKeys.READ.withAsOfVersion(sender.getPending().getVersion());
        this.target = target;
        this.session = session;
        this.unsent = new UnsentKeys(session.getIncoming().getCheckpoint().getUnsent());
        this.unsentInBase = new UnsentKeys(sender.getBase().getUnsent());
        this.renamed = renamed;
    }

    /** Leaves out directories without a marker, and keys with a lease: leases are not replicated, so these keys would never expire. */
    static boolean isReplicated(Entry entry) {
        return entry.getVersion() != 0 && entry.getLeaseId() == 0;
    }

    /** Returns the version of the latest change of an entry that a checkpoint can tell. */
    static long changedAt(Entry entry) {
        return Math.max(entry.getVersion(), entry.getCurrentSince());
    }

    /** Sends a key that has changed since the base. Returns by how much the number of skipped entries changes. */
    int send(ChangedKey changed) throws IOException {
        String key = changed.key();
        Optional<Entry> before = inBase(key);
        Optional<Entry> now = changed.origin().equals(key) && !renamed.contains(key)
                ? put(key, before, changed.successors())
                : putRenamed(key, changed.origin(), changed.successors());
        if (now.isEmpty() && before.isPresent()) {
            // Some stores refuse a key while a part of its path is an object.
            boolean isInTheWay = changed.successor().startsWith(key + "/") || key.startsWith(changed.successor() + "/");
            String successor = isInTheWay || changed.successor().equals(key) ? "" : changed.successor();
            if (StoreLimits.KEY_ORDER.compare(successor, session.getIncoming().getLastKey()) > 0) {
                putRenamed(successor, key, changed.successors());
            }
            Optional<String> damaged = firstDamaged(listedSuccessors(key, changed.successors()));
            if (damaged.isPresent()) {
                unsent.addFormerName(kept(key, Cause.CAUSE_DAMAGED, damaged.get()));
            } else {
                delete(key, successor);
            }
        }
        return countSkipped(now) - countSkipped(before);
    }

    /** Sends all bytes of a key, if the checkpoint has it. */
    void resend(String key) throws IOException {
        put(key, Optional.empty(), Map.of());
    }

    /** Tries a listed key again. A long file is not sent up to its damage each time. */
    void retry(UnsentKey listed) throws IOException {
        if (listed.getOffset() > 0 && !isReadableAt(listed.getKey(), listed.getOffset(), PROBE_BYTES)) {
            unsent.add(listed);
        } else if (put(listed.getKey(), Optional.empty(), Map.of()).isEmpty()) {
            delete(listed.getKey(), listed.getRenamedTo());
        }
    }

    /** Returns the keys that the file may have now for whose sake an earlier round has kept a key. */
    private List<String> listedSuccessors(String key, Map<String, String> successors) {
        String listed = unsent.get(key).getRenamedTo();
        // A standby can rename its copy of a damaged file.
        boolean hasArrived = baseVersion != 0
                && unsentInBase.causeOf(listed).isEmpty()
                && unsent.causeOf(listed).isEmpty();
        return listed.isEmpty() || unsent.get(key).getCause() != Cause.CAUSE_DAMAGED || hasArrived
                ? List.of()
                : List.of(successors.getOrDefault(listed, ""), listed);
    }

    /** Reads files, also under their later names, until one is damaged. Sending them instead would need an order, but renames form cycles. */
    private Optional<String> firstDamaged(List<String> keys) throws IOException {
        Set<String> seen = new HashSet<>();
        for (String first : keys) {
            for (String key = first;
                    !key.isEmpty() && seen.add(key);
                    key = unsent.get(key).getRenamedTo()) {
                if (!renamed.contains(key) && !isReadableAt(key, unsent.get(key).getOffset(), Long.MAX_VALUE)) {
                    return Optional.of(key);
                }
            }
        }
        return Optional.empty();
    }

    /** Lists and returns the entry of a key, if sending it would overwrite the copy of a damaged file that has been renamed. */
    private Optional<Entry> holdBack(String key, Map<String, String> successors) throws IOException {
        List<String> candidates = new ArrayList<>(listedSuccessors(key, successors));
        String successor = successors.getOrDefault(key, key);
        if (!successor.equals(key) && inBase(key).isPresent()) {
            candidates.add(successor);
        }
        Optional<Entry> entry = candidates.isEmpty() ? Optional.empty() : find(key);
        String damaged = entry.isEmpty() ? key : firstDamaged(candidates).orElse(key);
        if (damaged.equals(key)) {
            return Optional.empty();
        }
        list(kept(key, Cause.CAUSE_DAMAGED, damaged), 0);
        return entry;
    }

    private static UnsentKey kept(String key, Cause cause, String successor) {
        return UnsentKey.newBuilder()
                .setKey(key)
                .setCause(cause)
                .setRenamedTo(successor)
                .build();
    }

    private boolean isReadableAt(String key, long offset, long length) throws IOException {
        try (EntryReader reader = store.open(key, checkpoint).orElse(null)) {
            if (reader != null && offset < reader.entry().getSize()) {
                reader.transferTo(
                        offset, Math.min(length, reader.entry().getSize() - offset), OutputStream.nullOutputStream());
            }
            return true;
        } catch (MoorageException e) {
            FileAttempts.checkIsAboutFile(e, store, key, checkpoint);
            return false;
        }
    }

    /** Both names of a renamed file ask for this, in any order. */
    private Optional<Entry> putRenamed(String key, String origin, Map<String, String> successors) throws IOException {
        Lock lock = renaming.get(key);
        lock.lock();
        try {
            if (renamed.contains(key)) {
                unsent.remove(key);
                return find(key);
            }
            Optional<Entry> now = put(key, inBase(origin), successors);
            if (now.isPresent() && !failed.contains(key) && renamed.size() < MAX_RENAMED) {
                renamed.add(key);
            }
            return now;
        } finally {
            lock.unlock();
        }
    }

    /** Sends the checkpoint's entry of a key or lists it, and returns the entry. Does nothing if there is none. */
    private Optional<Entry> put(String key, Optional<Entry> origin, Map<String, String> successors) throws IOException {
        Optional<Entry> held = holdBack(key, successors);
        if (held.isPresent()) {
            return held;
        }
        EntryReader opened;
        try {
            opened = store.open(key, checkpoint).orElse(null);
        } catch (MoorageException e) {
            return listDamaged(key, 0, e);
        }
        if (opened == null) {
            return Optional.empty();
        }
        WatchedReader reader = new WatchedReader(opened);
        Entry entry = reader.entry();
        try (reader) {
            if (!isReplicated(entry)) {
                return Optional.empty();
            } else if (target.canStore(entry)) {
                target.put(
                        session,
                        reader,
                        origin.map(former -> sharedPrefix(former, entry)).orElse(SharedPrefix.NONE));
                unsent.remove(key);
            } else {
                unsent.remove(key);
                list(
                        UnsentKey.newBuilder()
                                .setKey(key)
                                .setCause(Cause.CAUSE_SKIPPED)
                                .build(),
                        0);
            }
        } catch (KeyRefusedException e) {
            list(refused(key, e), 0);
        } catch (IOException | RuntimeException e) {
            MoorageException unreadable = reader.failure;
            if (unreadable != null) {
                listDamaged(key, reader.failedOffset, unreadable);
            } else if (isStuck && !Thread.currentThread().isInterrupted() && isOutdated(entry)) {
                target.abandon(entry);
                list(refused(key, e), 0);
            } else {
                throw e;
            }
        }
        return Optional.of(entry);
    }

    /** Deletes a key at the target, unless its successor is unsent; "" stands for none. */
    void delete(String key, String successor) throws IOException {
        Optional<Cause> obstacle =
                successor.isEmpty() || renamed.contains(successor) ? Optional.empty() : whyUnsent(successor);
        if (obstacle.isPresent()) {
            unsent.addFormerName(kept(key, obstacle.get(), successor));
            return;
        }
        try {
            target.delete(session, key, () -> deleteMarker(key));
            unsent.remove(key);
        } catch (KeyRefusedException e) {
            list(refused(key, e), 0);
        }
    }

    /** A checkpoint keeps no delete markers. So this finds the marker of a key only if no later version has followed it. */
    private Optional<Entry> deleteMarker(String key) {
        return store.versions()
                .find(key, VersionedStore.newest(), ChangedKeys.READ)
                .deleteMarker()
                .filter(marker -> marker.getVersion() <= checkpoint.asOfVersion());
    }

    private Optional<Cause> whyUnsent(String key) {
        Optional<Entry> entry = find(key);
        return countSkipped(entry) > 0
                ? Optional.of(Cause.CAUSE_SKIPPED)
                : unsent.causeOf(key).filter(cause -> entry.isPresent() || unsent.isListed(key));
    }

    private static UnsentKey refused(String key, Exception refusal) {
        return UnsentKey.newBuilder()
                .setKey(key)
                .setCause(Cause.CAUSE_REFUSED)
                .setDetail(Reasons.of(refusal))
                .build();
    }

    private Optional<Entry> listDamaged(String key, long offset, MoorageException failure) throws IOException {
        FileAttempts.checkIsAboutFile(failure, store, key, checkpoint);
        Optional<Entry> entry = find(key);
        if (entry.isPresent()) {
            list(
                    UnsentKey.newBuilder()
                            .setKey(key)
                            .setCause(Cause.CAUSE_DAMAGED)
                            .setOffset(offset)
                            .setDetail(Reasons.of(failure))
                            .build(),
                    changedAt(entry.get()));
        }
        return entry;
    }

    /** The version is that of a damaged file, and otherwise 0. */
    private void list(UnsentKey key, long version) throws IOException {
        failed.add(key.getKey());
        if (unsent.add(key) || key.getCause() == Cause.CAUSE_SKIPPED) {
            return;
        }
        if (version != 0) {
            unsent.addUnlisted(key.getKey(), version);
        } else {
            listBeyondLimit(key);
        }
    }

    /** Stops the round, unless this key or enough of the listed keys no longer need a place in the list. */
    private void listBeyondLimit(UnsentKey key) throws IOException {
        Optional<Entry> file = key.getRenamedTo().isEmpty() ? find(key.getKey()) : Optional.empty();
        if (file.isPresent() && isOutdated(file.get())) {
            unsent.addUnlisted(key.getKey(), changedAt(file.get()));
            if (inBase(key.getKey()).isEmpty()) {
                omitted.add(key.getKey());
            }
            return;
        }
        List<UnsentKey> others = unsent.toProto().getKeysList();
        for (UnsentKey other : others) {
            unlistIfOutdated(other);
            if (unsent.add(key)) {
                return;
            }
        }
        throw new IOException(
                UnsentKeys.describe(key) + "; " + others.size()
                        + " other keys are unsent too, so replication waits. Remove the cause"
                        + (file.isPresent()
                                ? " at the target, or rename the files that it refuses. It lacks these files, so save them before you replace or delete them"
                                : "; or save the target's copies of damaged files, change the unsent files, remove spec.replicateTo and add it again"));
    }

    /** Moves an outdated file from the list into the range. Drops a key whose deletion this round has yet to send. */
    private void unlistIfOutdated(UnsentKey listed) throws IOException {
        String key = listed.getKey();
        if (!listed.getRenamedTo().isEmpty() || !UnsentKeys.isRetried(listed)) {
            return;
        }
        Optional<Entry> file = find(key);
        boolean mayUnlist = file.isPresent()
                ? isOutdated(file.get())
                : StoreLimits.KEY_ORDER.compare(key, session.getIncoming().getLastKey()) > 0
                        && inBase(key).isPresent();
        // Another thread may have tried the key meanwhile.
        synchronized (unsent) {
            if (mayUnlist && unsent.get(key).equals(listed) && (file.isPresent() || !failed.contains(key))) {
                file.ifPresent(entry -> unsent.addUnlisted(key, changedAt(entry)));
                unsent.remove(key);
            }
        }
    }

    private boolean isOutdated(Entry inCheckpoint) {
        return store.stat(inCheckpoint.getKey(), ChangedKeys.READ)
                .filter(present -> changedAt(present) == changedAt(inCheckpoint))
                .isEmpty();
    }

    /** Returns true, once, for a new file that was outdated and found no room in the list. */
    boolean takeOmitted(String key) {
        return omitted.remove(key);
    }

    private int countSkipped(Optional<Entry> entry) {
        return entry.isPresent() && !target.canStore(entry.get()) ? 1 : 0;
    }

    /** Returns the checkpoint's entry of a key. */
    Optional<Entry> find(String key) {
        return store.stat(key, checkpoint).filter(KeyTransfer::isReplicated);
    }

    private Optional<Entry> inBase(String key) {
        CallOptions base = ChangedKeys.READ.withAsOfVersion(baseVersion);
        try (EntryReader reader =
                baseVersion == 0 ? null : store.open(key, base).orElse(null)) {
            return Optional.ofNullable(reader).map(EntryReader::entry).filter(KeyTransfer::isReplicated);
        } catch (MoorageException e) {
            FileAttempts.checkIsAboutFile(e, store, key, base);
            return store.stat(key, base).filter(KeyTransfer::isReplicated);
        }
    }

    /** Extents never change, so equal ones prove equal bytes. Renames, copies, appends and changes of attributes keep them. */
    private SharedPrefix sharedPrefix(Entry origin, Entry entry) {
        if (unsentInBase.causeOf(origin.getKey()).isPresent()) {
            // The target may have other bytes under that key.
            return SharedPrefix.NONE;
        }
        int extents = Math.min(origin.getExtentsCount(), entry.getExtentsCount());
        long length = 0;
        for (int i = 0; i < extents && origin.getExtents(i).equals(entry.getExtents(i)); i++) {
            length += entry.getExtents(i).getLength();
        }
        return new SharedPrefix(origin.getKey(), length);
    }

    /** Remembers a failed read, which HTTP clients report as a failure of their request. */
    private static final class WatchedReader implements EntryReader {
        private final EntryReader reader;
        private volatile @Nullable MoorageException failure;
        private volatile long failedOffset;

        WatchedReader(EntryReader reader) {
            this.reader = reader;
        }

        @Override
        public Entry entry() {
            return reader.entry();
        }

        @Override
        public void transferTo(long offset, long length, OutputStream out) throws IOException {
            try {
                reader.transferTo(offset, length, out);
            } catch (MoorageException e) {
                failedOffset = offset;
                failure = e;
                throw e;
            }
        }

        @Override
        public void close() {
            reader.close();
        }
    }
}
