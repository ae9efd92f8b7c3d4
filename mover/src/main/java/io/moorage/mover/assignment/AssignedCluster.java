package io.moorage.mover.assignment;

import com.google.common.base.Suppliers;
import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.ownership.SoleOwnership;
import io.moorage.objectstore.ColdTargets;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.ColdStoreAccess;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JobVolume;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.Upkeep;
import io.moorage.protocol.v1.VolumeWish;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The cluster of a mover, as the operator last described it. Thread-safe.
 *
 * <p>The mover cannot read resources, so what it knows ages while the operator is away. Work that a changed resource could make wrong
 * or unwanted, such as deleting by a lifecycle rule, asks for {@link #freshUpkeep} before each step.
 */
@NullMarked
public final class AssignedCluster implements AutoCloseable {
    /** For {@code Next.waiting}, when {@link #freshUpkeep} is empty. */
    public static final String NO_FRESH_UPKEEP = "the StorageCluster is paused, or the operator is away";

    /** For {@code Next.waiting}, when {@link #batchBytes} is 0. */
    public static final String NO_BUDGET = "spec.rebalancing.bytesPerSecond of the StorageCluster is 0";

    /** The operator assigns every 10 s. */
    public static final Duration FRESH_FOR = Duration.ofSeconds(45);

    /** Two restores can hold 16 with files that the budget slows down. The other jobs must still get some. */
    private static final int MAX_UPLOADS = 24;

    /** 32 MiB, in pieces of 256 KiB. */
    private static final int READ_PIECES = 128;

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    private record Wishes(Upkeep upkeep, Map<String, VolumeWish> byName, Instant at) {}

    private final MoorageClient client;
    private final StoreLocations stores;
    private final InstantSource clock;
    private volatile ClusterAccess access = ClusterAccess.getDefaultInstance();
    private volatile @Nullable Wishes wishes;
    private boolean hasOwnKeys;
    private volatile Map<ByteString, String> coldStoreAddresses = Map.of();
    private final Multiset<String> overfilling = ConcurrentHashMultiset.create();
    private volatile SoleOwnership ownership;

    /** @param client is closed with this object */
    public AssignedCluster(MoorageClient client, StoreLocations stores, InstantSource clock) {
        this.client = client;
        this.stores = stores;
        this.clock = clock;
        this.ownership = SoleOwnership.of(client, () -> access.getResource(), null);
    }

    /**
     * Connects lazily, and gives the client the cold stores of later assignments.
     *
     * @param identity null without TLS
     */
    public static AssignedCluster connect(
            List<String> nodes, @Nullable TlsIdentity identity, StoreLocations stores, InstantSource clock) {
        MoorageClient client = new MoorageClient(nodes, MAX_UPLOADS, identity, READ_PIECES);
        client.expectFewCalls();
        AssignedCluster cluster = new AssignedCluster(client, stores, clock);
        client.coldTier().connect(new ColdTargets(cluster::findColdStore, cluster::coldStoreAddress));
        return cluster;
    }

    /** Takes the keys for SSE-S3 from a source in this process, and no longer from assignments. */
    public synchronized void useKeys(Supplier<ClusterKeys> source) {
        hasOwnKeys = true;
        client.setClusterKeys(source);
    }

    /** Identifies a local cluster by the directory of its nodes, because a copy of it has the same resources. Precedes the first job. */
    public void residesIn(Path directory) {
        ownership = SoleOwnership.of(client, () -> access.getResource(), directory);
    }

    /** A job asks this before it deletes or replaces anything outside of the cluster. */
    public SoleOwnership ownership() {
        return ownership;
    }

    public synchronized void update(MoverAssignment assignment) {
        ClusterAccess next = assignment.getAccess();
        if (!next.getNodesList().equals(client.admin().addresses())) {
            client.admin().setAddresses(List.copyOf(next.getNodesList()));
        }
        boolean hasOtherKeys = !next.getClusterKeysList().equals(access.getClusterKeysList())
                || !next.getClusterKeysProblem().equals(access.getClusterKeysProblem());
        if (hasOtherKeys && !hasOwnKeys) {
            client.setClusterKeys(Suppliers.memoize(() -> clusterKeys(next)));
        }
        access = next;
        coldStoreAddresses = next.getColdStoresList().stream()
                .collect(Collectors.toMap(
                        ColdStoreAccess::getId,
                        store -> store.hasLocation()
                                ? store.getLocation().getUrl() + " "
                                        + store.getLocation().getEndpoint()
                                : coldStoreAddress(store.getId()),
                        (declared, former) -> declared));
        if (assignment.hasUpkeep()) {
            Upkeep upkeep = assignment.getUpkeep();
            wishes =
                    new Wishes(upkeep, Maps.uniqueIndex(upkeep.getVolumesList(), VolumeWish::getName), clock.instant());
        }
    }

    private static ClusterKeys clusterKeys(ClusterAccess access) {
        if (!access.getClusterKeysProblem().isEmpty()) {
            // Not UNAVAILABLE, with which a backup would continue without the file.
            throw new MoorageException(ErrorCode.ERROR_CODE_KEY_UNAVAILABLE, access.getClusterKeysProblem());
        }
        return access.getClusterKeysCount() == 0
                ? ClusterKeys.NONE
                : ClusterKeys.parse(access.getClusterKeysList(), "the cluster's keys");
    }

    /** Returns the last known URL and endpoint of a cold store. They stay known while its Secret cannot be read. */
    public String coldStoreAddress(ByteString id) {
        return coldStoreAddresses.getOrDefault(id, "");
    }

    private Optional<TargetLocation> findColdStore(ByteString id) throws IOException {
        for (ColdStoreAccess store : access.getColdStoresList()) {
            if (store.getId().equals(id)) {
                if (!store.hasLocation()) {
                    throw new RepositoryException(store.getProblem());
                }
                return Optional.of(stores.target(store.getLocation()));
            }
        }
        return Optional.empty();
    }

    public MoorageClient client() {
        return client;
    }

    /** Returns the names of the volumes whose running restores need offloads to make room. Restores add and remove them. */
    public Multiset<String> overfilling() {
        return overfilling;
    }

    public StoreLocations stores() {
        return stores;
    }

    public InstantSource clock() {
        return clock;
    }

    /** Returns how many bytes one step of a relocation moves: about those of a second. 0: none may move. */
    public long batchBytes() {
        return access.getBytesPerSecond();
    }

    /** Forgets the upkeep, because another mover has taken over. */
    public void dropUpkeep() {
        wishes = null;
    }

    public ClusterAccess access() {
        return access;
    }

    /** Returns the last upkeep, however old; empty if there was none, or the cluster is paused. */
    public Optional<Upkeep> upkeep() {
        return Optional.ofNullable(wishes).map(Wishes::upkeep).filter(upkeep -> !upkeep.getPaused());
    }

    /** Like {@link #upkeep}, and also empty if that is older than {@link #FRESH_FOR}. */
    public Optional<Upkeep> freshUpkeep() {
        return Optional.ofNullable(wishes)
                .filter(last -> !last.upkeep.getPaused()
                        && Duration.between(last.at, clock.instant()).abs().compareTo(FRESH_FOR) < 0)
                .map(Wishes::upkeep);
    }

    /** Returns what the last upkeep says about the Volume of a name; empty if there is no such Volume. */
    public Optional<VolumeWish> wish(String volume) {
        return Optional.ofNullable(wishes).map(last -> last.byName.get(volume));
    }

    /** Asks all storage nodes for their state. */
    public ClusterSnapshot describe() {
        return new ClusterSnapshot(client.admin().describe(NODE_TIMEOUT));
    }

    public static VolumeRef volume(JobVolume volume) {
        return new VolumeRef(
                volume.getName(), GroupId.of(volume.getGroupId()), volume.getId(), Consistency.CONSISTENCY_QUORUM);
    }

    @Override
    public void close() {
        client.close();
    }
}
