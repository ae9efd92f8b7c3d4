package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drives the reapers of a node and their pace with a simulated clock. The key of an extent has the time of its release. */
class FreeingPaceTest {
    private static final long SECOND = 1_000_000_000;
    private static final long GRACE = ExtentStore.Options.DEFAULT.readerGrace().toNanos();

    private final List<ModelNotes> notes = new ArrayList<>();
    private final Map<Long, Integer> freedBySecond = new HashMap<>();
    private final Map<Integer, List<ExtentKey>> waitingHoles = new HashMap<>();
    private List<ExtentReaper> reapers;
    private FreeingPace pace;
    private long[] releases;
    private int released;
    private int freed;
    private long nanos;
    private long stepNanos = 300_000;
    private long holeNanos = 200_000;
    private long restartNanos = Long.MAX_VALUE;
    private long downNanos;
    private long shortestWait = Long.MAX_VALUE;
    private long longestWait;
    private long slept;
    private IntUnaryOperator replicaOf = release -> release % notes.size();
    private boolean holesWaitARound;
    private boolean isScarce;
    private boolean isIdle;

    @Property(seed = "1")
    void spaceReturnsWithinTenMinutesAfterTheGraceAlsoAcrossAKill(@ForAll @LongRange(min = 1, max = 4) long seed)
            throws IOException {
        // jqwik keeps one instance for all tries.
        new FreeingPaceTest().deleteAndKill(new SplittableRandom(seed));
    }

    private void deleteAndKill(SplittableRandom random) throws IOException {
        stepNanos = random.nextLong(100_000, 800_000);
        holeNanos = random.nextLong(800_000);
        holesWaitARound = random.nextBoolean();
        int beginSecond = random.nextInt(600);
        long deletionNanos = beginSecond * SECOND;
        // Half of the kills come when little time is left.
        restartNanos = deletionNanos
                + (random.nextBoolean()
                        ? random.nextLong(GRACE + 600 * SECOND)
                        : GRACE + random.nextLong(360, 540) * SECOND);
        downNanos = random.nextLong(30) * SECOND;
        LongStream burst = evenly(200_000, beginSecond, random.nextInt(1, 100));

        run(random.nextInt(1, 20), LongStream.concat(burst, evenly(5000, 0, 2000)));

        assertThat(shortestWait).isGreaterThan(GRACE - SECOND);
        assertThat(longestWait).isLessThan(GRACE + 600 * SECOND);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void aQuickDeletionIsFreedAtAnEvenPace(int replicas) throws IOException {
        run(replicas, evenly(240_000, 0, 60));

        int slowestPossible = 240_000 / (60 + 600);
        assertThat(Collections.max(freedBySecond.values())).isLessThan(2 * slowestPossible);
        assertThat(longestWait).isLessThan(GRACE + 600 * SECOND);
    }

    @Test
    void replicasWithLittleToFreeDoNotHoldUpABusyOne() throws IOException {
        replicaOf = release -> release % 3 > 0 ? 0 : release % notes.size();

        run(10, evenly(200_000, 0, 20));

        assertThat(longestWait).isLessThan(GRACE + 600 * SECOND);
    }

    @Test
    void aRestartShortlyBeforeTheDeadlineIsMadeUpFor() throws IOException {
        restartNanos = GRACE + 400 * SECOND;
        downNanos = 60 * SECOND;

        run(1, evenly(200_000, 0, 10));

        assertThat(restartNanos).as("the restart has happened").isEqualTo(Long.MAX_VALUE);
        assertThat(longestWait).isLessThan(GRACE + 600 * SECOND);
    }

    @Test
    void theFirstRoundKeepsItsRateBeforeItKnowsTheCost() {
        FreeingPace started = new FreeingPace(() -> false, () -> false, () -> nanos, pause -> nanos += pause);

        try (FreeingPace.Round round = started.begin(List.of(500.0))) {
            for (int extent = 0; extent < 500 * 60; extent++) {
                nanos += 800_000;
                round.endStep();
            }
        }

        assertThat(nanos).isBetween(50 * SECOND, 60 * SECOND);
    }

    @Test
    void anIdleNodeDoesNotUseUpItsTime() throws IOException {
        isIdle = true;

        run(1, evenly(50_000, 0, 10));

        assertThat(longestWait).isLessThan(GRACE + 120 * SECOND);
    }

    @Test
    void scarceSpaceIsFreedWithoutPauses() throws IOException {
        isScarce = true;

        run(2, evenly(50_000, 0, 10));

        assertThat(slept).isZero();
        assertThat(longestWait).isLessThan(120 * SECOND);
    }

    @Test
    void aNodeThatWasDownPastTheDeadlineCatchesUp() throws IOException {
        restartNanos = 20 * SECOND;
        downNanos = 3600 * SECOND;

        run(1, evenly(100_000, 0, 10));

        // A started replica frees nothing in its first minute.
        assertThat(longestWait).isLessThan(downNanos + 180 * SECOND);
    }

    private static LongStream evenly(int count, int fromSecond, int seconds) {
        return LongStream.range(0, count).map(i -> fromSecond * SECOND + i * seconds * SECOND / count);
    }

    private void run(int replicas, LongStream times) throws IOException {
        releases = times.sorted().toArray();
        while (notes.size() < replicas) {
            notes.add(new ModelNotes());
        }
        start();
        while (freed < releases.length) {
            assertThat(nanos).isLessThan(10_000 * SECOND);
            pass(5 * SECOND);
            if (nanos >= restartNanos) {
                restartNanos = Long.MAX_VALUE;
                pass(downNanos);
                start();
            }
            round();
        }
    }

    private void start() {
        reapers = notes.stream()
                .map(each -> new ExtentReaper(
                        each,
                        ExtentStore.Options.DEFAULT,
                        () -> Instant.ofEpochSecond(1_700_000_000, nanos),
                        () -> nanos))
                .toList();
        pace = new FreeingPace(() -> isScarce, () -> isIdle, () -> nanos, pause -> {
            slept += pause;
            pass(pause);
        });
    }

    private void round() throws IOException {
        List<Double> rates = new ArrayList<>();
        for (ExtentReaper reaper : reapers) {
            rates.add(reaper.neededRate());
        }
        try (FreeingPace.Round round = pace.begin(rates)) {
            for (int i = 0; i < reapers.size(); i++) {
                List<ExtentKey> holes = new ArrayList<>();
                reapers.get(i).reap(true, isScarce, round::endStep, () -> 1, round.limit(rates.get(i)), key -> {
                    shortestWait = Math.min(shortestWait, nanos - key.high());
                    freedBySecond.merge(nanos / SECOND, 1, Integer::sum);
                    holes.add(key);
                    pass(stepNanos);
                });
                punch(holesWaitARound ? waitingHoles.getOrDefault(i, List.of()) : holes);
                waitingHoles.put(i, holes);
            }
        }
    }

    private void punch(List<ExtentKey> holes) {
        for (ExtentKey key : holes) {
            pass(holeNanos);
            longestWait = Math.max(longestWait, nanos - key.high());
            freed++;
        }
    }

    private void pass(long time) {
        long end = nanos + time;
        try {
            for (; released < releases.length && releases[released] <= end; released++) {
                nanos = releases[released];
                reapers.get(replicaOf.applyAsInt(released)).released(new ExtentKey(1, nanos, released), 100, 1);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        nanos = end;
    }
}
