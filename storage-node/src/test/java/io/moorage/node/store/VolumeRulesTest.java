package io.moorage.node.store;

import static io.moorage.node.store.ExclusiveSession.parse;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

/** The rules of store format 15, under random commands of every kind that names keys. */
class VolumeRulesTest {
    private static final int QUOTA = 25;

    /** The arguments are two files, two directories, and the version of a snapshot. */
    private static final List<String> WRITES = List.of(
            "put { key: '%1$s' content { inline: 'x' } }",
            "append { key: '%1$s' content { inline: 'x' } }",
            "make_directory { key: '%3$s' }",
            "rename { from: '%1$s' to: '%2$s' }",
            "rename { from: '%3$s' to: '%4$s' }",
            "copy { from: '%1$s' to: '%2$s' }",
            "copy { from: '%3$s' to: '%4$s' }",
            "copy_as_of { version: %5$d copy { from: '%3$s' to: '%4$s' } }",
            "restore_state { version: %5$d path: '%3$s' }",
            "transact { success { put { key: '%1$s' value: 'x' } } success { increment { key: '%2$s' by: 1 } } }",
            "delete { key: 'absent/%1$s' }");

    private static String directory(Random random) {
        return IntStream.range(0, 1 + random.nextInt(3))
                .mapToObj(level -> random.nextInt(2) + "/")
                .collect(Collectors.joining());
    }

    private static List<Entry> versions(TreeStore group, long volume) {
        try (StoreView view = group.store.view()) {
            return view.versions(volume, "", "", "", 0, 1000).getVersionsList().stream()
                    .map(EntryVersion::getEntry)
                    .toList();
        }
    }

    private static long directoryMarkers(List<Entry> versions) {
        return versions.stream()
                .filter(entry -> entry.getKey().endsWith("/") && entry.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER)
                .count();
    }

    /** Returns a hash of all results and of the state. */
    static long simulate(long seed, int format) {
        Random random = new Random(seed);
        TreeStore group = new TreeStore(ExtentPages.FAN_OUT, format);
        VersioningState versioning = VersioningState.forNumber(random.nextInt(3));
        boolean isLocked = versioning == VersioningState.VERSIONING_STATE_ENABLED && random.nextBoolean();
        VolumeSpec.Builder spec = VolumeSpec.newBuilder()
                .setName("v")
                .setMountable(random.nextInt(4) > 0)
                .setVersioning(versioning)
                .setQuotaEntries(QUOTA);
        if (isLocked) {
            spec.getDefaultRetentionBuilder()
                    .setMode(RetentionMode.RETENTION_MODE_GOVERNANCE)
                    .setDays(2);
        }
        long volume = group.create(spec);
        group.apply(volume, parse("build_tree { limit: 10 }"));
        long snapshot = 0;
        for (int step = 0; step < 120; step++) {
            List<Entry> before = versions(group, volume);
            Entry any = before.isEmpty() ? null : before.get(random.nextInt(before.size()));
            Command.Builder command = parse(
                    WRITES.get(random.nextInt(WRITES.size())),
                    directory(random) + "f",
                    directory(random) + "g",
                    directory(random),
                    directory(random),
                    snapshot);

            if (step % 20 == 5) {
                snapshot = group.apply(volume, parse("create_pin { name: 's%d' kind: PIN_KIND_SNAPSHOT }", step))
                        .getVersion();
            } else if (any != null && random.nextInt(3) == 0) {
                command = parse(
                        "delete_version { key: '%s' version { version: %d } bypass_governance: true }",
                        any.getKey(), any.getVersion());
            } else if (any != null && random.nextInt(8) == 0) {
                command = parse("delete_tree { prefix: '%s' limit: 3 }", directory(random));
            }
            Result result = group.apply(volume, command);
            if (format >= StoreFormat.RULES) {
                List<Entry> after = versions(group, volume);
                // A deletion leaves markers, also for the directories that go with their last entry.
                boolean mayExceed = versioning != VersioningState.VERSIONING_STATE_UNVERSIONED
                        && (command.hasDeleteTree()
                                || (command.hasDeleteVersion()
                                        && !result.getChange().hasEntry()));
                long markers = command.hasRename() ? directoryMarkers(after) - directoryMarkers(before) : 0;
                assertThat(mayExceed || after.size() - markers <= Math.max(QUOTA, before.size()))
                        .as("seed %d: %d records after %d and %s", seed, after.size(), before.size(), command)
                        .isTrue();
                assertThat(after)
                        .filteredOn(entry -> entry.getKind() == EntryKind.ENTRY_KIND_FILE)
                        .allMatch(entry -> entry.hasLock() == isLocked);
                assertThat(command.hasDeleteTree() && result.hasFailure())
                        .as("deleting always fits")
                        .isFalse();
            }
        }
        return 31 * group.hash + group.store.position().hash();
    }

