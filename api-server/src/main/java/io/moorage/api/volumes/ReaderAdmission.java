package io.moorage.api.volumes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Suppliers;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.User;
import io.moorage.client.CallOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.LoggedCommand;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Tells which changes and commands of a volume are from before a reader was admitted to it. The feed and the log keep replaced values
 * although the owner has chosen to keep none, and a later reader must not get them. Not thread-safe.
 *
 * <p>A grant has a time. But nobody knows when a person joined a group of an issuer, or a user became a volume's owner. Such a reader is
 * admitted no earlier than its first request for the feed or the log, whose version is recorded in the volume {@code system}. The first
 * request as the owner has a record of its own, because the reader may have had access to only a part of the volume before.
 *
 * <p>A volume that keeps earlier states shows them to every grant. So nothing counts as earlier than a reader if it is newer than the
 * oldest retained state, or is a version that the volume still has.
 */
@NullMarked
final class ReaderAdmission {
    private static final CallOptions STRONG = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG);

    /** The record of a reader's first request. It never changes. */
    record FirstRead(long version) {}

    private record Reader(VolumeRef volume, String recordName) {}

    private static final Cache<Reader, FirstRead> FIRST_READS =
            Caffeine.newBuilder().executor(Runnable::run).maximumSize(10_000).build();

    /** @param oldestState the greatest long if the volume retains no earlier state */
    private record Retained(long oldestState, boolean hasVersions) {}

    private final Authorizer authorizer;
    private final VolumeAccess volumes;
    private final String volume;
    private final boolean countsFromFirstRead;
    private final Supplier<Retained> retained = Suppliers.memoize(this::readRetained);

    /** @param countsFromFirstRead false if the reader is known to have had access at its starting position, so that only grant times count */
    ReaderAdmission(Authorizer authorizer, VolumeAccess volumes, String volume, boolean countsFromFirstRead) {
        this.authorizer = authorizer;
        this.volumes = volumes;
        this.volume = volume;
        this.countsFromFirstRead = countsFromFirstRead;
    }

    /** Records the reader's first request, if its admission depends on that. To be called after its rights were checked. */
    void noteRequest() {
        for (User user : authorizer.principal().users()) {
            if (user.grants().stream().anyMatch(grant -> authorizer.owns(user, grant, volume))) {
                firstRead(user, true);
            }
            if (authorizer.principal().signIn().usedToken()) {
                firstRead(user, false);
            }
        }
    }

    boolean isBefore(Change change) {
        return isBefore(
                        change.getVersion(),
                        change.getTimeMs(),
                        Scope.key(volume, change.getKey()),
                        grant -> grant.covers(volume, change.getKey()))
                && !(retained.get().hasVersions()
                        && volumes.store(volume)
                                .versions()
                                .find(change.getKey(), VersionedStore.version(change.getVersion()), STRONG)
                                .entry()
                                .isPresent());
    }

    boolean isBefore(LoggedCommand command) {
        return isBefore(
                command.getVersion(),
                command.getTimestampMs(),
                Scope.below(volume, ""),
                grant -> grant.coversAll(volume, ""));
    }

    private boolean isBefore(long version, long timeMs, Scope scope, Predicate<AccessGrant> covers) {
        Principal reader = authorizer.principal();
        for (User user : reader.users()) {
            // The reader may have its rights through another user, which was admitted later.
            if (reader.users().size() > 1 && !readsWithinOwnPolicies(user, scope)) {
                continue;
            }
            for (Map.Entry<AccessGrant, Instant> dated : user.datedGrants().entrySet()) {
                boolean owns = authorizer.owns(user, dated.getKey(), volume);
                if ((owns || covers.test(dated.getKey()))
                        && timeMs > dated.getValue().toEpochMilli()
                        && (!(owns || reader.signIn().usedToken()) || version > firstRead(user, owns))) {
                    return false;
                }
            }
        }
        return version <= retained.get().oldestState();
    }

    private boolean readsWithinOwnPolicies(User user, Scope scope) {
        return authorizer.isWithinOwnPolicies(user, Permission.READ.action(), scope)
                && authorizer.isWithinOwnPolicies(user, Permission.LIST.action(), Scope.below(volume, scope.key()));
    }

    private long firstRead(User user, boolean asOwner) {
        if (!countsFromFirstRead) {
            return 0;
        }
        VolumeRef found = volumes.find(volume);
        Principal person = authorizer.principal();
        String name = SystemRecords.prefixOf(found)
                + HexFormat.of().formatHex(Hashes.sha256(person.personId() + "\n" + user.incarnation()), 0, 16)
                + (asOwner ? "-owner" : "");
        Reader reader = new Reader(found, name);
        FirstRead first = FIRST_READS.getIfPresent(reader);
        while (first == null) {
            first = readOrCreate(reader).orElse(null);
        }
        FIRST_READS.put(reader, first);
        return first.version();
    }

    /** Returns empty if another request has just created the record. */
    private Optional<FirstRead> readOrCreate(Reader reader) {
        SystemRecords<FirstRead> records = new SystemRecords<>(volumes, "feeds/readers/", FirstRead.class);
        return records.get(reader.recordName())
                .map(SystemRecords.Versioned::value)
                .or(() -> {
                    FirstRead now = new FirstRead(volumes.keyspaces()
                            .apply(reader.volume())
                            .await(0, CallOptions.DEFAULT)
                            .getAppliedVersion());
                    return records.put(reader.recordName(), now, 0) ? Optional.of(now) : Optional.empty();
                });
    }

    private Retained readRetained() {
        VolumeStore store = volumes.store(volume);
        Volume state = store.replication().read();
        long oldestSnapshot = store.history().snapshots(STRONG).stream()
                .mapToLong(snapshot -> snapshot.pin().getVersion())
                .min()
                .orElse(Long.MAX_VALUE);
        VersioningState versioning = state.getSpec().getVersioning();
        return new Retained(
                Math.min(
                        oldestSnapshot,
                        state.hasHistoryHorizon() ? state.getHistoryHorizon().getVersion() : Long.MAX_VALUE),
                versioning == VersioningState.VERSIONING_STATE_ENABLED
                        || versioning == VersioningState.VERSIONING_STATE_SUSPENDED);
    }
}
