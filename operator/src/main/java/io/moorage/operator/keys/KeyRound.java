package io.moorage.operator.keys;

import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupKeys;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.MoorageResource;
import io.moorage.crds.Volume;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.keys.WrappingKey.Cause;
import io.moorage.operator.keys.WrappingKey.UnusableKeyException;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.KeyNotes;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.UnwrappedRing;
import io.moorage.protocol.v1.WrappedKey;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Examines the keys of one group, and makes the next step. Encrypting, rotating the data key and decrypting are the same change:
 *
 * <ol>
 *   <li>The new key is added to the ring.
 *   <li>When all members have stored it, it becomes the active one. So no member ever has an entry without its key.
 *   <li>One replica after the other is rewritten.
 *   <li>When no replica uses the old key, it is dropped.
 * </ol>
 *
 * Each step needs all members. Unlocking and wrapping anew do not. For one thread.
 *
 * <p>The ring is wrapped anew only on request: the Volume names another source, or the source has a new version beside the former one. A
 * key that was merely overwritten only wraps stand-ins, so that the user's saved key keeps opening the volume.
 */
final class KeyRound {
    private static final Logger LOG = LoggerFactory.getLogger(KeyRound.class);

    private final MoorageClient client;
    private final ClusterSnapshot snapshot;
    private final GroupSnapshot group;
    private final GroupKeys keys;
    private final KeyRing ring;
    private final KeySources sources;
    private final EventRecorder events;
    private final List<Volume> volumes;

    /** The Volume whose spec.encryption applies: the oldest that has one. Deleted volumes have no Volume. */
    private final Optional<Volume> owner;

    private final String source;
    private final KeySearch search;
    private String problem = "";
    private boolean hasChanged;

    /** @param volumes those that are or will be in the group, oldest first */
    KeyRound(
            MoorageClient client,
            ClusterSnapshot snapshot,
            GroupSnapshot group,
            List<Volume> volumes,
            KeySources sources,
            EventRecorder events) {
        this.client = client;
        this.snapshot = snapshot;
        this.group = group;
        this.keys = group.keys();
        this.ring = keys.ring();
        this.sources = sources;
        this.events = events;
        this.volumes = volumes;
        this.owner = volumes.stream()
                .filter(volume -> volume.getSpec().encryption() != null)
                .findFirst();
        this.source = owner.map(volume -> KeySources.sourceOf(volume.getSpec().encryption()))
                .orElse(ring.getSource());
        this.search = new KeySearch(sources, keys, source);
    }

    /**
     * Returns whether the ring was changed, so that another round should follow.
     *
     * @param mayStopReplica false while storage nodes are being restarted
     * @param remembered {@link #dataKeys} of an earlier round
     */
    boolean run(boolean mayStopReplica, List<DataKey> remembered) {
        if (!search.isComplete() && search.isReplaced()) {
            // The wrapping key was overwritten. This process or running nodes still have the data keys.
            remembered.forEach(search::add);
            forReplicas(
                    replica -> replica.getState() != ReplicaState.REPLICA_STATE_LOCKED,
                    address -> client.admin()
                            .getKeys(address, group.id())
                            .getSecretsList()
                            .forEach(secret -> search.add(new DataKey(secret))));
        }
        if (!search.isComplete()) {
            problem = search.problem();
            return false;
        }
        if (search.isOverwritten()) {
            problem = describeOverwrite();
        }
        KeyRing next = ring;
        try {
            // A Volume that has only the name of the data may unlock it. It decides nothing before it has adopted it.
            // An unreadable one may seem to lack spec.encryption, which would decrypt it.
            if (owner.map(KeyTasks::hasGroup).orElse(true)
                    && volumes.stream().noneMatch(MoorageResource::isUnreadable)) {
                next = withPresentWrapping().toBuilder().setOwnerUid(ownerUid()).build();
                if (next.equals(ring)) {
                    next = nextStep(mayStopReplica);
                }
            }
        } catch (UnusableKeyException e) {
            problem = e.getMessage();
        }
        if (!next.equals(ring)) {
            publish(next.toBuilder().setRevision(ring.getRevision() + 1).build());
            if (hasChanged && !search.isCurrent() && !search.isOverwritten() && ring.getKeysCount() > 0) {
                owner.ifPresent(volume -> events.normal(
                        volume, Reason.KEY_REWRAPPED, "the data key is now wrapped by the present key of " + source));
            }
        } else if (search.isRingUsable()) {
            publish(ring);
        }
        return hasChanged;
    }

