package io.moorage.it.seeds;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherFactory;

/** bench/seeds.sh reaches every seeded test, and the seed that it prints repeats a failure. */
@NullMarked
class SeedSearchTest {
    private static final Pattern SEEDED = Pattern.compile(
            "\\b(int|long) seed\\b|\\bseed ->|get(Long|Integer)\\(\"[\\w.]*seed|class \\w*SimulationTest|new \\w*Simulation\\(");

    private static final Map<String, String> EXEMPT = Map.ofEntries(
            Map.entry("BackgroundDigestTest.java", "a seed does not repeat its threads"),
            Map.entry("CallCountTest.java", "it counts the calls of a fixed workload"),
            Map.entry("DamageSweepIT.java", "bench/damage.sh runs its rounds"),
            Map.entry("FailedAllocationTest.java", "it makes fixed calls, and runs no random workload"),
            Map.entry("S3EncryptionTest.java", "its seeds only fill files"),
            Map.entry("ExtentStoreTest.java", "its seeds only fill files"),
            Map.entry("ImportIT.java", "it needs MinIO, and a seed does not repeat its threads"),
            Map.entry("MinioRightsTest.java", "it needs MinIO"),
            Map.entry("MountIT.java", "it needs FUSE, and a seed does not repeat its threads"),
            Map.entry("NemesisTest.java", "bench/nemesis.sh runs it"),
            Map.entry("OneWritingMachineTest.java", "it makes fixed calls, and runs no random workload"),
            Map.entry("ProtectedFilesTest.java", "it makes fixed calls, and runs no random workload"),
            Map.entry("SharedMountTest.java", "it makes fixed calls, and runs no random workload"),
            Map.entry("SlowUploadsTest.java", "a seed does not repeat its threads"),
            Map.entry("StoreFormatTest.java", "it compares the hashes of fixed seeds"));

    /** Only this test runs them. */
    static final class Samples {
        static final List<Long> seen = new ArrayList<>();

        @Property(seed = "1")
        boolean simulation(@ForAll @LongRange(min = 1, max = 5) long seed) {
            seen.add(seed);
            return seed != 102;
        }

        @Property(seed = "1", tries = 20)
        void generated(@ForAll long value) {
            seen.add(value);
        }
    }

    @Test
    void everySeededTestIsAPropertyThatNamesItsSeed() throws IOException {
        List<String> escaped = new ArrayList<>();
        for (Path source : SeedSearch.testSources(Path.of(".."))) {
            String name = source.getFileName().toString();
            String text = Files.readString(source);
            List<String> properties = SeedSearch.PROPERTY
                    .matcher(text)
                    .results()
                    .map(MatchResult::group)
                    .toList();
            assertThat(properties).as(name).allMatch(property -> property.contains("seed = "));
            if (properties.isEmpty()
                    && name.matches(".*(Test|IT|Properties)\\.java")
                    && SEEDED.matcher(text).find()) {
                escaped.add(name);
            }
        }
        assertThat(escaped)
                .as(
                        "tests with seeds that bench/seeds.sh cannot replace; make them properties with `@ForAll long seed`")
                .isSubsetOf(EXEMPT.keySet());
    }

    @Test
    void aSimulationGetsSuccessiveSeedsAndNamesTheOneThatFails() throws NoSuchMethodException {
        SeedRun run = prepare("simulation", 100);
        assertThat(run.execute(LauncherFactory.create())).isPresent();
        assertThat(Samples.seen).containsExactly(100L, 101L, 102L);
        assertThat(run.seed()).isEqualTo(102);
    }

    @Test
    void anotherPropertyGetsTheSameSamplesOnlyFromTheSameSeed() throws NoSuchMethodException {
        assertThat(samples(7)).hasSize(20).isEqualTo(samples(7)).isNotEqualTo(samples(8));
    }

    private static List<Long> samples(long seed) throws NoSuchMethodException {
        assertThat(prepare("generated", seed).execute(LauncherFactory.create())).isEmpty();
        return List.copyOf(Samples.seen);
    }

    private static SeedRun prepare(String name, long seed) throws NoSuchMethodException {
        Samples.seen.clear();
        return new SeedRun(Samples.class.getDeclaredMethod(name, long.class), seed, Duration.ofMinutes(1));
    }
}
