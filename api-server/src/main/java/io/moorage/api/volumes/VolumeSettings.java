package io.moorage.api.volumes;

import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.admin.control.RateLimits;
import io.moorage.client.VolumeRef;
import io.moorage.crds.VolumeSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The settings of the cluster's volumes, which are the specs of Volume resources. Volumes that are being deleted count as
 * missing. Reading is cheap, because the resources are watched. Methods throw {@link io.moorage.client.MoorageException},
 * UNAVAILABLE until Kubernetes has listed the volumes once. Thread-safe.
 */
public interface VolumeSettings {
    /**
     * A volume as its resource describes it.
     *
     * @param resourceVersion changes with the spec
     * @param isEncrypted whether new data is encrypted at rest. The spec cannot tell: encrypting takes time, and a clone's spec lacks the
     *     field
     * @param uid tells the volume from earlier and later ones of the same name
     * @param aclsSince the ACLs that objects got before this time, in a deleted volume of the same name, have no effect
     */
    record DescribedVolume(
            String name,
            Instant created,
            String resourceVersion,
            VolumeSpec spec,
            boolean isEncrypted,
            String uid,
            Instant aclsSince) {
        /** For a volume that has not adopted the data of a deleted one. */
        public DescribedVolume(
                String name,
                Instant created,
                String resourceVersion,
                VolumeSpec spec,
                boolean isEncrypted,
                String uid) {
            this(name, created, resourceVersion, spec, isEncrypted, uid, Instant.EPOCH);
        }
    }

    /**
     * The notification rules that an import has left on a Volume.
     *
     * @param document a NotificationConfiguration
     * @param afterVersion the import has written up to this version, and applications write after it
     */
    record ImportedRules(VolumeRef volume, String document, long afterVersion) {}

    /** What a change waits for: until other requests see it, or until the storage nodes have applied it. */
    enum Effect {
        ON_API_SERVERS,
        ON_STORAGE_NODES
    }

    Optional<DescribedVolume> find(String name);

    /** Whether a volume was deleted, and another one has its name now. Neither blocks nor throws. */
    boolean isReplaced(DescribedVolume volume);

    /** Whether the cluster has a site of this name with the type S3. Neither blocks nor throws. */
    boolean isBucketSite(String site);

    /**
     * Returns when {@link #find} no longer finds a volume of this name that was deleted through another server. Returns at once if
     * Kubernetes cannot be asked.
     *
     * @throws io.moorage.client.MoorageException UNAVAILABLE if the deletion has not arrived within the wait
     */
    void awaitDeletionSeen(String name, Duration wait);

    default boolean isMountable(String name) {
        return find(name)
                .filter(volume -> Boolean.TRUE.equals(volume.spec().mountable()))
                .isPresent();
    }

    /**
     * Whether a volume is encrypted at rest, or the volumes are not known yet. Neither blocks nor throws.
     *
     * @param name as in a grant, a final * stands for any volume whose name begins that way
     */
    boolean mayBeEncrypted(String name);

    /** Whether a name, as {@link #mayBeEncrypted} takes it, stands for existing volumes that are not encrypted. */
    boolean isKnownToBePlain(String name);

    /** Whether the storage nodes keep entries of a deleted volume of this name, which a new one would adopt. */
    boolean hasDeletedData(String name);

    /** The rate limits of a volume; none if it is not known. Neither blocks nor throws. */
    RateLimits rateLimits(String name);

    /** Returns the rules that wait for their adoption; none while the volumes are not known. Neither blocks nor throws. */
    List<ImportedRules> importedRules();

    /** Removes rules from their Volume, once they are adopted or replaced. */
    void removeImportedRules(ImportedRules rules);

    /** All volumes but {@code system}, sorted by name. */
    List<DescribedVolume> described();

    /**
     * Whether the storage nodes hold files or versions that a new volume of this name would adopt.
     *
     * @throws io.moorage.client.MoorageException UNAVAILABLE if a group that may hold them does not answer
     */
    boolean hasStoredEntries(String name);

    /** Numbers of replicas that the cluster's groups have, in ascending order; empty while they are not known. */
    Set<Integer> replicationFactors();

    /**
     * Creates a volume and returns when it can be used. If it adopts the data of a deleted one, it gets none of its rules but Object Lock.
     *
     * @param settings adds to the spec that the request describes
     * @return false if there is a volume like the requested one
     * @throws io.moorage.client.MoorageException ALREADY_EXISTS if there is another one; UNAVAILABLE if the volume is not ready
     *     within 10 s
     */
    boolean create(VolumeRequest request, UnaryOperator<VolumeSpec> settings);

    /** Returns when a volume that is being created can be used. @throws io.moorage.client.MoorageException UNAVAILABLE after 10 s */
    void awaitUsable(String name);

    /**
     * Creates the volume that a top-level directory of another volume becomes, unless it exists. Returns at once. If there is another
     * volume of that name, the new one is named NAME-bucket, or NAME-bucket-2...
     *
     * @param origin VOLUME/NAME
     * @return whether the directory has moved completely, and clients can use the volume
     */
    boolean carryOver(String name, VolumeSpec spec, String origin);

    /**
     * Changes a spec by compare-and-set on the resource version.
     *
     * @param change may be called again after a conflict; may throw
     * @throws io.moorage.client.MoorageException VOLUME_NOT_FOUND; CONFLICT after 6 conflicts; INVALID_ARGUMENT if Kubernetes
     *     refuses the new spec; UNAVAILABLE if the change has not taken effect within 10 s
     */
    void update(String name, UnaryOperator<VolumeSpec> change, Effect effect);
}