    /** Returns the data keys that this round has found or drawn. */
    List<DataKey> dataKeys() {
        return search.found();
    }

    boolean hasFoundKeys() {
        return search.isComplete();
    }

    /** Whether the wrapping key was deleted. */
    boolean isKeyGone() {
        return search.isGone();
    }

    /** @param mayLock whether the wrapping key has been gone for so long that running replicas are to be locked */
    void writeNotes(KeyNotes.Builder noted, boolean mayLock) {
        boolean isRevoked = keys.isLocked()
                ? search.isCertain()
                : mayLock && group.description().getVolumes() > 0;
        KeyNotes notes = noted.setProblem(problem)
                .setRevoked(isRevoked)
                .setOnlyInMemory(!search.isRingUsable() && !hasChanged)
                .build();
        forReplicas(
                replica -> replica.hasKeys() && !replica.getKeys().getNotes().equals(notes),
                address -> client.admin().setKeyNotes(address, group.id(), notes));
        if (!problem.isEmpty()) {
            volumes.forEach(volume -> events.warning(volume, Reason.KEY_UNAVAILABLE, problem));
        }
    }

    private String ownerUid() {
        return owner.map(volume -> volume.getMetadata().getUid()).orElse(ring.getOwnerUid());
    }

    private String describeOverwrite() {
        return "the wrapping key was overwritten, which is no rotation, so the former key still opens the volume: "
                + search.problem() + ". If that key is lost, name another Secret or key in spec.encryption";
    }

    private KeyRing withPresentWrapping() throws UnusableKeyException {
        KeyRing.Builder next = ring.toBuilder().setSource(source).clearKeys();
        for (WrappedKey key : ring.getKeysList()) {
            next.addKeys(withPresentWrapping(key));
        }
        return next.build();
    }

    private WrappedKey withPresentWrapping(WrappedKey key) throws UnusableKeyException {
        if (search.isCurrent()) {
            return key.toBuilder().clearStandIn().build();
        }
        if (search.isOverwritten() && search.hasCurrentStandIns()) {
            return key;
        }
        WrappedKey anew = wrap(search.key(key), key.getGeneration());
        return search.isOverwritten()
                ? key.toBuilder().setStandIn(anew.getWrapped()).build()
                : anew;
    }

    /** Draws a data key. The saved wrapping key must open it, so the source must still have that key afterwards. */
    private WrappedKey drawKey(int generation) throws UnusableKeyException {
        if (search.isOverwritten()) {
            throw new UnusableKeyException(Cause.OTHER_KEY, describeOverwrite());
        }
        WrappedKey drawn = wrap(DataKey.random(), generation);
        for (WrappedKey former : ring.getKeysList()) {
            sources.open(source).unwrap(former.getWrapped());
        }
        return drawn;
    }

    /** Also proves that the key can be unwrapped, which a policy of the source may forbid. */
    private WrappedKey wrap(DataKey key, int generation) throws UnusableKeyException {
        WrappingKey wrapping = sources.open(source);
        ByteString wrapped = wrapping.wrap(key);
        if (wrapping.unwrap(wrapped).key().id() != key.id()) {
            throw new UnusableKeyException(Cause.UNKNOWN, source + " returns another key than it has wrapped");
        }
        search.add(key);
        return WrappedKey.newBuilder()
                .setId(key.id())
                .setGeneration(generation)
                .setWrapped(wrapped)
                .build();
    }

    /** A Volume that adopts encrypted data without spec.encryption must not decrypt it. */
    private int wantedGeneration() {
        int active = keys.activeGeneration();
        boolean isFieldRemoved = volumes.stream()
                .anyMatch(volume -> volume.getMetadata().getUid().equals(ring.getOwnerUid()));
        return owner.map(volume -> Math.max(
                        active,
                        Objects.requireNonNullElse(volume.getSpec().encryption().keyGeneration(), 1)))
                .orElse(isFieldRemoved ? 0 : active);
    }

