package io.moorage.api.kubernetes;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.crds.Backup;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.MoorageResource;
import io.moorage.crds.Restore;
import io.moorage.crds.ScheduledBackup;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageUser;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists the resources that {@link ClusterWatch} does not watch, page by page, and keeps only their symptoms. */
@NullMarked
record ListedSymptoms(KubernetesConnection kubernetes, ClusterWatch watch) {
    private static final long PAGE_SIZE = 500;

    List<Symptom> list() {
        List<Symptom> found = new ArrayList<>();
        add(
                found,
                ScheduledBackup.class,
                schedule -> schedule.getSpec().volumes().isEmpty()
                        || schedule.getSpec().volumes().stream().anyMatch(this::mayBeOwnVolume));
        add(
                found,
                Backup.class,
                backup -> backup.getSpec().source() == null
                        || mayBeOwnVolume(backup.getSpec().source().volumeRef()));
        add(found, Restore.class, restore -> mayBeOwnVolume(restore.getSpec().volumeRef()));
        add(
                found,
                Snapshot.class,
                snapshot -> mayBeOwnVolume(snapshot.getSpec().volumeRef())
                        && mayBeOwnCluster(snapshot.getSpec().clusterRef()));
        add(found, StorageUser.class, user -> mayBeOwnCluster(user.getSpec().clusterRef()));
        return found;
    }

    /** A resource whose Volume does not exist belongs to no cluster. All clusters of the namespace report it. */
    private boolean mayBeOwnVolume(@Nullable Reference volume) {
        return volume == null || !watch.isOfOtherCluster(volume.name());
    }

    private boolean mayBeOwnCluster(@Nullable Reference cluster) {
        return cluster == null || kubernetes.cluster().equals(cluster.name());
    }

    private <T extends MoorageResource<?, ?>> void add(List<Symptom> found, Class<T> type, Predicate<T> isOwn) {
        ListOptionsBuilder options = new ListOptionsBuilder().withLimit(PAGE_SIZE);
        try {
            do {
                KubernetesResourceList<T> page = kubernetes
                        .client()
                        .resources(type)
                        .inNamespace(kubernetes.namespace())
                        .list(options.build());
                page.getItems().stream()
                        .filter(each -> each.unreadable().isPresent() || each.getSpec() == null || isOwn.test(each))
                        .forEach(each -> found.addAll(ResourceSymptoms.of(each, Instant.now())));
                options.withContinue(
                        page.getMetadata() == null ? null : page.getMetadata().getContinue());
            } while (!Strings.isNullOrEmpty(options.getContinue()));
        } catch (KubernetesClientException e) {
            found.add(FindingKind.STATE_UNKNOWN.of(
                    "the state of " + HasMetadata.getPlural(type) + " is not known: " + KubernetesErrors.text(e)));
        }
    }
}
