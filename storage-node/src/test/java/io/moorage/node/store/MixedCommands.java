package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.store.trees.FileIndex;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Sends commands of every kind to a volume of its own, which has leases, snapshots and an exclusive mount. Some are sent twice. */
@NullMarked
final class MixedCommands {
    private static final String GROUP = "'0123456789abcdef'";
    private static final String EXTENT = "{ id_high: 1000000 id_low: 1099511627776 length: 1 stored_length: 1 }";

    /** The arguments are a key, another key, a lease, the version of a snapshot, and the volume. */
    private static final List<String> TEXTS = List.of(
            "put { key: '%s' content { inline: '1' } precondition { must_not_exist: true } }",
            "put { key: '%s' content { inline: '%s' } return_previous: true }",
            "append { key: '%s' content { inline: '2' } }",
            "delete { key: '%s' }",
            "delete_tree { prefix: 'd/' limit: 2 }",
            "rename { from: '%s' to: '%s' }",
            "copy { from: '%s' to: '%s' }",
            "copy_as_of { version: %4$d copy { from: '%1$s' to: '%2$s' } }",
            "compose { key: '%s' directory: 'd/' parts { name: 'a' } }",
            "make_directory { key: 'e/' }",
            "remove_directory { key: 'e/' }",
            "set_attributes { key: '%s' set { name: 'n' value: '%s' } }",
            "set_lock { key: '%s' legal_hold: false }",
            "set_versioning { directory: 'w/' }",
            "delete_version { key: '%s' version { null_version: true } }",
            "move_tree { directory: 'e/' to_volume_id: %5$d limit: 1 }",
            "transact { compare { key: '%s' relation: RELATION_EQUAL value: '1' } success { put { key: '%s' value: '2' } }"
                    + " otherwise { put { key: '%1$s' value: '1' } } }",
            "transact { compare { key: '%s' relation: RELATION_LESS value: '2' } success { delete { key: '%s' } } }",
            "transact { success { increment { key: '%s' by: 1 } } success { range { prefix: 'd/' limit: 5 } } }",
            "transact { success { put { key: 'leased-%s' value: '1' lease_id: %3$d } } }",
            "grant_lease { ttl_ms: 60000 }",
            "keep_lease_alive { lease_id: %3$d }",
            "revoke_lease { lease_id: %3$d }",
            "expire_leases { limit: 1 }",
            "create_volume { spec { name: 'new' } }",
            "update_volume { spec { name: 'mixed' mountable: true } }",
            "delete_volume {}",
            "start_clone { spec { name: 'twin' } }",
            "continue_clone { limit: 5 }",
            "create_pin { name: 'p' kind: PIN_KIND_SNAPSHOT }",
            "renew_pin { name: 'p' ttl_ms: 60000 }",
            "release_pin { name: 'p' }",
            "sweep_history { limit: 5 }",
            "restore_state { version: %4$d path: 'd/' limit: 100 }",
            "start_restore { version: %4$d path: 'd/' }",
            "continue_restore { limit: 1000 }",
            "mount { holder: 'other' call { open_session { ttl_ms: 60000 } } }",
            "build_tree { limit: 5 }",
            "compact_file { file_id: 2 }",
            "join_extents { key: '%s' }",
            "claim_chunks { hashes: '0123456789abcdef0123456789abcdef' forget: true }",
            "note_reads { id_high: 1 }",
            "hold_extents { owner { id: 0xfffffffffffffff0 volume_name: 'far' home_group_id: " + GROUP + " } extents "
                    + EXTENT + " }",
            "release_extents { owner_id: 0xfffffffffffffff0 extents " + EXTENT + " }",
            "confirm_releases { group_id: " + GROUP + " through: 1 }",
            "move_extents {}",
            "set_replication { state {} }",
            "emigrate { cancel: true }",
            "import_records {}",
            "barrier {}",
            "verify_state { index: 1000000 }",
            "succeed_group { group_id: " + GROUP + " }",
            "raise_format { format: " + StoreFormat.NEWEST + " }",
            "set_closed {}",
            "set_redundancy { next { copies: 1 } }");

    private final TreeStore group;
    private final Random random;
    private final long volume;
    private final ExclusiveSession mount;
    private final long snapshot;
    private Command.Builder last = SingleVolume.put("d/a", "1");
    private long lease;
    private long sequence;
    private long mountedChanges;

    MixedCommands(TreeStore group, Random random) {
        this.group = group;
        this.random = random;
        volume = group.create(VolumeSpec.newBuilder().setName("mixed").setMountable(true));
        group.apply(volume, last);
        group.apply(volume, parse("make_directory { key: 'held/' }"));
        mount = ExclusiveSession.open(group, volume, "held/");
        snapshot = group.apply(volume, parse("create_pin { name: 's' kind: PIN_KIND_SNAPSHOT }"))
                .getPin()
                .getPin()
                .getVersion();
        lease = group.apply(volume, parse("grant_lease { ttl_ms: 60000 }"))
                .getLease()
                .getLease()
                .getId();
        assertThat(Stream.concat(TEXTS.stream(), Stream.of(""))
                        .map(text -> parse(text).getOperationCase()))
                .as("each kind of command needs a line in TEXTS")
                .contains(Command.OperationCase.values());
    }

    void step() {
        if (random.nextInt(8) == 0) {
            changeMounted();
            return;
        }
        if (random.nextInt(6) > 0) {
            // The first lines change entries.
            last = parse(TEXTS.get(random.nextInt(random.nextBoolean() ? 20 : TEXTS.size())));
            last.getRequestBuilder().setClientHigh(1).setSequence(++sequence).setAcknowledgedBelow(sequence);
        }
        Result result = group.apply(volume, last);
        lease = last.hasGrantLease() ? result.getLease().getLease().getId() : lease;
        while (group.store.restoringVolumes().contains(volume)) {
            group.apply(volume, SingleVolume.continueRestore(volume, 1000));
        }
    }

    private void changeMounted() {
        long file = mount.firstFileId() + mountedChanges / 3;
        try (StoreView view = group.store.view()) {
            long directory = FileIndex.idOf(view.stat(volume, "held/", 0, false).orElseThrow());
            MountCommand step = mountedChanges % 3 == 0
                    ? ExclusiveSession.creating(directory, "f" + file, file)
                    : ExclusiveSession.appending(file, "for " + file);
            assertThat(ExclusiveSession.applied(group.apply(volume, mount.change(++mountedChanges, step))))
                    .isEqualTo(mountedChanges);
        }
    }

    private Command.Builder parse(String text) {
        return ExclusiveSession.parse(text, key(), key(), lease, snapshot, volume);
    }

    private String key() {
        return List.of("a", "b", "d/a", "d/b").get(random.nextInt(4));
    }
}