    private KeyRing nextStep(boolean mayStopReplica) throws UnusableKeyException {
        if (!isSettled() || rewriteNext(mayStopReplica)) {
            return ring;
        }
        int active = keys.activeGeneration();
        int wanted = wantedGeneration();
        KeyRing.Builder onlyActive = ring.toBuilder().clearKeys().setCompleteGeneration(active);
        ring.getKeysList().stream()
                .filter(key -> key.getId() == ring.getActiveId())
                .forEach(onlyActive::addKeys);
        if (ring.getCompleteGeneration() != active || wanted == active) {
            return onlyActive.build();
        }
        if (wanted == 0) {
            return ring.toBuilder().setActiveId(DataKey.PLAIN).build();
        }
        Optional<WrappedKey> added = ring.getKeysList().stream()
                .filter(key -> key.getGeneration() == wanted)
                .findFirst();
        return added.isPresent()
                ? ring.toBuilder().setActiveId(added.get().getId()).build()
                : onlyActive.addKeys(drawKey(wanted)).build();
    }

    /** Whether all members are up to date and have the ring, none is joining, and extents of other groups have moved away. */
    private boolean isSettled() {
        return group.problem(group.replicationFactor()).isEmpty()
                && group.replicas().size() == group.members().size()
                && (ring.getKeysCount() > 0 || !storesForOthers())
                && group.replicas().values().stream()
                        .allMatch(replica -> replica.getKeys().getRing().equals(ring));
    }

    private boolean storesForOthers() {
        return group.description().getExtentOwners() > 0
                && client.extents().owners(group.id()).stream()
                        .anyMatch(other -> !snapshot.current(GroupId.of(other.getHomeGroupId()))
                                .equals(group.id()));
    }

    /** Rewrites one replica that uses another key, the leader last; without a pause if the group is empty. Returns whether there was one. */
    private boolean rewriteNext(boolean mayStopReplica) {
        List<String> outdated = group.memberIds().stream()
                .filter(id ->
                        !group.replicas().get(id).getKeys().getUsedIdsList().equals(List.of(ring.getActiveId())))
                .sorted(Comparator.comparing(group.leaderId().orElseThrow()::equals))
                .toList();
        boolean isEmpty = group.description().getVolumes() == 0;
        if (isEmpty && group.replicas().values().stream().anyMatch(replica -> replica.getAppliedIndex() == 0)) {
            // A replica that restarted now might not find its members in its log.
            return true;
        }
        try {
            for (String id : outdated.subList(
                    0, isEmpty ? outdated.size() : Math.min(mayStopReplica ? 1 : 0, outdated.size()))) {
                client.admin()
                        .rewriteReplica(
                                address(id),
                                group.id(),
                                isEmpty ? 0 : group.description().getLastLogIndex());
            }
        } catch (MoorageException e) {
            volumes.forEach(volume -> events.stopped(volume, Reason.REWRITE_FAILED, e.getMessage()));
            throw e;
        }
        return !outdated.isEmpty();
    }

    private void publish(KeyRing next) {
        UnwrappedRing.Builder unwrapped = UnwrappedRing.newBuilder().setRing(next);
        next.getKeysList().forEach(key -> unwrapped.addSecrets(search.key(key).secret()));
        forReplicas(
                replica -> replica.getState() == ReplicaState.REPLICA_STATE_LOCKED
                        || !replica.getKeys().getRing().equals(next),
                address -> {
                    client.admin().setKeys(address, group.id(), unwrapped.build());
                    hasChanged = true;
                });
    }

    /** A node that fails does not keep the others from being called. */
    private void forReplicas(Predicate<ReplicaInfo> which, Consumer<String> call) {
        group.replicas().forEach((id, replica) -> {
            try {
                if (which.test(replica)) {
                    call.accept(address(id));
                }
            } catch (MoorageException e) {
                LOG.warn("Group {}: a call about its keys failed and will be repeated: {}", group.id(), e.getMessage());
            }
        });
    }

    private String address(String nodeId) {
        return snapshot.node(nodeId).orElseThrow().address();
    }
}
