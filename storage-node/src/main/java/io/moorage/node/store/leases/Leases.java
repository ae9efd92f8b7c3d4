package io.moorage.node.store.leases;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultimap;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.EntryContext;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.state.Volumes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.memory.SharedLimit;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Exclusion;
import io.moorage.protocol.v1.ExpireLeases;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.KeepLeaseAlive;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.LeaseResult;
import io.moorage.protocol.v1.RevokeLease;
import io.moorage.protocol.v1.SessionState;
import io.moorage.protocol.v1.SweepResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The leases of a group's volumes, and the commands on them. Keys can be attached to a lease, and are deleted in one step with it.
 * The leases are in memory and in the store, the attached keys only in the store. Used by the apply thread only.
 *
 * <p>A lease expires by lease time ({@code Versions.Position}), and its keys disappear when the leader's command EXPIRE_LEASES
 * is applied. So it ends at the same log entry on every replica. Between the two, no key can be attached to it and it cannot be
 * renewed.
 */
public final class Leases implements EntryContext.LeasedKeys {
    /** A lease, ordered by expiry. */
    public record Due(long expiresAtMs, long volume, long id) implements Comparable<Due> {
        @Override
        public int compareTo(Due other) {
            int order = Long.compare(expiresAtMs, other.expiresAtMs);
            order = order != 0 ? order : Long.compare(volume, other.volume);
            return order != 0 ? order : Long.compare(id, other.id);
        }
    }

    private record Id(long volume, long id) {}

    private static final TreeMultimap<String, Long> NONE_DORMANT = TreeMultimap.create();

    private final Map<Id, Lease> leases = new HashMap<>();
    private final TreeSet<Due> due = new TreeSet<>();
    /** How many leases each user has. Only looked up. */
    private final Multiset<String> users = HashMultiset.create();

    /** How many open files without a name each volume has. They are the keys of its mounts' sessions. Only looked up. */
    private final Multiset<Long> unnamedFiles = HashMultiset.create();

    /** The exclusive sessions by volume and held directory. */
    private final Map<Long, NavigableMap<String, Lease>> exclusive = new HashMap<>();

    /** The ids of the {@link DormantSessions} by volume and mounted directory. */
    private final Map<Long, TreeMultimap<String, Long>> dormant = new HashMap<>();

    public static Leases load(KeyValueReader store, Volumes volumes) {
        Leases leases = new Leases();
        volumes.all().forEach(volume -> leases.load(store, volume.id));
        return leases;
    }

    public void load(KeyValueReader store, long volume) {
        try (Cursor cursor = store.range(Family.LEASES, Keys.from(volume), Keys.to(volume))) {
            while (cursor.valid()) {
                Lease lease = Invariant.parse("a lease", Lease.parser(), cursor.value());
                add(volume, lease);
                // Skips the keys attached to it.
                cursor.seek(Keys.lease(volume, lease.getId() + 1));
            }
        }
    }

    /** Removes the leases of a volume from memory only, so that they do not expire in this group. */
    public void unload(long volume) {
        leases.keySet().stream().filter(id -> id.volume == volume).toList().forEach(id -> remove(volume, id.id));
    }

    /** Returns the lease that expires first, or null if there is none. */
    public Due first() {
        return due.isEmpty() ? null : due.first();
    }

