package io.moorage.bench;

import com.google.common.util.concurrent.RateLimiter;
import io.moorage.admin.placement.SpaceBalance.Move;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.relocation.GroupMove;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how long requests of a light, steady client take while extents move from group to group, and while nothing moves, in
 * alternating turns.
 */
@Command(name = "relocation-turns", mixinStandardHelpOptions = true, sortOptions = false)
public final class RelocationTurns implements Callable<Integer> {
    @Option(names = "--node", required = true, split = ",", description = "host:port of each storage node")
    private List<String> nodes;

    @Option(names = "--tls", required = true, description = "directory with a certificate for the storage nodes")
    private Path tls;

    @Option(names = "--url", required = true, description = "of the files of the volume 'bench'")
    private String url;

    @Option(names = "--size", split = ",", defaultValue = "4KiB,1MiB", description = "bytes of a file")
    private List<String> sizes;

    @Option(names = "--stored", defaultValue = "1GiB", description = "bytes that are there to be moved")
    private String stored;

    @Option(names = "--rate", defaultValue = "50MiB", description = "bytes that move in a second")
    private String rate;

    @Option(names = "--requests-per-second", defaultValue = "20")
    private int requestsPerSecond;

    @Option(names = "--turns", defaultValue = "10", description = "turns with and without moves, each")
    private int turns;

    @Option(names = "--seconds", defaultValue = "5", description = "length of a turn")
    private int seconds;

    @Option(names = "--warmup", defaultValue = "30", description = "seconds of requests before the first turn")
    private int warmup;

    private final AtomicLong bytesPerSecond = new AtomicLong();
    private final AtomicLong moved = new AtomicLong();

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new RelocationTurns()).execute(arguments));
    }

    @Override
    public Integer call() throws Exception {
        long errors = 0;
        try (TlsIdentity identity = TlsIdentity.open(tls);
                MoorageClient client = new MoorageClient(nodes, 1, identity);
                KvTarget files = new MoorageFiles(url)) {
            int extent = 16 << 20;
            byte[] content = KvClients.value(extent + "B");
            for (long i = 0; i < ByteSize.parse(stored) / extent; i++) {
                files.put("stored-" + i, content);
            }
            Thread mover = DaemonThreads.named("mover").newThread(() -> move(client));
            mover.start();
            for (String size : sizes) {
                byte[] value = KvClients.value(size);
                measure(files, value, Duration.ofSeconds(warmup), new Samples(), new Samples());
                errors += compare(files, size, value);
            }
        }
        return errors == 0 ? 0 : 1;
    }

    private long compare(KvTarget files, String size, byte[] value) throws InterruptedException {
        List<Samples> puts = List.of(new Samples(), new Samples());
        List<Samples> gets = List.of(new Samples(), new Samples());
        long movedBefore = moved.get();
        for (int turn = 0; turn < 2 * turns; turn++) {
            int moving = turn % 2;
            bytesPerSecond.set(moving * ByteSize.parse(rate));
            // The move begins, or the running batch ends.
            measure(files, value, Duration.ofSeconds(2), new Samples(), new Samples());
            measure(files, value, Duration.ofSeconds(seconds), puts.get(moving), gets.get(moving));
        }
        bytesPerSecond.set(0);
        System.out.printf("%d MiB moved%n", moved.get() - movedBefore >> 20);
        return print("put " + size, puts) + print("get " + size, gets);
    }

    private static long print(String operation, List<Samples> samples) {
        Samples.Summary still = Samples.Summary.of(samples.subList(0, 1));
        Samples.Summary moving = Samples.Summary.of(samples.subList(1, 2));
        System.out.printf("%-10s", operation);
        for (double percentile : new double[] {0.5, 0.9, 0.99}) {
            System.out.printf(
                    "  p%.0f %7.1f ms, moving %7.1f ms, ratio %5.2f",
                    percentile * 100,
                    still.percentile(percentile),
                    moving.percentile(percentile),
                    moving.percentile(percentile) / still.percentile(percentile));
        }
        System.out.printf("  errors %d, moving %d%n", still.errors(), moving.errors());
        still.printError();
        moving.printError();
        return still.errors() + moving.errors();
    }

    /** Sends puts and gets in turn at a constant rate, later ones without delay after a slow one. */
    private void measure(KvTarget files, byte[] value, Duration time, Samples puts, Samples gets) {
        long interval = 1_000_000_000L / requestsPerSecond;
        long begin = System.nanoTime();
        for (long i = 0; i * interval < time.toNanos(); i++) {
            long due = begin + i * interval;
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            String key = "file-" + i / 2 % 50;
            Samples samples = i % 2 == 0 ? puts : gets;
            long start = System.nanoTime();
            try {
                if (i % 2 == 0) {
                    files.put(key, value);
                } else {
                    files.get(key, true);
                }
                samples.add(System.nanoTime() - start);
            } catch (RuntimeException e) {
                samples.failed(e.toString());
            }
        }
    }

    /** Moves all extents of the volume from one group to the next while the rate is not 0. */
    private void move(MoorageClient client) {
        RateLimiter limiter = RateLimiter.create(1);
        Pace pace = bytes -> limiter.acquire((int) bytes);
        VolumeRef volume = MoorageKv.findVolume(client, "bench");
        for (int i = 0; ; ) {
            ClusterSnapshot cluster = new ClusterSnapshot(client.admin().describe(Duration.ofSeconds(5)));
            List<GroupId> groups = new ArrayList<>();
            groups.add(volume.group());
            cluster.ledGroups().stream()
                    .filter(group -> group.isSharedDataGroup() && !group.id().equals(volume.group()))
                    .forEach(group -> groups.add(group.id()));
            try {
                GroupId from = groups.get(i % groups.size());
                GroupId to = groups.get((i + 1) % groups.size());
                GroupMove move = new GroupMove(client, cluster, new Move(from, to, Long.MAX_VALUE, ""));
                for (long rate = bytesPerSecond.get(); rate > 0 && !move.isDone(); rate = bytesPerSecond.get()) {
                    limiter.setRate(rate);
                    moved.addAndGet(move.step(pace, rate));
                }
                if (move.isDone() && move.movedBytes() == 0) {
                    i++;
                }
                Thread.sleep(10);
            } catch (InterruptedException e) {
                return;
            } catch (IOException | RuntimeException e) {
                System.out.println("  a move failed and is repeated: " + e.getMessage());
            }
        }
    }
}