    @Property(seed = "1")
    void everyRecordCountsForTheQuotaAndEveryVersionIsLocked(@ForAll @LongRange(min = 1, max = 150) long seed) {
        simulate(seed, StoreFormat.NEWEST);
    }

    @Test
    void aRenameMayLeaveAMarkerForTheDirectoryThatItEmpties() {
        simulate(23328298000L, StoreFormat.NEWEST);
    }

    @Test
    void aRetentionOfTheWriterWinsAndALegalHoldGetsTheDefaultBesideIt() {
        TreeStore group = new TreeStore();
        long volume = group.apply(
                        0,
                        parse("create_volume { spec { name: 'v' versioning: VERSIONING_STATE_ENABLED"
                                + " default_retention { mode: RETENTION_MODE_COMPLIANCE days: 1 } } }"))
                .getVolume()
                .getId();
        String put = "put { key: 'f' content { inline: 'x' } lock { %s } }";
        assertThat(group.apply(volume, parse(put, "mode: RETENTION_MODE_GOVERNANCE retain_until_ms: 5000"))
                        .getChange()
                        .getEntry()
                        .getLock()
                        .getRetainUntilMs())
                .isEqualTo(5000);
        assertThat(group.apply(volume, parse(put, "legal_hold: true"))
                        .getChange()
                        .getEntry()
                        .getLock())
                .isEqualTo(ObjectLock.newBuilder()
                        .setLegalHold(true)
                        .setMode(RetentionMode.RETENTION_MODE_COMPLIANCE)
                        .setRetainUntilMs(group.store.position().timeMs() + 86_400_000)
                        .build());
        group.apply(volume, parse("set_lock { key: 'f' legal_hold: false }"));
        assertThat(group.apply(volume, SingleVolume.deleteVolume(volume))
                        .getFailure()
                        .getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_LOCKED);
    }

    @Test
    void oneUserCannotTakeAllExclusiveMounts() {
        TreeStore group = new TreeStore();
        long volume = group.create(VolumeSpec.newBuilder().setName("v").setMountable(true));
        group.apply(volume, parse("build_tree { limit: 10 }"));
        String open =
                "mount { holder: 'h' user: '%s' call { root: '%d/' open_exclusive { ttl_ms: 600000 holder_name: 'x' } } }";
        CommandBatch.Builder batch = CommandBatch.newBuilder();
        for (int i = 0; i < 1400; i++) {
            batch.addCommands(parse("make_directory { key: '%d/' }", i).setVolumeId(volume));
            batch.addCommands(parse(open, i < 1200 ? "greedy" : "other", i).setVolumeId(volume));
        }
        List<Boolean> granted = group.apply(batch).stream()
                .filter(Result::hasMount)
                .map(result -> result.getMount().hasInfo())
                .toList();
        assertThat(granted.subList(0, 1200)).filteredOn(Boolean::booleanValue).hasSize(1000);
        assertThat(granted.subList(1200, 1400))
                .filteredOn(Boolean::booleanValue)
                .hasSize(125);
    }

    @Test
    void oneUserCannotTakeAllLeasesOfAGroup() {
        SingleVolume group = new SingleVolume(new MemoryKeyValueStore(), StoreFormat.NEWEST);
        String grant = "grant_lease { ttl_ms: 600000 user: '%s' }";
        CommandBatch.Builder batch = CommandBatch.newBuilder()
                .addAllCommands(Collections.nCopies(4000, parse(grant, "greedy").build()));
        for (int granted = 0; granted < StoreLimits.MAX_LEASES; granted += 4000) {
            group.apply(batch);
        }
        assertThat(group.apply(parse(grant, "greedy")).getFailure().getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED);
        assertThat(group.apply(parse(grant, "other")).hasLease()).isTrue();
    }
}
