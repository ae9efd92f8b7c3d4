package io.moorage.client.kv;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.Kv.ChangeQuery;
import io.moorage.client.kv.Kv.KvPage;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The waiting line behind {@link Lock} and {@link Election}. Every process puts a key under a lease; the oldest key is
 * first in line, and its version is the fencing token. Each process watches only the key before its own, so that a
 * release wakes one process instead of all (Hunt et al., "ZooKeeper: Wait-free coordination for Internet-scale
 * systems", 2010, §2.4).
 */
final class LockQueue {
    private static final int PAGE = 500;
    /** Wait of one call for a change of the key before. */
    private static final Duration POLL = Duration.ofSeconds(10);
    /** Wait of one call once the own lease may have expired; after that the place in line is checked. */
    private static final Duration EXPIRED_POLL = Duration.ofSeconds(2);

    private final Kv kv;
    private final LeaseRenewer leases;
    private final String prefix;

    LockQueue(Kv kv, LeaseRenewer leases, String name) {
        this.kv = kv;
        this.leases = leases;
        this.prefix = name + "/";
    }

    /**
     * Joins the line and waits to be first.
     *
     * @param ttl of the lease under which the place is held
     * @param value of the key, visible to the others
     * @return empty if others were still before this process after the wait; its place is given up then
     */
    Optional<Lock.Held> enter(Duration ttl, ByteString value, Duration wait) {
        LeaseRenewer.RenewedLease lease = leases.grant(kv, ttl, CallOptions.DEFAULT);
        boolean done = false;
        try {
            long token = join(lease, value, CallOptions.DEFAULT);
            lease.renewWhile(() -> kv.get(key(lease.id()), CallOptions.DEFAULT.withDeadline(ttl))
                    .filter(own -> own.getEntry().getVersion() == token)
                    .isPresent());
            done = awaitTurn(lease, token, wait, CallOptions.DEFAULT);
            return done ? Optional.of(new Lock.Held(key(lease.id()), lease, token)) : Optional.empty();
        } finally {
            if (!done) {
                lease.close();
            }
        }
    }

    /** Returns the version of the new key, which is both the place in line and the fencing token. */
    private long join(LeaseRenewer.RenewedLease lease, ByteString value, CallOptions call) {
        return kv.put(key(lease.id()), value, new KvPutOptions("", lease.id(), false), call)
                .getEntry()
                .getEntry()
                .getVersion();
    }

    /** Waits until no key is older. @return false if that takes longer than the wait */
    private boolean awaitTurn(LeaseRenewer.RenewedLease lease, long place, Duration wait, CallOptions call) {
        long until = System.nanoTime() + wait.toNanos();
        while (true) {
            List<KeyValue> waiting = waiting(true, call);
            if (waiting.stream().noneMatch(e -> e.getEntry().getVersion() == place)) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_NOT_FOUND,
                        "lease " + lease.id() + " expired while waiting in line for " + prefix + "; try again");
            }
            Optional<KeyValue> before = waiting.stream()
                    .filter(e -> e.getEntry().getVersion() < place)
                    .max(Comparator.comparingLong(e -> e.getEntry().getVersion()));
            if (before.isEmpty()) {
                return true;
            }
            long left = until - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            awaitGone(before.get(), lease, until);
        }
    }

    /** Returns the oldest key: that of the holder or leader. */
    Optional<KeyValue> first(CallOptions call) {
        return waiting(false, call).stream()
                .min(Comparator.comparingLong(e -> e.getEntry().getVersion()));
    }

    /** Whether the line has any key, by a quorum read. */
    boolean isContested() {
        return !waiting(true, CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM))
                .isEmpty();
    }

    /** Other keys below the name, such as those of the lock NAME/42, are not in this line. */
    private boolean isContender(KeyValue found) {
        long lease = found.getEntry().getLeaseId();
        String key = found.getEntry().getKey();
        return lease != 0 && (key.equals(key(lease)) || key.equals(prefix + lease));
    }

    private String key(long lease) {
        return prefix + Long.toHexString(lease);
    }

    private List<KeyValue> waiting(boolean keysOnly, CallOptions call) {
        List<KeyValue> found = new ArrayList<>();
        String after = "";
        do {
            KvPage page = kv.range(prefix, after, PAGE, keysOnly, call);
            page.entries().stream().filter(this::isContender).forEach(found::add);
            after = page.next();
        } while (!after.isEmpty());
        return found;
    }

    /** Returns when the key is deleted, at the end of the wait, or when the own lease may have expired. */
    private void awaitGone(KeyValue entry, LeaseRenewer.RenewedLease lease, long until) {
        String key = entry.getEntry().getKey();
        Position after = Position.after(entry.getEntry().getVersion());
        Watch watch = kv.watch(new ChangeQuery(Optional.of(after), key, PAGE, true));
        try {
            boolean live = true;
            for (long left = until - System.nanoTime(); live && left > 0; left = until - System.nanoTime()) {
                live = lease.isLive();
                Duration most = live ? POLL : EXPIRED_POLL;
                for (Change change : watch.next(Duration.ofNanos(Math.min(left, most.toNanos())))) {
                    if (change.getKey().equals(key)) {
                        return;
                    }
                }
            }
        } catch (MoorageException e) {
            // The watched changes are no longer retained: the caller reads the line again.
            if (e.code() != ErrorCode.ERROR_CODE_COMPACTED) {
                throw e;
            }
        }
    }
}
