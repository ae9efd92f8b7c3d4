package io.moorage.operator.keys;

import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageClient;
import io.moorage.client.MoorageException;
import io.moorage.client.UnreadableSearch;
import io.moorage.client.VolumeRef;
import io.moorage.client.VolumeStore;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.form.ClusterKeys;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.StoredLabels;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.KeptEntry;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Notices objects whose key for SSE-S3 is gone from the Secrets of one cluster.
 *
 * <p>A label of the system volume has the fingerprints of the keys that objects may need, so it lasts as long as the disks. While the Secrets
 * have all these keys, no entry is read. Otherwise each step reads some pages of the list of unreadable files. The search stays
 * at an object that no key unwraps until it is deleted, or its key is back. A search that reaches the end drops the lost fingerprints.
 *
 * <p>One thread at a time calls {@link #step}; any thread may ask for the {@link #problem}.
 */
@NullMarked
public final class S3KeyCheck {
    private static final String LABEL = "moorage.io/s3-keys";

    /** Sorts after the name of every volume. */
    private static final String END = "~";

    private static final int MAX_FINGERPRINTS = 100;

    private static final int PAGES_PER_STEP = 10;
    private static final CallOptions CALL =
            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM).withDeadline(Duration.ofSeconds(10));

    /** The keys that the other fields are about. */
    private Set<String> present = Set.of();

    private boolean isSettled;

    /** The search goes through the volumes by name. This one is next, after {@link #position}. */
    private String volumeName = "";

    private String position = "";

    /** Whether a group had no leader during the search, which is then repeated when all have one. */
    private boolean hasSkipped;

    private volatile Optional<String> problem = Optional.empty();

    /** Names a volume with objects whose key is lost; empty if none is known. */
    public Optional<String> problem() {
        return problem;
    }

    /** Reads the Secrets, and makes a step. Secrets that cannot be read say nothing about the keys. */
    public void step(KubernetesClient kubernetes, StorageCluster cluster, MoorageClient client, ClusterSnapshot nodes) {
        try {
            List<String> lines = KeySources.clusterKeys(kubernetes, cluster);
            if (!lines.isEmpty()) {
                step(ClusterKeys.parse(lines, "the cluster's keys"), client, nodes);
            }
        } catch (IOException | IllegalArgumentException | MoorageException e) {
            LoggerFactory.getLogger(S3KeyCheck.class).debug("cannot check the keys for SSE-S3 now: {}", Reasons.of(e));
        }
    }

    void step(ClusterKeys keys, MoorageClient client, ClusterSnapshot nodes) {
        boolean seesAll =
                nodes.isComplete() && nodes.ledGroups().size() == nodes.groups().size();
        if (!keys.fingerprints().equals(present) || (hasSkipped && seesAll && volumeName.equals(END))) {
            hasSkipped = false;
            present = keys.fingerprints();
            isSettled = false;
            moveTo("");
        }
        if (isSettled || (hasSkipped && volumeName.equals(END))) {
            return;
        }
        hasSkipped |= !seesAll;
        NavigableMap<String, VolumeRef> volumes = listVolumes(client, nodes);
        VolumeRef system = volumes.remove(VolumeRef.SYSTEM);
        if (system == null) {
            return;
        }
        Volume stored = client.store(system).replication().read();
        Set<String> needed = new LinkedHashSet<>(Splitter.on(' ')
                .omitEmptyStrings()
                .splitToList(StoredLabels.get(stored.getSpec(), LABEL).orElse("")));
        if (present.containsAll(needed)) {
            problem = Optional.empty();
        } else if (search(volumes, keys, client, nodes) && !hasSkipped) {
            needed.clear();
        }
        needed.addAll(present);
        record(needed, client, system, stored);
        isSettled = needed.equals(present);
    }

    private static NavigableMap<String, VolumeRef> listVolumes(MoorageClient client, ClusterSnapshot nodes) {
        NavigableMap<String, VolumeRef> volumes = new TreeMap<>();
        for (GroupSnapshot group : nodes.ledGroups()) {
            for (Volume volume : client.volumes(group.id(), CALL)) {
                String name = volume.getSpec().getName();
                if (!volume.hasTombstone()
                        && !volume.hasCloning()
                        && !volume.getMigration().getSealed()) {
                    volumes.put(name, new VolumeRef(name, group.id(), volume.getId(), Consistency.CONSISTENCY_QUORUM));
                }
            }
        }
        return volumes;
    }

    private static void record(Set<String> needed, MoorageClient client, VolumeRef system, Volume stored) {
        VolumeSpec spec = StoredLabels.set(
                stored.getSpec(), LABEL, Optional.of(String.join(" ", Iterables.limit(needed, MAX_FINGERPRINTS))));
        if (!spec.equals(stored.getSpec())) {
            client.submit(
                    system.group(),
                    Command.newBuilder()
                            .setVolumeId(system.id())
                            .setUpdateVolume(
                                    UpdateVolume.newBuilder().setSpec(spec).setExpectedVersion(stored.getVersion()))
                            .build(),
                    CALL);
        }
    }

    /** Searches the next pages, and returns whether the search has reached its end. */
    private boolean search(
            NavigableMap<String, VolumeRef> volumes, ClusterKeys keys, MoorageClient client, ClusterSnapshot nodes) {
        for (int pages = 0; pages < PAGES_PER_STEP; pages++) {
            Map.Entry<String, VolumeRef> next = volumes.ceilingEntry(volumeName);
            if (next == null) {
                moveTo(END);
                problem = Optional.empty();
                return true;
            }
            if (!next.getKey().equals(volumeName)) {
                moveTo(next.getKey());
            }
            VolumeStore.UnreadableEntries page = new UnreadableSearch(
                            next.getValue(), client.calls(), client.extents(), nodes, () -> keys)
                    .withoutDataGroups()
                    .after(position);
            Optional<String> why = findLostKey(page, keys);
            if (why.isPresent()) {
                problem = Optional.of(
                        "volume " + volumeName + " has objects that cannot be decrypted, which `moorage fsck "
                                + volumeName + "` names: " + why.get());
                return false;
            }
            position = page.next();
            if (position.isEmpty()) {
                moveTo(volumeName + "\0");
            }
        }
        return false;
    }

    private void moveTo(String name) {
        volumeName = name;
        position = "";
    }

    private static Optional<String> findLostKey(VolumeStore.UnreadableEntries page, ClusterKeys keys) {
        try {
            Stream.concat(page.entries().stream(), page.kept().stream().map(KeptEntry::getEntry))
                    .flatMap(entry -> entry.getExtentsList().stream())
                    .filter(extent -> !extent.getForm().getKeyName().isEmpty())
                    .forEach(keys::unwrap);
            return Optional.empty();
        } catch (MoorageException e) {
            return Optional.of(Reasons.of(e));
        }
    }
}
