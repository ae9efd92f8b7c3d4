package io.moorage.node.replica;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.replica.AuditPosition.Part;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares all extents of a replica with its state, page by page, to find missing and unreferenced extents that applying the log has not
 * reported. The audit normally advances by one page in each {@link #round}, and continues after a restart. It runs at full speed, and from the beginning, while the replica
 * does not know which extents it lacks. After a restart, an {@link Inventory} usually tells that.
 *
 * <p>Thread-safe. The monitor is held while the state is read, so the apply thread may call only {@link #forget} and {@link #hurry}.
 */
@NullMarked
@SuppressWarnings("ReferenceEquality") // Each new state gets a new Share object, also if it is equal.
final class ReplicaAudit {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaAudit.class);

    /** Records that an audit at full speed compares before the other replicas of the node get their turn. */
    private static final int PAGE = 2000;

    private final ReplicaParts replica;
    private final MissingExtents missing;
    private final ExtentRepair repair;
    private final Supplier<ExtentReaper> reaper;
    private final AtomicBoolean isAuditQueued = new AtomicBoolean();

    private volatile Consumer<StoreIoException> onFailure = failure -> {};

    /** The share of which {@link #missing} knows all that the replica lacks; null if there is none. */
    private volatile @Nullable Share audited;

    /** Why the last attempt has failed; null if it has succeeded. */
    private volatile @Nullable Throwable lastFailure;

    private AuditPosition position = AuditPosition.END;
    private AuditPosition savedPosition = AuditPosition.END;
    private boolean isAuditDue;
    private boolean hasBeenInDoubt;

    /** The share for which the running audit has looked from its beginning; null if it was resumed. */
    private @Nullable Share auditedFromStart;

    /** Where the search for extents that did not fit into {@link #missing} continues. */
    private @Nullable ExtentKey refillAfter;

    ReplicaAudit(ReplicaParts replica, MissingExtents missing, ExtentRepair repair, Supplier<ExtentReaper> reaper) {
        this.replica = replica;
        this.missing = missing;
        this.repair = repair;
        this.reaper = reaper;
    }

    /** The listener learns that an audit could not read the state. */
    void onFailure(Consumer<StoreIoException> listener) {
        onFailure = listener;
    }

    /** Reads where the audit stood before the start. */
    synchronized void load() throws IOException {
        savedPosition = AuditPosition.read(replica.extents().get().notes());
        position = savedPosition;
        isAuditDue = position.part() == Part.NONE;
    }

    /** Compares one page in the background. */
    void resume() {
        replica.resources().maintenance().execute(() -> audit(PAGE, false));
    }

    /** Whether the replica knows which extents of its present state and slot it lacks, from an audit or an inventory. */
    boolean knowsWhatIsMissing() {
        return knowsWhatIsMissing(replica.share().get());
    }

    boolean knowsWhatIsMissing(Share share) {
        return audited == share;
    }

    void forget() {
        audited = null;
    }

    /** Lets an inventory stand in for an audit. One that has begun meanwhile may have failed, or forgotten an overflow. */
    synchronized void trustInventory(Share present) {
        if (!hasBeenInDoubt && present == replica.share().get()) {
            repair.recheckDamaged(present);
            audited = present;
        }
    }

    /** Compares so many records, or hurries if that is needed. While a replay of the log may still lead to the inventory, it does not hurry. */
    synchronized void round(boolean beginsAudit, int records, boolean awaitsReplay) throws IOException {
        isAuditDue |= beginsAudit;
        if (knowsWhatIsMissing() ? missing.needsAudit() : !awaitsReplay) {
            hurry();
        } else {
            audit(records, false);
        }
        if (!position.equals(savedPosition)) {
            position.write(replica.extents().get().notes());
            savedPosition = position;
        }
    }

    /** @throws IOException if the last attempt of a working replica has failed */
    void checkLastAttempt() throws IOException {
        Throwable last = lastFailure;
        if (last != null && replica.isWorking().getAsBoolean()) {
            throw new IOException("the audit of extents fails: " + Reasons.of(last), last);
        }
    }

    /** Lets the audit run at full speed until the replica knows what it lacks. */
    void hurry() {
        if (isAuditQueued.compareAndSet(false, true)) {
            try {
                replica.resources().maintenance().execute(() -> {
                    isAuditQueued.set(false);
                    if (audit(PAGE, true) && !knowsWhatIsMissing()) {
                        hurry();
                    }
                });
            } catch (OutOfMemoryError e) {
                // No thread could start. The next round tries again.
                isAuditQueued.set(false);
            }
        }
    }

    /**
     * Compares the next page of extents, if an audit is under way or due. Returns false if that has failed, or the replica has stopped.
     *
     * @param isHurried whether to give up a running audit that cannot tell what the replica lacks
     */
    private boolean audit(int records, boolean isHurried) {
        synchronized (this) {
            Share present = replica.share().get();
            try {
                if (!replica.isWorking().getAsBoolean()) {
                    return false;
                }
                if (isHurried && audited == present && missing.needsAudit()) {
                    refill(present);
                }
                boolean canTell = position.part() == Part.REFERENCED && auditedFromStart == present;
                if (isHurried ? audited != present && !canTell : isAuditDue && position.part() == Part.NONE) {
                    beginAudit(present);
                }
                if (position.part() == Part.REFERENCED) {
                    auditReferenced(present, records);
                }
                if (position.part() == Part.STORED) {
                    auditStored(present, records);
                }
                repair.wake();
                lastFailure = null;
                return true;
            } catch (RuntimeException | OutOfMemoryError e) {
                lastFailure = e;
                audited = null;
                hasBeenInDoubt = true;
                position = AuditPosition.END;
                if (e instanceof StoreIoException unreadable) {
                    onFailure.accept(unreadable);
                }
                if (replica.isWorking().getAsBoolean()) {
                    LOG.warn(
                            "group {}: audit of extents failed and will be repeated: {}",
                            replica.group(),
                            e.toString());
                }
                return false;
            }
        }
    }

    private void beginAudit(Share present) {
        isAuditDue = false;
        position = AuditPosition.START;
        auditedFromStart = present;
        if (audited != present) {
            hasBeenInDoubt |= missing.hasOverflown();
            missing.clearOverflow();
            refillAfter = null;
        }
        repair.recheckDamaged(present);
    }

    private void auditReferenced(Share present, int records) {
        // Extents that did not fit are counted once.
        boolean isCounted = audited == present && missing.hasOverflown();
        ExtentKey last =
                isCounted ? null : findLacking(present, position.after(), records, each -> missing.add(each, 0));
        position = new AuditPosition(last == null ? Part.STORED : Part.REFERENCED, last);
        if (last == null && auditedFromStart == present) {
            audited = present;
        }
    }

    /** Fills {@link #missing} with extents that did not fit. After the last of them, an audit has to confirm that there are no others. */
    private void refill(Share present) {
        while (audited == present
                && missing.hasRoomFor(PAGE)
                && replica.isWorking().getAsBoolean()) {
            refillAfter = findLacking(present, refillAfter, PAGE, missing::addOverflown);
            if (refillAfter == null) {
                audited = null;
                position = AuditPosition.END;
            }
        }
    }

    /** Looks up a page of the state's extents. Returns where to continue, or null at the end. */
    private @Nullable ExtentKey findLacking(
            Share present, @Nullable ExtentKey after, int records, Consumer<ExtentRef> lacking) {
        byte[] from = after == null ? new byte[0] : Keys.extent(after.volume(), after.high(), after.low());
        try (Replica.Reading reading = replica.readNow().get()) {
            return reading.view()
                    .forEachExtentAfter(from, records, extent -> {
                        try {
                            if (replica.lacks(present, extent)) {
                                lacking.accept(extent);
                            }
                            return true;
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    })
                    .map(ByteBuffer::wrap)
                    .map(last -> new ExtentKey(last.getLong(), last.getLong(), last.getLong()))
                    .orElse(null);
        }
    }

    private void auditStored(Share present, int records) {
        Map<ExtentKey, ExtentLocation> page = new LinkedHashMap<>();
        replica.extents().get().forEachAfter(position.after(), (key, location) -> {
            page.put(key, location);
            return page.size() < records;
        });
        ExtentKey last = null;
        Versions.Position state = replica.store().get().position();
        try (Replica.Reading reading = replica.readNow().get()) {
            for (Map.Entry<ExtentKey, ExtentLocation> stored : page.entrySet()) {
                last = stored.getKey();
                if (!replica.isNeeded(reading.view(), last) && canJudge(present, state.timeMs(), stored.getValue())) {
                    reaper.get().unreferenced(last, stored.getValue(), state.version());
                }
            }
        } catch (IOException e) {
            LOG.warn(
                    "group {}: some unreferenced extents stay until the next audit: {}", replica.group(), e.toString());
        }
        position = page.size() < records ? AuditPosition.END : new AuditPosition(Part.STORED, last);
    }

    /**
     * A new replica may have kept the shards of a former one, while its state is still empty or old. Such a state must not free them,
     * so their grace runs by the group's time.
     */
    private boolean canJudge(Share present, long stateMs, ExtentLocation location) {
        return present.code() == null
                || stateMs - location.createdMs()
                        > replica.resources().extentOptions().orphanGrace().toMillis();
    }
}
