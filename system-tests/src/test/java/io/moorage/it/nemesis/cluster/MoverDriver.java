package io.moorage.it.nemesis.cluster;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.jobs.MoverClient;
import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.it.Outboxes;
import io.moorage.mover.Mover;
import io.moorage.mover.jobs.JobKind;
import io.moorage.mover.relocation.OutboxDelivery;
import io.moorage.objectstore.ColdTargets;
import io.moorage.objectstore.TargetLocation;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.ColdStoreAccess;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.SetClosed;
import io.moorage.protocol.v1.StoreLocation;
import io.moorage.protocol.v1.TierRule;
import io.moorage.protocol.v1.TieringWish;
import io.moorage.protocol.v1.Upkeep;
import io.moorage.protocol.v1.VolumeWish;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs a real {@link Mover} in this JVM, and plays its operator. The mover finds its jobs itself. To give it work all the time, this class
 * closes one data group after the other for a few seconds, as before a removal. With a cold store, it also turns the tiering of the
 * cluster's volume on and off. With striped groups, it changes the volume's erasure code from time to time. Thread-safe.
 */
@NullMarked
public final class MoverDriver implements AutoCloseable {

    private static final ByteString STORE = ColdPlaces.id("nemesis", "directory");
    private static final long BYTES_PER_SECOND = 16 << 20;
    private static final Duration PHASE = Duration.ofSeconds(4);
    private static final CallOptions BRIEF = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(5));

    /** Makes the grace for readers of a cold store 10 s, as on the nodes. */
    private static final int COLD_CLOCK_SPEED = 60;

    private final NodeCluster cluster;
    private final MoorageClient client;
    private final Optional<StoreLocation> coldStore;

    /** Outlives each mover. */
    private final MeterRegistry metrics = new SimpleMeterRegistry();

    private final SplittableRandom random = new SplittableRandom(1);
    private @Nullable Mover mover;
    private @Nullable MoverClient calls;

    /** The group that may be closed. */
    private @Nullable GroupId closed;

    private long phaseEndNanos = System.nanoTime() + PHASE.toNanos();
    private boolean isOffloading;
    private long coldBytes;
    private volatile boolean hasOffloaded;
    private volatile boolean hasRecalled;

    /** @param coldDirectory empty: there is no cold store */
    MoverDriver(NodeCluster cluster, MoorageClient client, Optional<Path> coldDirectory) throws IOException {
        this.cluster = cluster;
        this.client = client;
        if (coldDirectory.isPresent()) {
            Files.createDirectories(coldDirectory.get());
        }
        this.coldStore = coldDirectory.map(directory ->
                StoreLocation.newBuilder().setUrl(directory.toUri().toString()).build());
        connect(client);
        cluster.clients().forEach(this::connect);
    }

    /** Returns the codes of the cluster's striped groups. On six nodes, the second one has a node to which its shards can move. */
    static List<ErasureCode> codes() {
        return Boolean.getBoolean("nemesis.coded") ? List.of(new ErasureCode(4, 2), new ErasureCode(3, 2)) : List.of();
    }

    /** Lets a client read cold data. */
    public void connect(MoorageClient reader) {
        coldStore.ifPresent(
                store -> reader.coldTier().connect(new ColdTargets(id -> Optional.of(TargetLocation.of(store)))));
    }

    /** Does what the operator does in one round. Starts a mover if none runs. */
    synchronized void round(ClusterSnapshot snapshot) throws IOException {
        assign(snapshot);
        if (System.nanoTime() - phaseEndNanos < 0) {
            return;
        }
        reopen();
        List<GroupSnapshot> sources = snapshot.ledGroups().stream()
                .filter(group -> !group.id().equals(cluster.volume().group())
                        && group.code().isEmpty()
                        && group.description().getStoredBytes() > 0)
                .toList();
        if (!sources.isEmpty()) {
            closed = sources.get(random.nextInt(sources.size())).id();
            setClosed(closed, true);
        }
        if (coldStore.isPresent()) {
            turnTiering();
        }
        if (!codes().isEmpty()) {
            changeCode();
        }
        phaseEndNanos = System.nanoTime() + PHASE.toNanos();
    }

    /** Mostly keeps the first code. Another one, or none, moves the coded extents. */
    private void changeCode() {
        var volume = client.store(cluster.volume()).replication().read();
        int choice = random.nextInt(8);
        String code = choice == 0 ? "" : codes().get(choice == 1 ? 1 : 0).toString();
        new GrpcVolumeOperations(client)
                .update(
                        cluster.volume().group(),
                        volume.getId(),
                        volume.getSpec().toBuilder().setErasureCode(code).build(),
                        volume.getVersion());
    }

    /** Changes the direction, once bytes have moved in the present one. */
    private void turnTiering() {
        long now = ColdPlaces.coldBytes(
                client.store(cluster.volume()).replication().read());
        if (isOffloading && now > coldBytes) {
            hasOffloaded = true;
        } else if (!isOffloading && now < coldBytes) {
            hasRecalled = true;
        }
        isOffloading = isOffloading ? now <= coldBytes : now < coldBytes || now == 0;
        coldBytes = now;
    }

    private void assign(ClusterSnapshot snapshot) throws IOException {
        if (calls == null) {
            Instant start = Instant.now();
            int speed = coldStore.isPresent() ? COLD_CLOCK_SPEED : 1;
            mover = Mover.start(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    null,
                    true,
                    metrics,
                    () -> start.plus(Duration.between(start, Instant.now()).multipliedBy(speed)));
            calls = new MoverClient("127.0.0.1:" + mover.port(), null);
        }
        ClusterAccess.Builder access = ClusterAccess.newBuilder()
                .addAllNodes(client.admin().addresses())
                .setBytesPerSecond(BYTES_PER_SECOND);
        coldStore.ifPresent(store -> access.addColdStores(
                ColdStoreAccess.newBuilder().setId(STORE).setLocation(store).setDeclared(true)));
        VolumeWish.Builder wish = VolumeWish.newBuilder()
                .setName(cluster.volume().name())
                .setGroupId(cluster.volume().group().toBytes())
                .setVolumeId(cluster.volume().id());
        if (isOffloading) {
            wish.setTiering(TieringWish.newBuilder()
                    .setStore(STORE)
                    .setRule(TierRule.newBuilder().setAfterMs(1))
                    .setMayOffloadUntilMs(Long.MAX_VALUE));
        }
        boolean isSettled = snapshot.ledGroups().stream().noneMatch(GroupSnapshot::isChangingMembers);
        calls.assign(MoverAssignment.newBuilder()
                .setAccess(access)
                .setUpkeep(Upkeep.newBuilder().setSettled(isSettled).addVolumes(wish))
                .build());
    }

    /** Opens the group that is closed, if there is one. */
    synchronized void reopen() {
        if (closed != null) {
            setClosed(closed, false);
            closed = null;
        }
    }

    private void setClosed(GroupId group, boolean isClosed) {
        client.submit(
                group,
                Command.newBuilder()
                        .setSetClosed(SetClosed.newBuilder().setClosed(isClosed))
                        .build(),
                BRIEF);
    }

    /** Deletes the objects that are released in the cold store, without their grace. No mover and no reader may run. */
    void deleteReleased() {
        if (coldStore.isPresent()) {
            OutboxDelivery releases =
                    new OutboxDelivery(client, cluster.volume().group(), STORE);
            Outboxes.deliver(releases, cluster.snapshot(), Instant.EPOCH);
            Outboxes.deliver(releases, cluster.snapshot(), Instant.now());
        }
    }

    private long bytes(JobKind kind) {
        return (long) metrics.find("moorage.job.bytes").tag("kind", kind.label()).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    /** Whether jobs have moved extents between groups, into shards if there are codes, and to the cold store and back if there is one. */
    boolean hasMoved() {
        return bytes(JobKind.REDUNDANCY) > 0
                && (codes().isEmpty() || bytes(JobKind.CODING) > 0)
                && (coldStore.isEmpty() || (hasOffloaded && hasRecalled));
    }

    /** Returns the bytes of each kind of job that has moved some. */
    @Override
    public String toString() {
        return Arrays.stream(JobKind.values())
                .filter(kind -> bytes(kind) > 0)
                .map(kind -> kind.label() + " " + (bytes(kind) >> 10) + " KiB")
                .collect(Collectors.joining(", "));
    }

    /** Stops the mover, and interrupts its jobs at whatever step they are. The next {@link #round} starts another. */
    @Override
    public synchronized void close() {
        if (calls != null && mover != null) {
            calls.close();
            mover.close();
        }
        calls = null;
        mover = null;
    }
}
