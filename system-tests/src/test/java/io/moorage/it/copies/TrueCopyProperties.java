package io.moorage.it.copies;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.replication.UnsentKeys;
import io.moorage.it.S3Fixture;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;

/**
 * A copy is true, or says what it lacks. Draws a volume, its history and one {@link CopyKind}, and disturbs either side. Whenever the
 * status calls the copy complete, all fields of all entries must be equal. After the faults have ended, the copy must become complete.
 */
class TrueCopyProperties {
    private static final int KINDS = 5;
    private static final int DISTURBED_ROUNDS = 5;

    /** Enough for a rollback, a resumed round and a new one. */
    private static final int HEALING_ROUNDS = 5;

    private static AutoCloseable buckets;
    private static Path directory;
    private static InProcessCluster cluster;

    @BeforeContainer
    static void start() throws Exception {
        buckets = S3Fixture.borrow();
        directory = Files.createTempDirectory("moorage-copies");
        cluster = new InProcessCluster(directory, 1, Map.of());
    }

    @AfterContainer
    static void stop() throws Exception {
        if (cluster == null) {
            // A failure here would hide why the start has failed.
            return;
        }
        cluster.close();
        buckets.close();
        DiskDamage.deleteTree(directory);
    }

    @Example
    void eachKindOfCopy() throws Exception {
        for (long seed = 0; seed < 2 * KINDS; seed++) {
            completeCopyEqualsItsSource(seed);
        }
    }

    @Property(tries = 5, seed = "18", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void completeCopyEqualsItsSource(@ForAll long seed) throws Exception {
        CopyScene scene = new CopyScene(cluster, directory, seed);
        try (CopyKind copy = kind(seed, scene)) {
            String trial = copy.getClass().getSimpleName() + " with seed " + seed;
            for (int round = 0; round < DISTURBED_ROUNDS; round++) {
                scene.change(scene.source);
                if (scene.random.nextInt(3) > 0) {
                    copy.disturb();
                }
                updateAndCompare(scene, copy, trial);
            }
            copy.heal();
            long fewestUnsent = Long.MAX_VALUE;
            for (int round = 0; !updateAndCompare(scene, copy, trial); round++) {
                ReplicationState state = scene.source.replication().read().getReplication();
                // A round retries unsent keys for a limited time, so a busy machine needs more rounds.
                if (UnsentKeys.count(state.getBase()) < fewestUnsent) {
                    fewestUnsent = UnsentKeys.count(state.getBase());
                    round = 0;
                }
                assertThat(round)
                        .as("%s: rounds without progress in %s", trial, state)
                        .isLessThan(HEALING_ROUNDS);
            }
        }
    }

    private static CopyKind kind(long seed, CopyScene scene) throws IOException {
        return switch (Math.floorMod(seed, KINDS)) {
            case 0 -> new StandbyCopy(scene);
            case 1 -> new BucketCopy(scene, seed);
            case 2 -> new BackupCopy(scene);
            case 3 -> new CloneCopy(scene);
            default -> new ColdCopy(scene);
        };
    }

    /** Returns whether the status calls the copy complete. */
    private static boolean updateAndCompare(CopyScene scene, CopyKind copy, String trial) throws Exception {
        Map<String, Entry> expected = CopyScene.read(scene.source);
        boolean isComplete = copy.update();
        if (isComplete) {
            Map<String, Entry> actual = copy.read();
            assertThat(actual.keySet()).as(trial).isEqualTo(expected.keySet());
            expected.forEach((key, entry) -> assertThat(
                            copy.withoutExceptions(actual.get(key).toBuilder()).build())
                    .as(trial)
                    .isEqualTo(copy.withoutExceptions(entry.toBuilder()).build()));
        }
        return isComplete;
    }
}