    /** @throws Refusal NOT_FOUND if the lease was revoked or has expired */
    public Lease requireLive(CommandContext context, VolumeState volume, long id) {
        Lease lease = leases.get(new Id(volume.id, id));
        if (lease == null
                || lease.getExpiresAtMs() <= context.leaseMs()
                || !lease.getHolder().isEmpty()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_NOT_FOUND,
                    "there is no lease " + id + " in volume '" + volume.spec.getName()
                            + "'; it ran out, or was revoked: grant a new one");
        }
        return lease;
    }

    /** Returns the session of a mount; null if it has ended or belongs to another holder. */
    public Lease session(CommandContext context, VolumeState volume, long id, ByteString holder) {
        Lease lease = leases.get(new Id(volume.id, id));
        if (lease == null || !lease.getHolder().equals(holder)) {
            return null;
        }
        boolean lasts = context.format() < StoreFormat.DORMANT_SESSIONS
                ? lease.getExpiresAtMs() > context.leaseMs()
                : lease.getState() != SessionState.SESSION_STATE_FORFEITED;
        return lasts ? lease : null;
    }

    /** Returns the default instance if there is no such lease. */
    public Lease find(long volume, long id) {
        return leases.getOrDefault(new Id(volume, id), Lease.getDefaultInstance());
    }

    /** Returns how many open files without a name count for the quota. */
    @Override
    public int unnamedFiles(CommandContext context, VolumeState volume) {
        return context.format() < StoreFormat.UNNAMED_QUOTA ? 0 : unnamedFiles.count(volume.id);
    }

    private static int unnamedFilesOf(Lease lease) {
        return lease.getHolder().isEmpty() ? 0 : lease.getKeys();
    }

    /** Callers must not change the result. */
    TreeMultimap<String, Long> dormant(long volume) {
        return dormant.getOrDefault(volume, NONE_DORMANT);
    }

    public void update(CommandContext context, long volume, Lease.Builder lease) {
        put(context.transaction(), volume, lease.build());
    }

    /** Returns the active exclusive sessions of a volume by their directories, also those that {@link #expire} has yet to reach. */
    public NavigableMap<String, Lease> exclusive(long volume) {
        return exclusive.getOrDefault(volume, Collections.emptyNavigableMap());
    }

    public void setExclusion(CommandContext context, VolumeState volume, long session, Exclusion exclusion) {
        put(
                context.transaction(),
                volume.id,
                leases.get(new Id(volume.id, session)).toBuilder()
                        .setExclusion(exclusion)
                        .build());
    }

    public void renew(LeaseContext context, VolumeState volume, Lease session) {
        put(context.transaction(), volume.id, renewed(context, context.dormant().revived(session)));
    }

    public void countLockedFiles(CommandContext context, VolumeState volume, Lease session, int more) {
        put(
                context.transaction(),
                volume.id,
                session.toBuilder()
                        .setLockedFiles(session.getLockedFiles() + more)
                        .build());
    }

    public LeaseResult grant(CommandContext context, VolumeState volume, GrantLease grant) {
        return grant(context, volume, grant.getTtlMs(), ByteString.EMPTY, grant.getUser());
    }

    /** @param holder empty, unless the lease is the session of a mount */
    public LeaseResult grant(CommandContext context, VolumeState volume, long ttlMs, ByteString holder, String user) {
        boolean hasShares = context.format() >= StoreFormat.RULES;
        if (hasShares
                ? !SharedLimit.admits(StoreLimits.MAX_LEASES, leases.size(), users.count(user))
                : leases.size() >= StoreLimits.MAX_LEASES) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                    "there are " + leases.size() + " leases in this group, and no more are allowed: attach more"
                            + " keys to one lease, or revoke some");
        }
        Lease lease = Lease.newBuilder()
                .setId(
                        holder.isEmpty()
                                ? volume.newLeaseId(context, id -> leases.containsKey(new Id(volume.id, id)))
                                : context.version())
                .setTtlMs(ttlMs)
                .setExpiresAtMs(context.leaseMs() + ttlMs)
                .setHolder(holder)
                .setUser(hasShares ? user : "")
                .build();
        put(context.transaction(), volume.id, lease);
        return result(context, lease, 0);
    }

    public LeaseResult keepAlive(CommandContext context, VolumeState volume, KeepLeaseAlive keep) {
        Lease renewed = renewed(context, requireLive(context, volume, keep.getLeaseId()));
        put(context.transaction(), volume.id, renewed);
        return result(context, renewed, 0);
    }

    private static Lease renewed(CommandContext context, Lease lease) {
        return lease.toBuilder()
                .setExpiresAtMs(context.leaseMs() + lease.getTtlMs())
                .build();
    }

    public LeaseResult revoke(LeaseContext context, CurrentEntries entries, VolumeState volume, RevokeLease revoke) {
        Lease lease = leases.get(new Id(volume.id, revoke.getLeaseId()));
        return lease == null || !lease.getHolder().isEmpty()
                ? LeaseResult.getDefaultInstance()
                : result(context, lease, end(context, entries, volume, lease));
    }

    /** Ends expired leases, up to a number of leases or about {@link StoreLimits#MAX_LEASE_KEYS} deleted keys. */
    public SweepResult expire(LeaseContext context, CurrentEntries entries, ExpireLeases expire) {
        int ended = 0;
        int deleted = 0;
        Due first = first();
        while (first != null
                && first.expiresAtMs() <= context.leaseMs()
                && ended < expire.getLimit()
                && deleted < StoreLimits.MAX_LEASE_KEYS) {
            VolumeState volume = context.volumes().byId(first.volume());
            Invariant.check(volume != null, "a lease of a volume that is not there");
            Lease lease = leases.get(new Id(first.volume(), first.id()));
            if (volume.isBeingRestored() || context.exclusions().holdsKeyOf(volume, lease)) {
                // Its keys cannot be deleted now.
                put(context.transaction(), volume.id, renewed(context, lease));
            } else if (!context.dormant().suspend(volume, lease)) {
                deleted += end(context, entries, volume, lease) + lease.getLockedFiles();
            }
            ended++;
            first = first();
        }
        return SweepResult.newBuilder()
                .setFreed(ended)
                .setMore(first != null && first.expiresAtMs() <= context.leaseMs())
                .build();
    }

    /** Removes a lease and its locks, and deletes its keys. Returns how many were deleted. */
    public int end(LeaseContext context, CurrentEntries entries, VolumeState volume, Lease lease) {
        remove(volume.id, lease.getId());
        context.transaction().delete(Family.LEASES, Keys.lease(volume.id, lease.getId()));
        context.locks().releaseAll(volume, lease);
        int deleted = 0;
        for (byte[] key : keys(context.transaction(), volume.id, lease.getId())) {
            Entry entry = context.currentEntry(volume.id, key);
            Invariant.check(
                    entry != null && entry.getLeaseId() == lease.getId(),
                    "lease %d has a key that does not know of it",
                    lease.getId());
            if (isDeletable(entries, volume, key, entry)) {
                context.dormant().noteKey(volume.id, Keys.text(key), 0);
                entries.replace(volume, key, entry, null, Cause.EXPIRED);
                deleted++;
            } else {
                entries.amend(
                        volume, key, entry, entry.toBuilder().clearLeaseId().build());
            }
        }
        return deleted;
    }

    /** A key that got an object lock after it was attached stays, and is only detached. */
    private static boolean isDeletable(CurrentEntries entries, VolumeState volume, byte[] key, Entry entry) {
        try {
            entries.checkReplaceable(volume, key, Keys.text(key), entry);
            return true;
        } catch (Refusal locked) {
            return false;
        }
    }

    private static LeaseResult result(CommandContext context, Lease lease, int deleted) {
        return LeaseResult.newBuilder()
                .setLease(lease.toBuilder().setRemainingMs(Math.max(0, lease.getExpiresAtMs() - context.leaseMs())))
                .setDeleted(deleted)
                .build();
    }

    /** Returns the keys attached to a lease, in byte order. */
    public static List<byte[]> keys(KeyValueReader reader, long volume, long id) {
        List<byte[]> keys = new ArrayList<>();
        byte[] from = Keys.leaseKey(volume, id, new byte[0]);
        try (Cursor cursor = reader.range(Family.LEASES, from, Keys.lease(volume, id + 1))) {
            for (; cursor.valid(); cursor.next()) {
                keys.add(Arrays.copyOfRange(cursor.key(), from.length, cursor.key().length));
            }
        }
        return keys;
    }

    /** Attaches a key to another lease than before; 0 stands for none. */
    @Override
    public void moveKey(Transaction transaction, long volume, byte[] key, long before, long now) {
        if (before == now) {
            return;
        }
        if (before != 0) {
            transaction.delete(Family.LEASES, Keys.leaseKey(volume, before, key));
            countKeys(transaction, volume, before, -1);
        }
        if (now != 0) {
            transaction.put(Family.LEASES, Keys.leaseKey(volume, now, key), new byte[0]);
            countKeys(transaction, volume, now, 1);
        }
    }

    private void countKeys(Transaction transaction, long volume, long id, int more) {
        Lease lease = leases.get(new Id(volume, id));
        // A lease that is being ended has no record any more.
        if (lease != null) {
            put(
                    transaction,
                    volume,
                    lease.toBuilder().setKeys(lease.getKeys() + more).build());
        }
    }

    /** Removes all leases of a volume that is being deleted. */
    public void removeVolume(Transaction transaction, long volume) {
        unload(volume);
        transaction.deleteRange(Family.LEASES, Keys.from(volume), Keys.to(volume));
    }

    private void put(Transaction transaction, long volume, Lease lease) {
        remove(volume, lease.getId());
        add(volume, lease);
        transaction.put(Family.LEASES, Keys.lease(volume, lease.getId()), lease.toByteArray());
    }

    private void add(long volume, Lease lease) {
        leases.put(new Id(volume, lease.getId()), lease);
        users.add(lease.getUser());
        unnamedFiles.add(volume, unnamedFilesOf(lease));
        due.add(new Due(lease.getExpiresAtMs(), volume, lease.getId()));
        if (DormantSessions.isDormant(lease)) {
            dormant.computeIfAbsent(volume, id -> TreeMultimap.create())
                    .put(DormantSessions.rootOf(lease), lease.getId());
        } else if (lease.hasExclusion() && DormantSessions.isActive(lease)) {
            exclusive
                    .computeIfAbsent(volume, id -> new TreeMap<>())
                    .put(lease.getExclusion().getRoot(), lease);
        }
    }

    private void remove(long volume, long id) {
        Lease known = leases.remove(new Id(volume, id));
        if (known != null) {
            users.remove(known.getUser());
            unnamedFiles.remove(volume, unnamedFilesOf(known));
            due.remove(new Due(known.getExpiresAtMs(), volume, id));
            if (DormantSessions.isDormant(known)) {
                dormant.get(volume).remove(DormantSessions.rootOf(known), id);
                dormant.remove(volume, NONE_DORMANT);
            } else if (known.hasExclusion() && DormantSessions.isActive(known)) {
                exclusive.get(volume).remove(known.getExclusion().getRoot());
                exclusive.remove(volume, Map.of());
            }
        }
    }
}
