package io.moorage.admin.audit;

import io.moorage.client.MoorageClient;
import io.moorage.client.UnreadableSearch;
import io.moorage.client.VolumeRef;
import io.moorage.client.VolumeStore.UnreadableEntries;
import io.moorage.client.cluster.ClusterSnapshot;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The first files of a volume that cannot be read now.
 *
 * @param keys of up to 100 current files
 * @param elsewhere up to 100 entries of earlier states, noncurrent versions and uploads; one sentence each, which begins with the key
 * @param silent nodes that do not answer, and may have the missing bytes
 * @param hasSkippedKept whether only current files were searched
 */
@NullMarked
record UnreadableFiles(List<String> keys, List<String> elsewhere, Set<String> silent, boolean hasSkippedKept) {

    private static final int MAX_NAMED = 100;

    /** @param areGroupsWhole whether the data groups are known to have all extents of the volume */
    static UnreadableFiles search(
            MoorageClient client, ClusterSnapshot cluster, VolumeRef volume, boolean areGroupsWhole) {
        List<String> keys = new ArrayList<>();
        Set<String> elsewhere = new LinkedHashSet<>();
        Set<String> silent = new TreeSet<>();
        UnreadableEntries page;
        String after = "";
        do {
            UnreadableSearch search =
                    new UnreadableSearch(volume, client.calls(), client.extents(), cluster, client::clusterKeys);
            page = (areGroupsWhole ? search.withoutDataGroups() : search).after(after);
            page.entries().forEach(entry -> keys.add(entry.getKey()));
            page.kept()
                    .forEach(kept -> elsewhere.add(kept.getEntry().getKey() + " cannot be read in " + kept.getWhere()));
            silent.addAll(page.silent());
            after = page.next();
        } while (!after.isEmpty() && keys.size() < MAX_NAMED && elsewhere.size() < MAX_NAMED);
        return new UnreadableFiles(
                keys.stream().limit(MAX_NAMED).toList(),
                elsewhere.stream().limit(MAX_NAMED).toList(),
                silent,
                page.hasSkippedKept());
    }

    boolean isCutShort() {
        return keys.size() == MAX_NAMED || elsewhere.size() == MAX_NAMED;
    }

    boolean isEmpty() {
        return keys.isEmpty() && elsewhere.isEmpty();
    }
}
