package io.moorage.node.replica;

import com.google.protobuf.ByteString;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.extent.ExtentReader;
import io.moorage.node.replica.ExtentDownload.OverloadException;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.stripe.MemberShards;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds corrupt extents by reading them, and downloads those and the {@link MissingExtents} from other nodes. Thread-safe. */
@NullMarked
@SuppressWarnings("ReferenceEquality") // Each new state gets a new Share object, also if it is equal.
final class ExtentRepair implements DownloadPool.Queue {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentRepair.class);

    private final ReplicaParts replica;
    private final MissingExtents missing;
    private final DamagedExtents damaged;
    private final AtomicLong repaired = new AtomicLong();

    ExtentRepair(ReplicaParts replica, MissingExtents missing, DamagedExtents damaged) {
        this.replica = replica;
        this.missing = missing;
        this.damaged = damaged;
    }

    long repaired() {
        return repaired.get();
    }

    /** Reads an extent and verifies its checksums; schedules a download if it is corrupt or unreadable. */
    void read(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink) throws IOException {
        try {
            replica.extents().get().read(key, offset, length, isUncached, sink);
        } catch (ExtentException e) {
            if (e.reason() == ExtentException.Reason.CORRUPT) {
                scheduleRepair(key);
            }
            throw e;
        } catch (IOException e) {
            if (replica.isWorking().getAsBoolean()) {
                scheduleRepair(key);
            }
            throw e;
        }
    }

    /** See {@link Replica#verify}. */
    void verify(ExtentKey extent) throws IOException {
        Share present = replica.share().get();
        Optional<ExtentLocation> stored =
                present.isNothing() ? Optional.empty() : replica.extents().get().find(present.keyOf(extent));
        if (stored.isPresent()) {
            try {
                read(present.keyOf(extent), 0, stored.get().length(), true, (bytes, crc) -> {});
            } catch (IOException e) {
                LOG.warn("group {}: cannot read extent {}: {}", replica.group(), extent, e.toString());
            }
        }
    }

    /** The download looks up the whole extent. A scrub calls this with an open view, and a second one could deadlock. */
    private void scheduleRepair(ExtentKey key) throws IOException {
        damaged.add(key);
        ExtentKey extent = replica.share().get().extentOf(key);
        replica.extents()
                .get()
                .find(key)
                .ifPresent(at -> missing.add(
                        new ExtentRef(extent.volume(), extent.high(), extent.low(), at.length(), at.crc32c()), 0));
    }

    /** Reads the extents again that were found damaged and are not queued. They were repaired, freed, or found before a restart. */
    void recheckDamaged(Share present) {
        Set<ExtentKey> gone = new HashSet<>();
        for (ExtentKey key : damaged.all()) {
            ExtentKey extent = present.extentOf(key);
            try {
                if (!missing.contains(extent) && replica.isWorking().getAsBoolean()) {
                    verify(extent);
                    if (!missing.contains(extent)
                            && !present.isNothing()
                            && replica.isWorking().getAsBoolean()) {
                        gone.add(key);
                    }
                }
            } catch (IOException e) {
                LOG.warn("group {}: cannot look up extent {}: {}", replica.group(), key, e.toString());
            }
        }
        damaged.removeAll(gone);
    }

    /** Starts to download the missing extents that are due. */
    void wake() {
        if (missing.size() > 0) {
            replica.resources().downloads().wake(this);
        }
    }

    @Override
    public Optional<Runnable> takeDue() {
        Optional<MissingExtents.Download> due = replica.isWorking().getAsBoolean() ? missing.next() : Optional.empty();
        return due.map(download -> () -> {
            try {
                download(download);
            } catch (OverloadException e) {
                postpone(download.extent(), e);
            } catch (OutOfMemoryError e) {
                postpone(download.extent(), new OverloadException("this node", e));
            } catch (CallException e) {
                // The members are unknown until the group's log is open.
                LOG.debug("group {}: a download will be repeated: {}", replica.group(), e.getMessage());
            } catch (IOException | RuntimeException e) {
                if (replica.isWorking().getAsBoolean()) {
                    LOG.warn("group {}: a download failed and will be repeated: {}", replica.group(), e.toString());
                }
            } finally {
                missing.attempted(download.extent());
            }
        });
    }

    private void postpone(ExtentRef extent, OverloadException cause) {
        if (missing.postpone(extent, Reasons.of(cause))) {
            LOG.warn("group {}: downloads will be repeated: {}", replica.group(), cause.getMessage());
        }
    }

    private void download(MissingExtents.Download download) throws IOException {
        Share present = replica.share().get();
        ExtentRef extent = replica.find(MissingExtents.key(download.extent())).orElse(null);
        boolean isStored = extent == null || isGood(present, extent) || fetch(present, extent, download.source());
        if (isStored && present == replica.share().get()) {
            missing.remove(download.extent());
            repaired.incrementAndGet();
        } else if (extent != null && !isStored) {
            missing.failed(extent, isHeldInAdvance(extent));
        }
    }

    /** One way to get an extent. Returns whether it has worked. */
    private interface Attempt {
        boolean run() throws IOException;
    }

    /** Tries all ways, also after one has met an overload. Without a source, only members of this group may have the extent. */
    private boolean fetch(Share present, ExtentRef extent, @Nullable ExtentCopy source) throws IOException {
        List<OverloadException> overloads = new ArrayList<>();
        StoredShares shares = replica.extents().get();
        if (source != null && succeeds(() -> shares.download(present, source, false), overloads)) {
            return true;
        }
        ByteString group = GroupId.bytes(replica.group());
        List<Member> others = replica.members().get();
        List<String> addresses = new ArrayList<>(
                present.code() == null
                        ? others.stream().map(Member::getServiceAddress).toList()
                        : MemberShards.addresses(replica.store().get().redundancy(), others));
        String holder = present.code() == null ? "" : addresses.set(present.slot(), "");
        if (!holder.isEmpty() && succeeds(() -> shares.downloadFromOwner(present, extent, group, holder), overloads)) {
            return true;
        }
        Extent id = Extent.newBuilder()
                .setOwnerId(extent.volumeId())
                .setIdHigh(extent.idHigh())
                .setIdLow(extent.idLow())
                .build();
        if (succeeds(() -> shares.download(present, new ExtentCopy(extent, group, id, addresses), true), overloads)
                || succeeds(() -> shares.patch(present, extent, group, addresses), overloads)) {
            return true;
        }
        if (!overloads.isEmpty()) {
            throw overloads.get(0);
        }
        return false;
    }

    private static boolean succeeds(Attempt attempt, List<OverloadException> overloads) throws IOException {
        try {
            return attempt.run();
        } catch (OverloadException e) {
            overloads.add(e);
            return false;
        }
    }

    /** Whether this group logged an extent before its upload or move had ended, so that only the home group knows if it is in use. */
    private boolean isHeldInAdvance(ExtentRef extent) {
        try (Replica.Reading reading = replica.readNow().get()) {
            return reading.view().heldAtMs(extent.volumeId(), extent.idHigh(), extent.idLow()) != 0;
        }
    }

    private boolean isGood(Share present, ExtentRef extent) {
        try {
            if (present.bytesOf(extent) > 0) {
                replica.extents()
                        .get()
                        .read(
                                present.keyOf(MissingExtents.key(extent)),
                                0,
                                present.bytesOf(extent),
                                true,
                                (bytes, crc) -> {});
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
