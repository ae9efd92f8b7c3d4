package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.moorage.node.extent.Disk;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentLocation;
import io.moorage.node.extent.ExtentReader;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.ErrorDetails;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.ReadExtentsRequest;
import io.moorage.protocol.v1.ReadExtentsResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.StampedLock;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the look-ups of audits, and checks when a restarted replica may do without one. */
@NullMarked
class ExtentReconcilerTest {
    private static final long OWNER = Long.MIN_VALUE + 5;
    private static final int FIRST_PAGE = 2000;

    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<CommandBatch> log = new ArrayList<>();
    private final Shares shares = new Shares();
    private final RocksResources rocks = new RocksResources(32 << 20, 32 << 20);
    private final List<Member> members = new ArrayList<>();
    private GroupStore store;
    private Path directory;
    private ExtentReconciler reconciler;
    private long nowNanos;
    private int extents;

    @BeforeEach
    void open(@TempDir Path temporary) throws IOException {
        directory = temporary;
        store = new GroupStore(RocksKeyValueStore.open(directory.resolve("whole"), rocks));
        nameDatabase("first");
        reconciler = start();
        commit(Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(StoreFormat.NEWEST)));
    }

    @AfterEach
    void close() {
        store.close();
        rocks.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {3_000, 30_000})
    void aRestartedReplicaKnowsWhatItLacksWithoutAnAudit(int count) throws IOException {
        add(count, true);
        add(3, false);
        restart(log.size());

        assertThat(reconciler.isAudited()).isTrue();
        assertThat(reconciler.missing()).isEqualTo(3);
        assertThat(shares.lookUps).isEqualTo(FIRST_PAGE);
    }

    @Test
    void aReplicaThatIsStoppedFarBehindNeedsNoAuditEither() throws IOException {
        add(5 * Inventory.MAX_MISSING, false);
        restart(log.size());

        assertThat(reconciler.isAudited()).isTrue();
        assertThat(reconciler.missing()).isEqualTo(5 * Inventory.MAX_MISSING);
        assertThat(shares.lookUps).isEqualTo(FIRST_PAGE);
    }

    @Test
    void aKilledReplicaKnowsItAfterTheReplayOfItsLog() throws IOException {
        add(5000, true);
        int flushed = log.size();
        add(10, true);
        restart(flushed);
        maintain(false);
        assertThat(reconciler.isAudited()).isFalse();

        apply(flushed);
        runTasks();

        assertThat(reconciler.isAudited()).isTrue();
        assertThat(shares.lookUps).isEqualTo(FIRST_PAGE + 100 + 10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"older index", "salvage", "transfer", "lost log", "many missing"})
    void aReplicaThatCannotKnowComparesAllExtents(String cause) throws IOException {
        add(5000, true);
        int flushed = log.size();
        int lacking = cause.equals("many missing") ? Inventory.MAX_MISSING + 1 : 0;
        add(1, true);
        add(lacking, false);
        reconciler.saveInventory(Inventory.MAX_MISSING);
        shares.stored.remove(key(4999));
        switch (cause) {
            case "older index" -> add(1, true);
            case "salvage" -> nameDatabase("second");
            default -> {}
        }

        reopen(cause.equals("lost log") ? flushed : log.size());
        if (cause.equals("transfer")) {
            reconciler.stateReplaced();
        }
        nowNanos += TimeUnit.MINUTES.toNanos(1);
        maintain(false);

        assertThat(reconciler.isAudited()).isTrue();
        assertThat(reconciler.missing()).isEqualTo(lacking + 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {3_000, 30_000})
    void thePeriodicAuditIsPacedAndResumesAfterARestart(int count) throws IOException {
        add(count, true);
        shares.stored.remove(key(count - 1));
        shares.lookUps = 0;
        for (int round = 0; round < 5; round++) {
            maintain(round == 0);
        }
        assertThat(shares.lookUps).isEqualTo(500);

        restart(log.size());
        for (int left = count - 500 - FIRST_PAGE; left > 0; left -= 100) {
            assertThat(reconciler.missing()).isZero();
            maintain(false);
        }

        assertThat(reconciler.missing()).isEqualTo(1);
        assertThat(shares.lookUps).isEqualTo(count - 500);
    }

    @ParameterizedTest
    @ValueSource(ints = {110_000, 210_000})
    void healingMoreThanTheQueueHoldsLooksUpEachExtentThreeTimes(int count) throws IOException {
        add(count, false);
        reopen(log.size());
        assertThat(reconciler.missingBytes()).isEqualTo(1000L * count);

        for (int round = 0; round < 10 && reconciler.missing() > 0; round++) {
            assertThat(reconciler.isAudited()).isTrue();
            for (int i = 0; i < 50_000; i++) {
                reconciler.downloads().takeDue().ifPresent(Runnable::run);
            }
            maintain(false);
        }

        assertThat(reconciler.missing()).isZero();
        assertThat(shares.stored.size()).isEqualTo(count);
        assertThat(shares.lookUps).isLessThan(3L * count + 3 * FIRST_PAGE);
    }

    @Test
    void aNodeWithoutMemorySaysSoAndHealsSoonAfterwards() throws IOException {
        add(1, false);
        shares.lacksMemory = true;
        for (int i = 0; i < 10; i++) {
            assertThatCode(() -> downloadAfter(5)).doesNotThrowAnyException();
        }
        assertThat(reconciler.describeMissing()).contains("this node lacks memory", "injected");
        assertThat(reconciler.doubtful()).isEmpty();

        shares.lacksMemory = false;
        downloadAfter(5);

        assertThat(reconciler.missing()).isZero();
    }

    @Test
    void anOverloadedPeerIsNoEvidenceOfALoss() throws IOException {
        AtomicReference<ErrorCode> answer = new AtomicReference<>(ErrorCode.ERROR_CODE_EXTENT_MISSING);
        Server peer = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new ExtentServiceGrpc.ExtentServiceImplBase() {
                    @Override
                    public void read(ReadExtentsRequest request, StreamObserver<ReadExtentsResponse> call) {
                        Metadata trailers = new Metadata();
                        trailers.put(
                                ErrorDetails.KEY,
                                ErrorDetail.newBuilder().setCode(answer.get()).build());
                        call.onError(Status.UNKNOWN.asRuntimeException(trailers));
                    }
                })
                .build()
                .start();
        String address = "127.0.0.1:" + peer.getPort();
        members.add(Member.newBuilder().setServiceAddress(address).build());
        try (PeerClient peers = new PeerClient(null);
                ExtentStore disk = ExtentStore.open(
                        directory.resolve("extents"),
                        ExtentStore.Options.DEFAULT,
                        InstantSource.system(),
                        Runnable::run,
                        Disk.SYSTEM,
                        rocks)) {
            shares.downloader = new StoredShares.OnDisk(disk, peers);
            add(1, false);
            downloadAfter(5);
            assertThat(reconciler.doubtful()).containsExactly(key(0));

            answer.set(ErrorCode.ERROR_CODE_SLOW_DOWN);
            downloadAfter(5);
            assertThat(reconciler.describeMissing())
                    .contains(address + " is overloaded")
                    .doesNotContain("no other copy");
            assertThat(reconciler.unavailable()).isZero();
            assertThat(reconciler.missing()).isEqualTo(1);

            answer.set(ErrorCode.ERROR_CODE_EXTENT_MISSING);
            downloadAfter(5);
            assertThat(reconciler.describeMissing()).doesNotContain("overloaded");
            assertThat(reconciler.doubtful()).containsExactly(key(0));
        } finally {
            peer.shutdownNow();
        }
    }

    private void downloadAfter(int seconds) {
        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
        reconciler.downloads().takeDue().orElseThrow().run();
    }

    private void nameDatabase(String identity) throws IOException {
        Files.writeString(Files.createDirectories(directory.resolve("state")).resolve("IDENTITY"), identity);
    }

    /** The resources have only what a reconciler uses. The test runs the downloads itself. */
    private ExtentReconciler start() {
        StampedLock lock = new StampedLock();
        ExtentReconciler started = new ExtentReconciler(
                new UUID(0, 1),
                directory,
                ModelNode.resources(
                        InstantSource.fixed(Instant.ofEpochSecond(1_700_000_000)),
                        tasks::add,
                        new DownloadPool(task -> {}, () -> false, () -> nowNanos),
                        "node.1"),
                () -> members,
                () -> store,
                () -> new Replica.Reading(store.view(), lock, lock.readLock()),
                () -> true,
                () -> nowNanos);
        started.open(shares);
        runTasks();
        return started;
    }

    private void restart(int appliedEntries) throws IOException {
        reconciler.saveInventory(Inventory.MAX_MISSING_AT_STOP);
        reopen(appliedEntries);
    }

    private void reopen(int appliedEntries) throws IOException {
        if (appliedEntries < log.size()) {
            store.close();
            store = new GroupStore(RocksKeyValueStore.open(directory.resolve("older"), rocks));
            for (int i = 0; i < appliedEntries; i++) {
                store.apply(1, i, log.get(i));
            }
        }
        tasks.clear();
        shares.lookUps = 0;
        reconciler = start();
    }

    private void maintain(boolean beginsAudit) throws IOException {
        reconciler.maintain(beginsAudit, 100, true, false, FreeingPace.MAX_LIMIT, () -> {});
        runTasks();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void add(int count, boolean isStored) throws IOException {
        for (int left = count; left > 0; left -= 500) {
            HoldExtents.Builder hold = HoldExtents.newBuilder()
                    .setOwner(ExtentOwner.newBuilder()
                            .setId(OWNER)
                            .setVolumeId(1)
                            .setVolumeName("v")
                            .setHomeGroupId(GroupId.bytes(new UUID(1, 0))));
            for (int i = 0; i < Math.min(left, 500); i++) {
                ExtentKey key = key(extents++);
                hold.addExtents(Extent.newBuilder()
                        .setIdHigh(key.high())
                        .setIdLow(key.low())
                        .setLength(1000)
                        .setStoredLength(1000));
                if (isStored) {
                    shares.stored.add(key);
                }
            }
            commit(Command.newBuilder().setHoldExtents(hold));
        }
    }

    private void commit(Command.Builder command) throws IOException {
        log.add(CommandBatch.newBuilder().setTimestampMs(1).addCommands(command).build());
        apply(log.size() - 1);
    }

    private void apply(int index) throws IOException {
        GroupStore.ApplyOutcome outcome = store.apply(1, index, log.get(index));
        assertThat(outcome.results().get(0).hasFailure())
                .as("%s", outcome.results())
                .isFalse();
        reconciler.applied(outcome, 1);
    }

    private static ExtentKey key(int number) {
        return new ExtentKey(OWNER, number + 1L, 1L << 40);
    }

    private static final class Shares implements StoredShares {
        private static final ExtentLocation SOMEWHERE = new ExtentLocation(1, 0, 1000, 1000, 0, 0);

        final NavigableSet<ExtentKey> stored = new TreeSet<>();
        final ModelNotes notes = new ModelNotes();
        long lookUps;
        boolean lacksMemory;

        @Nullable
        StoredShares downloader;

        @Override
        public boolean contains(ExtentKey key) {
            lookUps++;
            return stored.contains(key);
        }

        @Override
        public Optional<ExtentLocation> find(ExtentKey key) {
            return Optional.of(SOMEWHERE).filter(any -> stored.contains(key));
        }

        @Override
        public void read(ExtentKey key, int offset, int length, boolean isUncached, ExtentReader.Sink sink)
                throws ExtentException {
            if (!stored.contains(key)) {
                throw new ExtentException(ExtentException.Reason.MISSING, "missing", null);
            }
        }

        @Override
        public void forEachAfter(@Nullable ExtentKey after, BiPredicate<ExtentKey, ExtentLocation> visitor) {
            for (ExtentKey key : after == null ? stored : stored.tailSet(after, false)) {
                if (!visitor.test(key, SOMEWHERE)) {
                    return;
                }
            }
        }

        @Override
        public ModelNotes notes() {
            return notes;
        }

        @Override
        public void free(ExtentKey key) {
            throw new AssertionError("freed " + key);
        }

        @Override
        public void dropVolume(long volume) {
            throw new AssertionError("dropped " + volume);
        }

        @Override
        public void reclaim(boolean spaceIsScarce, boolean isFreeingMore) {}

        @Override
        public long garbageBytes() {
            return 0;
        }

        @Override
        public boolean download(Share share, ExtentCopy source, boolean isHealing) throws IOException {
            if (lacksMemory) {
                throw new OutOfMemoryError("injected");
            }
            return downloader == null
                    ? stored.add(MissingExtents.key(source.extent()))
                    : downloader.download(share, source, isHealing);
        }

        @Override
        public boolean downloadFromOwner(Share share, ExtentRef extent, ByteString group, String address) {
            return false;
        }

        @Override
        public boolean patch(Share share, ExtentRef extent, ByteString group, List<String> addresses) {
            return false;
        }
    }
}
