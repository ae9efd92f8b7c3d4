package io.moorage.crds;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.util.List;
import java.util.stream.Stream;

/** Constants that all custom resources share. */
public final class Moorage {
    public static final String GROUP = "moorage.io";
    public static final String VERSION = "v1beta1";
    /** {@code kubectl get moorage} lists all of them. */
    public static final String CATEGORY = "moorage";

    /** Types of the conditions that every resource has. */
    public static final String READY = "Ready";

    /** Reason of a condition Ready that is false although requests are served: some files may be unreadable. */
    public static final String DATA_UNAVAILABLE = "DataUnavailable";

    /** Reason of a condition Ready that is false although requests are served: the data is not from the source in the spec. */
    public static final String SOURCE_IGNORED = "SourceIgnored";

    /** Reason of a condition of a Volume, Snapshot or StorageUser whose StorageCluster does not exist. */
    public static final String CLUSTER_NOT_FOUND = "ClusterNotFound";

    /** Reason of a condition Degraded: stored objects need a key for SSE-S3 that the cluster's Secrets lack. */
    public static final String S3_KEY_LOST = "S3KeyLost";

    public static final String PROGRESSING = "Progressing";
    public static final String DEGRADED = "Degraded";

    /** Type of a condition: the spec is not in effect yet. Helm and Flux wait while it is true. */
    public static final String RECONCILING = "Reconciling";

    /** Type of a condition: the spec will not take effect unless a user acts. Helm and Flux fail when it is true. */
    public static final String STALLED = "Stalled";

    /** The status.observedGeneration that Kubernetes shows until the operator has written a status. */
    public static final int UNOBSERVED = -1;

    /** The status.startTime of such a Restore. After a rollback, an earlier operator would fail on a status that has none. */
    public static final String NOT_STARTED = "9999-01-01T00:00:00Z";

    /** Type of a condition: the disks of a StorageCluster fill up or are overcommitted, or a Volume is near or at its quota. */
    public static final String SPACE_LOW = "SpaceLow";

    /** Reason of a condition: the sizes of Volumes exceed spec.storage.overcommitPercent. */
    public static final String OVERCOMMITTED = "Overcommitted";

    /** Label and annotation of a Backup that a ScheduledBackup created: the schedule's name, which the label shortens to 63 characters. */
    public static final String BACKUP_SCHEDULE = "moorage.io/backup-schedule";

    /** Annotation: while it is "true", the operator does not change the resource. */
    public static final String PAUSE_ANNOTATION = "moorage.io/pause";

    /** Annotation of a StorageUser: a new value makes the operator create new keys. */
    public static final String ROTATE_ANNOTATION = "moorage.io/rotate";

    /** Start of a value of {@link #ROTATE_ANNOTATION} with which the former keys end at once. */
    public static final String REVOKE_PREFIX = "revoke-";

    /** Label of StorageUsers and Volumes: the namespace of their BucketClaim. Users with the same value are a team, and share their limits. */
    public static final String TEAM_LABEL = "moorage.io/claim-namespace";

    /** Annotation of a team's StorageUser: the IAM actions, separated by commas, by which it may change the settings of its bucket. */
    public static final String BUCKET_ACTIONS_ANNOTATION = "moorage.io/bucket-actions";

    /** Annotation of a StorageCluster: a new value makes the operator change to a new certificate authority. */
    public static final String ROTATE_CA_ANNOTATION = "moorage.io/rotate-ca";

    /**
     * Annotation of a Volume that was a bucket of an earlier release: VOLUME/DIRECTORY, from where the operator moves the objects
     * when it creates the volume. Also a label of the volume on the storage nodes, until everything has moved.
     */
    public static final String CARRIED_OVER_FROM = "moorage.io/carried-over-from";

    /** Annotation of a StorageCluster: the code by which its owner confirms that no other copy of the cluster is in use. */
    public static final String SOLE_OWNER_ANNOTATION = "moorage.io/sole-owner";

    /** Class path directory of the definitions, which are named {@code plural.moorage.io.yaml}. */
    public static final String DEFINITIONS = "/io/moorage/crds/";

    /** Label of a volume on the storage nodes: the UID of the Volume for which it was cloned. */
    public static final String CLONED_FOR = "moorage.io/cloned-for";

    /** Type of a Volume's condition: all its data is encrypted as its spec says, and the wrapping key can be used. */
    public static final String ENCRYPTION_READY = "EncryptionReady";

    /** Reason of a Volume's conditions: its wrapping key cannot be used. As the reason of Ready, it says that the volume is locked. */
    public static final String KEY_UNAVAILABLE = "KeyUnavailable";

    /** Annotation of a Volume: if "true", encrypted data may be restored or replicated into a place that is not encrypted. */
    public static final String ALLOW_UNENCRYPTED_COPY = "moorage.io/allow-unencrypted-copy";

    private Moorage() {}

    /** All resource types, in the order in which their definitions are applied. */
    public static List<Class<? extends CustomResource<?, ?>>> resources() {
        return Stream.concat(resourcesBesideClusters().stream(), Stream.of(BucketClaim.class))
                .toList();
    }

    /** The resource types that are in the namespace of their StorageCluster. */
    public static List<Class<? extends CustomResource<?, ?>>> resourcesBesideClusters() {
        return List.of(
                StorageCluster.class,
                Volume.class,
                Snapshot.class,
                Backup.class,
                ScheduledBackup.class,
                Restore.class,
                Import.class,
                StorageUser.class);
    }

    /** Builds a client whose lists and watches survive unknown fields, unreadable {@link MoorageResource}s, and all of Unicode. */
    public static KubernetesClientBuilder clientBuilder() {
        return clientBuilder(true);
    }

    /** @param findsKinds false saves loading 500 classes, for a caller that names the class of each resource that it reads */
    public static KubernetesClientBuilder clientBuilder(boolean findsKinds) {
        return new KubernetesClientBuilder()
                .withKubernetesSerialization(ResourceJson.serialization(findsKinds))
                .withHttpClientFactory(new KubernetesProxy())
                .withHttpClientBuilderConsumer(
                        http -> http.addOrReplaceInterceptor("ascii-watches", new AsciiWatches()));
    }

    /** Whether a condition Ready says that requests are served. Users must be able to rescue and delete files while others are lost. */
    public static boolean isServing(Condition ready) {
        return "True".equals(ready.getStatus())
                || DATA_UNAVAILABLE.equals(ready.getReason())
                || SOURCE_IGNORED.equals(ready.getReason());
    }
}
