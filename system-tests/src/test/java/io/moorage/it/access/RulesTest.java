package io.moorage.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.base.Splitter;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.VolumeSpec;
import io.moorage.it.S3Fixture;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.testkit.TestControlPlane;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tries every {@link Way} to change a volume against every {@link VolumeRule}. A new route or field of a Volume fails here until it has its place. */
@ExtendWith(S3Fixture.class)
class RulesTest {
    /**
     * The columns are the rules, in their order. {@code +}: the way obeys the rule. {@code r}: it cannot, and is refused with the reason.
     * {@code x}: an exception, which docs/reference/access.md lists. {@code -}: the two never meet, as a deletion and encryption.
     */
    private static final String TABLE = """
            way               retention hold versions encryption policy condition other public quota rate notify lifecycle exclusive audit
            S3_PUT            +         +    +        +          +      +         +     +      +     +    +      +         +         +
            S3_APPEND         +         +    +        +          +      +         +     +      +     +    +      +         +         +
            S3_PARTS          +         +    +        +          +      +         +     +      +     +    +      +         +         +
            S3_FORM           +         +    +        +          +      +         +     +      +     +    +      +         +         +
            S3_COPY           +         +    +        +          +      +         +     +      +     +    +      +         +         +
            S3_RENAME         +         +    +        x          +      +         +     x      +     +    +      +         +         +
            S3_DELETE         +         +    +        -          +      +         +     -      -     +    +      -         +         +
            S3_BATCH_DELETE   +         +    +        -          +      +         +     -      -     +    +      -         +         +
            REST_PUT          +         +    +        +          +      +         +     +      +     +    +      +         +         +
            REST_APPEND       +         +    +        +          +      +         +     +      +     +    +      +         +         +
            REST_PARTS        +         +    +        +          +      +         +     +      +     +    +      +         +         +
            REST_DELETE       +         +    +        -          +      +         +     -      -     +    +      -         +         +
            DIRECTORY_DELETE  +         +    +        -          +      +         +     -      -     +    +      -         +         x
            BATCH             +         +    +        +          +      +         +     +      +     +    +      +         +         +
            COPY              +         +    +        +          +      +         +     +      +     +    +      +         +         +
            MOVE              +         +    +        x          +      +         +     x      +     +    +      +         +         +
            DIRECTORY_COPY    +         r    r        r          +      +         +     +      +     +    +      +         +         x
            KEY               +         +    +        r          +      +         +     +      +     +    +      +         +         +
            COUNTER           +         +    +        r          +      +         +     +      +     +    +      +         +         +
            TRANSACTION       +         +    +        r          +      +         +     +      +     +    +      +         +         +
            KEY_DELETE        +         +    +        -          +      +         +     -      -     +    +      -         +         +
            SHARED_MOUNT      r         r    r        +          +      +         +     +      +     +    +      +         +         +
            EXCLUSIVE_MOUNT   r         r    r        +          +      +         +     +      +     +    +      +         +         +
            CONSOLE           +         +    +        +          +      +         +     +      +     +    +      +         +         +
            SNAPSHOT_RESTORE  +         +    +        x          +      +         +     x      +     +    +      +         +         +
            BACKUP_RESTORE    x         +    +        +          x      x         +     x      +     x    +      +         +         x
            CLONE             +         x    x        x          +      +         r     +      +     +    -      -         -         x
            SECOND_SITE       x         +    +        +          +      +         +     +      +     +    +      -         -         +
            """;

    /** Reasons for an {@code r}. */
    private static final String CANNOT_OBEY =
            "default encryption|has S3 versioning|exists and is not empty|by the policy of volume";

    /** Requests that are no reads, and neither store bytes nor remove a key. */
    private static final Pattern OTHER_ROUTES = Pattern.compile("""
            [A-Z]+ /storage/(config|nodes|groups|users|notification-targets)(/.*)?|POST /storage/snapshot
            [A-Z]+ /storage/volumes/.volume.(|/resource|/check|/check-contents|/snapshots|/snapshots/.name.|/mounts/.lease.)
            [A-Z]+ /changes/.volume./(cursors|webhooks)/.name.|POST /leases/.volume.(/.lease.)?|POST /wait_commit
            S3 [A-Z]+ /.bucket.(|[?](?!delete).*)
            S3 [A-Z]+ /.bucket./.key.[?](tagging|acl|retention|legal-hold|restore|encryption|select|annotation)
            S3 DELETE /.bucket./.key.[?]uploadId""".replace('\n', '|'));

    /** They say how or where a volume is stored, where its data comes from or goes, or how browsers may read it. */
    private static final List<String> OTHER_FIELDS = Splitter.onPattern("\\s+").splitToList("""
            clusterRef replicas consistency isolation compression compressionOptions deduplication erasureCoding encryption tiering
            historyWindow snapshots replicateTo role promotion restoreFrom cloneFrom deletionPolicy cors s3 s3.owner
            s3.locationConstraint s3.tags s3.website""");

    private static RuleScene.Saved saved;

    @BeforeAll
    static void openRepository(@TempDir Path directory) throws IOException {
        saved = new RuleScene.Saved(directory);
    }

    @AfterAll
    static void closeRepository() throws IOException {
        saved.repository.close();
    }

