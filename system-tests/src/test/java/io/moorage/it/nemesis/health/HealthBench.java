package io.moorage.it.nemesis.health;

import com.google.common.base.Throwables;
import io.moorage.it.nemesis.health.HealthRound.Count;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link HealthRound} after the other, each with a new cluster and the next seed. Arguments: a directory, the first seed,
 * the seconds after which no further step begins, and optionally names of {@link HealthFault}s. Prints steps, findings and counts, writes
 * the nodes' log to the file "log" in the directory, and exits with 1 after a
 * finding. A seed repeats the layout, the files and the faults, but not how threads interleave or where replicas have moved.
 */
public final class HealthBench {
    private static final Logger LOG = LoggerFactory.getLogger(HealthBench.class);
    private static final int STEPS = 4;
    private static final PrintStream REPORT = System.out;

    private final Map<Count, Integer> counts = new EnumMap<>(Count.class);
    private final long endNanos;

    private final List<HealthFault> faults;

    private HealthBench(Duration length, List<HealthFault> faults) {
        this.faults = faults;
        this.endNanos = System.nanoTime() + length.toNanos();
        Stream.of(Count.values()).forEach(count -> counts.put(count, 0));
    }

    public static void main(String[] arguments) throws Exception {
        // A thread of Ratis ends with an exception when its disk is full.
        Awaitility.doNotCatchUncaughtExceptionsByDefault();
        List<HealthFault> named =
                Stream.of(arguments).skip(3).map(HealthFault::valueOf).toList();
        HealthBench bench = new HealthBench(
                Duration.ofSeconds(Long.parseLong(arguments[2])),
                named.isEmpty() ? List.of(HealthFault.values()) : named);
        PrintStream log =
                new PrintStream(Files.newOutputStream(Path.of(arguments[0], "log")), true, StandardCharsets.UTF_8);
        System.setOut(log);
        System.setErr(log);
        int status = 2;
        try {
            long seed = Long.parseLong(arguments[1]);
            do {
                bench.round(Path.of(arguments[0], "seed-" + seed), seed);
                seed++;
            } while (bench.hasTime());
            status = bench.counts.get(Count.FINDINGS) == 0 ? 0 : 1;
        } catch (Exception e) {
            print("the bench cannot continue: " + Throwables.getStackTraceAsString(e));
        }
        bench.counts.forEach(
                (count, value) -> print(count.name().toLowerCase(Locale.ROOT).replace('_', ' ') + ": " + value));
        System.exit(status);
    }

    private boolean hasTime() {
        return System.nanoTime() - endNanos < 0;
    }

    private void count(Count count) {
        counts.merge(count, 1, Integer::sum);
    }

    private void round(Path work, long seed) throws Exception {
        Layout layout = Layout.ALL.get(Math.floorMod(seed, Layout.ALL.size()));
        // Random's first numbers are alike for successive seeds.
        Random random = new Random(new SplittableRandom(seed).nextLong());
        print("seed " + seed + ": " + layout);
        count(Count.CLUSTERS);
        try (SmallCluster cluster = new SmallCluster(work, layout, LOG::info);
                Inventory inventory = new Inventory(cluster)) {
            HealthRound round = new HealthRound(cluster, inventory, random, this::count, text -> print("  " + text));
            int step = 0;
            try {
                round.begin();
                boolean isFit = true;
                while (isFit && step < STEPS && hasTime()) {
                    step++;
                    print("seed " + seed + ", step " + step);
                    isFit = round.step(faults);
                }
            } catch (Exception e) {
                count(Count.FINDINGS);
                print("FINDING at seed " + seed + ", step " + step + ": "
                        + (e instanceof HealthRound.Finding ? e.getMessage() : Throwables.getStackTraceAsString(e))
                        + cluster.describe());
            }
        }
    }

    private static void print(String text) {
        LOG.info("{}", text);
        REPORT.println(String.format(Locale.ROOT, "%tT %s", LocalTime.now(ZoneOffset.UTC), text));
    }
}
