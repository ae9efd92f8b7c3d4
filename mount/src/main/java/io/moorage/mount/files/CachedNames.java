package io.moorage.mount.files;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import io.moorage.mount.files.MetadataCache.FileKey;
import io.moorage.mount.files.MetadataCache.Lease;
import io.moorage.mount.files.MetadataCache.NameKey;
import io.moorage.mount.files.MetadataCache.Named;
import io.moorage.mount.linux.Errno;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.NameLease;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The names that a mount has seen, and whether it may answer a lookup by them. It may while it has a {@link NameLease} of their directory:
 * the cluster acknowledges no change of such a name before the lease has ended. Times are of the mount's clock. Thread-safe.
 */
@NullMarked
final class CachedNames {
    /** After this time a contended name is looked up without its bytes again. A call that is slower can fail with ESTALE. */
    private static final long CONTENDED_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final MountContext mount;
    private final MetadataCache cache;
    private final Object token;
    private final Freshness freshness;

    /** The names that this mount is changing. Its own changes do not wait for its leases. */
    private final Multiset<NameKey> changing = ConcurrentHashMultiset.create();

    private volatile long holder;
    private volatile long distrustedAt = Long.MIN_VALUE;

    /** The token stands for the mount in the cache. */
    CachedNames(MountContext mount, MetadataCache cache, Object token, Freshness freshness) {
        this.mount = mount;
        this.cache = cache;
        this.token = token;
        this.freshness = freshness;
        this.holder = newHolder();
    }

    private long newHolder() {
        String unique = mount.facts().incarnation() + " " + mount.counters().nextSequence();
        return ByteBuffer.wrap(Hashes.sha256(unique)).getLong();
    }

    NameKey key(long directory, String name) {
        return new NameKey(token, directory, name);
    }

    /** Returns a request whose answer is the latest, and may have a lease. */
    MountRequest.Builder newRequest() {
        return mount.isImmutable()
                ? MountRequest.newBuilder()
                : MountRequest.newBuilder().setNeedsLatest(true).setNameHolder(holder);
    }

    /** Takes the lease of an answer. Returns its id; 0 if there is none. */
    long takeLease(long directory, MountResponse answer, long askedAt) {
        NameLease lease = answer.getNameLease();
        if (answer.hasNameLease()) {
            cache.leases
                    .asMap()
                    .merge(
                            new FileKey(token, directory),
                            new Lease(lease.getId(), askedAt + TimeUnit.MILLISECONDS.toNanos(lease.getDurationMs())),
                            (known, seen) -> known.until() > seen.until() ? known : seen);
        }
        return lease.getId();
    }

    /** Returns the id of a directory's last lease. It also covers the names that this mount adds afterwards. */
    long lastLeaseId(long directory) {
        Lease lease = cache.leases.getIfPresent(new FileKey(token, directory));
        return lease == null ? 0 : lease.id();
    }

    /** A late answer must not displace a newer one: a rename would not keep the open file that it replaces. */
    void add(NameKey name, Named file) {
        cache.names.asMap().merge(name, file, (known, seen) -> known.askedAt() > seen.askedAt() ? known : seen);
    }

    void addAbsent(NameKey name) {
        cache.names.put(name, new Named(0, 0, 0));
    }

    /** Returns the file that last had a name, however long ago. Its id is 0 if the name did not exist. */
    @Nullable
    Named last(NameKey name) {
        return cache.names.getIfPresent(name);
    }

    /** Returns the file that has a name now; 0 if only the cluster can tell. */
    long present(NameKey name) {
        Named named = last(name);
        // In this order, because a change is noted before it leaves the set.
        if (named == null || changing.contains(name) || !freshness.isFresh(numberOf(name), named.askedAt(), true)) {
            return 0;
        }
        return mount.isImmutable() || isLeased(name, named) ? named.id() : 0;
    }

    private boolean isLeased(NameKey name, Named named) {
        Lease lease = cache.leases.getIfPresent(new FileKey(token, name.directory()));
        return lease != null
                && lease.id() == named.leaseId()
                && named.askedAt() > distrustedAt
                && mount.clock().nanos() < lease.until();
    }

    private static long numberOf(NameKey name) {
        return name.directory() * 0x1_0000_01B3L + name.name().hashCode();
    }

    /** Runs a change by this mount that takes names from their files. */
    MountResponse change(List<NameKey> names, MountRequest.Builder request, Supplier<MountResponse> call) {
        changing.addAll(names);
        try {
            request.setNameHolder(holder);
            return call.get();
        } catch (RuntimeException | OutOfMemoryError e) {
            if (!(e instanceof Errno errno) || errno.number() == Errno.EINTR || errno.number() == Errno.EIO) {
                // The change may yet take effect, and must then wait for this mount as for any other.
                holder = newHolder();
                distrust();
            }
            throw e;
        } finally {
            for (NameKey name : names) {
                freshness.changed(numberOf(name));
                changing.remove(name);
            }
        }
    }

    /** Makes the next lookup of each name ask the cluster. */
    void distrust() {
        distrustedAt = mount.clock().nanos();
    }

    /** See {@link ReplacedFiles}. */
    void contend(NameKey name) {
        cache.contended.put(name, mount.clock().nanos() + CONTENDED_NANOS);
    }

    boolean isContended(NameKey name) {
        Long until = cache.contended.getIfPresent(name);
        return until != null && mount.clock().nanos() < until;
    }
}
