package io.moorage.backup.replication;

import com.google.common.util.concurrent.Striped;
import io.moorage.backup.FileAttempts;
import io.moorage.backup.replication.ChangedKeys.ChangedKey;
import io.moorage.backup.replication.ReplicationTarget.KeyRefusedException;
import io.moorage.backup.replication.ReplicationTarget.SharedPrefix;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeStore;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.UnsentKey;
import io.moorage.protocol.v1.UnsentKey.Cause;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes single keys of the target equal to the checkpoint of a round, or lists them as unsent. A file that cannot be sent never costs its
 * earlier copy: that stays at the target, also under the former name of a renamed file. Thread-safe.
 */
@NullMarked
final class KeyTransfer {
    /** At least as much as one read of a transfer. */
    private static final int PROBE_BYTES = 4 << 20;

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

    private final Striped<Lock> renaming = Striped.lazyWeakLock(1024);

    /** The set has the new names of renamed files that the round has sent so far. Losing it only sends them twice. */
    KeyTransfer(
            VolumeStore store,
            ReplicationState sender,
            ReplicationTarget target,
            ReplicationState session,
            Set<String> renamed) {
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
        Optional<Entry> now = changed.origin().equals(key) ? put(key, before) : putRenamed(key, changed.origin());
        if (now.isEmpty() && before.isPresent()) {
            // Some stores refuse a key while a part of its path is an object.
            boolean isInTheWay = changed.successor().startsWith(key + "/") || key.startsWith(changed.successor() + "/");
            String successor = isInTheWay || changed.successor().equals(key) ? "" : changed.successor();
            if (StoreLimits.KEY_ORDER.compare(successor, session.getIncoming().getLastKey()) > 0) {
                putRenamed(successor, key);
            }
            delete(key, successor);
        }
        return countSkipped(now) - countSkipped(before);
    }

    /** Sends all bytes of a key, if the checkpoint has it. */
    void resend(String key) throws IOException {
        put(key, Optional.empty());
    }

    /** Tries a listed key again. A long file is not sent up to its damage each time. */
    void retry(UnsentKey listed) throws IOException {
        if (listed.getOffset() > 0 && !isReadableAt(listed.getKey(), listed.getOffset())) {
            unsent.add(listed);
        } else if (put(listed.getKey(), Optional.empty()).isEmpty()) {
            delete(listed.getKey(), listed.getRenamedTo());
        }
    }

    private boolean isReadableAt(String key, long offset) throws IOException {
        try (EntryReader reader = store.open(key, checkpoint).orElse(null)) {
            if (reader != null && offset < reader.entry().getSize()) {
                reader.transferTo(
                        offset,
                        Math.min(PROBE_BYTES, reader.entry().getSize() - offset),
                        OutputStream.nullOutputStream());
            }
            return true;
        } catch (MoorageException e) {
            FileAttempts.checkIsAboutFile(e, store, key, checkpoint);
            return false;
        }
    }

    /** Both names of a renamed file ask for this, in any order. */
    private Optional<Entry> putRenamed(String key, String origin) throws IOException {
        Lock lock = renaming.get(key);
        lock.lock();
        try {
            if (renamed.contains(key)) {
                unsent.remove(key);
                return find(key);
            }
            Optional<Entry> now = put(key, inBase(origin));
            if (now.isPresent() && !failed.contains(key)) {
                renamed.add(key);
            }
            return now;
        } finally {
            lock.unlock();
        }
    }

    /** Sends the checkpoint's entry of a key or lists it, and returns the entry. Does nothing if there is none. */
    private Optional<Entry> put(String key, Optional<Entry> origin) throws IOException {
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
            if (unreadable == null) {
                throw e;
            }
            listDamaged(key, reader.failedOffset, unreadable);
        }
        return Optional.of(entry);
    }

    private void delete(String key, String successor) throws IOException {
        Optional<Cause> obstacle =
                successor.isEmpty() || renamed.contains(successor) ? Optional.empty() : whyUnsent(successor);
        if (obstacle.isPresent()) {
            list(
                    UnsentKey.newBuilder()
                            .setKey(key)
                            .setCause(obstacle.get())
                            .setRenamedTo(successor)
                            .build(),
                    0);
            return;
        }
        try {
            target.delete(session, key);
            unsent.remove(key);
        } catch (KeyRefusedException e) {
            list(refused(key, e), 0);
        }
    }

    private Optional<Cause> whyUnsent(String key) {
        Optional<Entry> entry = find(key);
        return countSkipped(entry) > 0
                ? Optional.of(Cause.CAUSE_SKIPPED)
                : unsent.causeOf(key).filter(cause -> entry.isPresent() || unsent.isListed(key));
    }

    static UnsentKey refused(String key, KeyRefusedException refusal) {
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
        if (!target.knowsUnsent()) {
            throw new IOException(
                    UnsentKeys.describe(key) + "; upgrade the other site, so that the other files are sent meanwhile");
        }
        if (unsent.add(key) || key.getCause() == Cause.CAUSE_SKIPPED) {
            return;
        }
        if (version == 0) {
            throw new IOException(
                    UnsentKeys.describe(key) + "; " + unsent.toProto().getKeysCount()
                            + " other keys are unsent too, so replication waits. Remove the cause; or change these files, remove spec.replicateTo and add it again");
        }
        unsent.addUnlisted(key.getKey(), version);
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
