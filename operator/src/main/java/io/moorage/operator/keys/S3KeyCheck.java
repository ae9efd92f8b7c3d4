package io.moorage.operator.keys;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSortedMap;
import com.google.common.collect.Iterables;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.UnreadableSearch;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.StoredLabels;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.KeptEntry;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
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
 * have all these keys and a default key, no entry is read. Otherwise each step reads some pages of the list of unreadable files. The search
 * of a volume stays at an object that no key unwraps until it is deleted, or its key is back. When no volume has such an object, the lost
 * fingerprints are dropped.
 *
 * <p>One thread at a time calls {@link #step}; any thread may ask for the {@link #verdict}.
 */
@NullMarked
public final class S3KeyCheck {
    private static final String LABEL = "moorage.io/s3-keys";

    private static final int MAX_FINGERPRINTS = 100;
    private static final int MAX_NAMED_VOLUMES = 100;

    private static final int PAGES_PER_STEP = 10;
    private static final CallOptions CALL =
            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM).withDeadline(Duration.ofSeconds(10));

    /**
     * What the search has found so far.
     *
     * @param lostKeys why objects cannot be decrypted, by the name of their volume
     * @param mayDrawDefaultKey whether the Secrets have no default key, and no object needs one
     * @param isSearching whether the last step has advanced the search without ending it
     */
    public record Verdict(ImmutableSortedMap<String, String> lostKeys, boolean mayDrawDefaultKey, boolean isSearching) {
        /** Returns the first volumes with objects whose key is lost. */
        public List<String> volumes() {
            return lostKeys.keySet().stream().limit(MAX_NAMED_VOLUMES).toList();
        }

        /** Names a volume with objects whose key is lost; empty if none is known. */
        public Optional<String> problem() {
            return Optional.ofNullable(lostKeys.firstEntry())
                    .map(first ->
                            "volume " + first.getKey() + " has objects that cannot be decrypted, which `moorage fsck "
                                    + first.getKey() + "` names: " + first.getValue());
        }
    }

    /** The keys that the other fields are about. */
    private Set<String> present = Set.of();

    private boolean isSettled;
    private boolean hasAdvanced;

    /** The volumes in which no object lacks its key. */
    private final Set<String> searched = new HashSet<>();

    /** Where the search of each other volume continues. */
    private final Map<String, String> positions = new HashMap<>();

    /** The volumes take turns by name. This one had the last turn. */
    private String lastVolume = "";

    private final Map<String, String> lostKeys = new HashMap<>();
    private volatile Verdict verdict = new Verdict(ImmutableSortedMap.of(), false, false);

    public Verdict verdict() {
        return verdict;
    }

    /** Reads the Secrets, and makes a step. Secrets that cannot be read say nothing about the keys. */
    public void step(KubernetesClient kubernetes, StorageCluster cluster, MoorageClient client, ClusterSnapshot nodes) {
        try {
            List<String> lines = KeySources.clusterKeys(kubernetes, cluster);
            step(lines.isEmpty() ? ClusterKeys.NONE : ClusterKeys.parse(lines, "the cluster's keys"), client, nodes);
        } catch (IOException | IllegalArgumentException | MoorageException e) {
            LoggerFactory.getLogger(S3KeyCheck.class).debug("cannot check the keys for SSE-S3 now: {}", Reasons.of(e));
        }
    }

    void step(ClusterKeys keys, MoorageClient client, ClusterSnapshot nodes) {
        if (!keys.fingerprints().equals(present)) {
            present = keys.fingerprints();
            isSettled = false;
            searched.clear();
            positions.clear();
        }
        boolean hasDefault = keys.find(ClusterKeys.DEFAULT_NAME).isPresent();
        hasAdvanced = false;
        try {
            isSettled = isSettled || settle(keys, hasDefault, client, nodes);
        } finally {
            verdict = new Verdict(
                    ImmutableSortedMap.copyOf(lostKeys), isSettled && !hasDefault, hasAdvanced && !isSettled);
        }
    }

    /** Returns whether it is known that no object lacks its key. */
    private boolean settle(ClusterKeys keys, boolean hasDefault, MoorageClient client, ClusterSnapshot nodes) {
        NavigableMap<String, VolumeRef> volumes = listVolumes(client, nodes);
        VolumeRef system = volumes.remove(VolumeRef.SYSTEM);
        if (system == null) {
            return false;
        }
        Volume stored = client.store(system).replication().read();
        Set<String> needed = new LinkedHashSet<>(Splitter.on(' ')
                .omitEmptyStrings()
                .splitToList(StoredLabels.get(stored.getSpec(), LABEL).orElse("")));
        // Earlier releases wrote no label, so a missing default key is searched for in any case.
        boolean hasAll = hasDefault && present.containsAll(needed);
        if (!hasAll) {
            boolean seesAll = nodes.isComplete()
                    && nodes.ledGroups().size() == nodes.groups().size();
            if (seesAll) {
                lostKeys.keySet().retainAll(volumes.keySet());
            }
            volumes.keySet().removeAll(searched);
            search(volumes, keys, client, nodes);
            hasAll = seesAll && searched.containsAll(volumes.keySet());
        }
        if (hasAll) {
            needed.clear();
            lostKeys.clear();
        }
        needed.addAll(present);
        record(needed, client, system, stored);
        return hasAll;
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

    /** Searches the next pages of the volumes, by turns. */
    private void search(
            NavigableMap<String, VolumeRef> volumes, ClusterKeys keys, MoorageClient client, ClusterSnapshot nodes) {
        NavigableMap<String, VolumeRef> due = new TreeMap<>(volumes);
        for (int pages = 0; pages < PAGES_PER_STEP && !due.isEmpty(); pages++) {
            Map.Entry<String, VolumeRef> next =
                    Objects.requireNonNullElseGet(due.higherEntry(lastVolume), due::firstEntry);
            String name = next.getKey();
            lastVolume = name;
            VolumeStore.UnreadableEntries page = new UnreadableSearch(
                            next.getValue(), client.calls(), client.extents(), nodes, () -> keys)
                    .withoutDataGroups()
                    .after(positions.getOrDefault(name, ""));
            Optional<String> why = findLostKey(page, keys);
            hasAdvanced |= why.isEmpty();
            if (why.isPresent()) {
                lostKeys.put(name, why.get());
                due.remove(name);
            } else if (page.next().isEmpty()) {
                lostKeys.remove(name);
                searched.add(name);
                due.remove(name);
            } else {
                positions.put(name, page.next());
            }
        }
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