    private static Map<Way, List<String>> table() {
        Map<Way, List<String>> rows = new EnumMap<>(Way.class);
        TABLE.lines()
                .skip(1)
                .map(Splitter.on(' ').omitEmptyStrings()::splitToList)
                .forEach(cells -> rows.put(Way.valueOf(cells.get(0)), cells.subList(1, cells.size())));
        return rows;
    }

    @Test
    void theTableHasEveryPair() {
        assertThat(table())
                .containsOnlyKeys(Way.values())
                .allSatisfy((way, cells) ->
                        assertThat(cells).hasSize(VolumeRule.values().length).isSubsetOf("+", "r", "x", "-"));
    }

    @Test
    void everyRouteThatChangesEntriesBelongsToAWay() {
        Stream<String> routes = Stream.concat(
                S3Fixture.routes().stream().map(route -> route.method() + " " + route.path()),
                S3Fixture.s3RequestLines().stream().map(line -> "S3 " + line));
        assertThat(routes.filter(route -> !route.matches("(S3 )?(GET|HEAD) .*")
                        && !OTHER_ROUTES.matcher(route).matches()))
                .as("give a new route a Way, and that a row")
                .containsExactlyInAnyOrderElementsOf(Stream.of(Way.values())
                        .flatMap(way -> way.routes().stream())
                        .toList());
    }

    @Test
    void everyFieldOfAVolumeIsARuleOrKnownToBeNone() {
        Stream<String> fields = Stream.concat(
                Stream.of(VolumeSpec.class.getRecordComponents()).map(RecordComponent::getName),
                Stream.of(S3Settings.class.getRecordComponents()).map(field -> "s3." + field.getName()));
        assertThat(fields.filter(field -> !OTHER_FIELDS.contains(field)))
                .as("give a new field a VolumeRule, and that a column")
                .containsExactlyInAnyOrderElementsOf(Stream.of(VolumeRule.values())
                        .flatMap(rule -> rule.fields().stream())
                        .toList());
    }

    @TestFactory
    Stream<DynamicContainer> everyWayMeetsEveryRule() {
        return Stream.of(VolumeRule.values())
                .map(rule -> DynamicContainer.dynamicContainer(
                        rule.name(), Stream.of(rule).flatMap(RulesTest::pairs)));
    }

    /** Makes the attempts of all ways, and returns the checks of their outcomes. */
    private static Stream<DynamicTest> pairs(VolumeRule rule) {
        try {
            RuleScene scene = new RuleScene(rule, saved);
            Map<Way, Way.Attempt> attempts = new EnumMap<>(Way.class);
            for (Way way : Way.values()) {
                if (!cell(way, rule).equals("-")) {
                    attempts.put(way, way.prepare(scene));
                }
            }
            rule.beforeFormerVersions(scene);
            for (Way way : attempts.keySet()) {
                if (way.deletes() || rule.needsFormerVersion()) {
                    way.putFormerVersion(
                            scene,
                            ObjectLock.newBuilder()
                                    .setLegalHold(rule == VolumeRule.LEGAL_HOLD)
                                    .build());
                }
            }
            rule.apply(scene);
            List<DynamicTest> checks = new ArrayList<>();
            attempts.forEach((way, attempt) -> checks.add(attempt(scene, way, attempt)));
            rule.afterAttempts(scene);
            checks.add(DynamicTest.dynamicTest("clean up", scene::close));
            return checks.stream();
        } catch (Exception e) {
            throw new IllegalStateException(rule.name(), e);
        }
    }

    private static String cell(Way way, VolumeRule rule) {
        return table().get(way).get(List.of(VolumeRule.values()).indexOf(rule));
    }

    private static DynamicTest attempt(RuleScene scene, Way way, Way.Attempt attempt) {
        VolumeRule rule = scene.rule;
        rule.beforeAttempt(scene, way);
        long before = version(scene, way);
        Throwable refusal = catchThrowable(attempt::run);
        boolean hasChanged = version(scene, way) != before;
        String cell = cell(way, rule);
        Optional<String> reason =
                cell.equals("r") ? Optional.of(CANNOT_OBEY) : rule.reason().filter(any -> cell.equals("+"));
        String pair = way + " and " + rule;
        return DynamicTest.dynamicTest(pair, () -> {
            if (reason.isPresent()) {
                assertThat(refusal).as(pair).hasMessageFindingMatch(reason.get());
                assertThat(hasChanged).as(pair + ": has changed").isFalse();
            } else {
                assertThat(refusal).as(pair).isNull();
                assertThat(hasChanged).as(pair + ": has changed").isTrue();
                assertThat(rule.isObeyed(scene, way)).as(pair + ": is obeyed").isEqualTo(cell.equals("+"));
            }
        });
    }

    /** Returns 0 if the way's file, or its volume, does not exist. */
    private static long version(RuleScene scene, Way way) {
        return TestControlPlane.findVolume(S3Fixture.client(), way.volume(scene))
                .flatMap(volume -> S3Fixture.client()
                        .store(TestControlPlane.reference(volume))
                        .stat(way.key(), RuleScene.CALL))
                .map(Entry::getVersion)
                .orElse(0L);
    }
}
