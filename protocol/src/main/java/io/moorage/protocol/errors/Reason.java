package io.moorage.protocol.errors;

import com.google.common.base.CaseFormat;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The reasons of conditions and events. Alerts and the scripts of users depend on their spelling, which is the name of the constant in
 * CamelCase. So a released constant is never renamed.
 */
@NullMarked
public enum Reason {
    // Several kinds of resources
    APPLIED("The spec is in effect."),
    AS_ASKED("No problem is known."),
    AWAITING_RESTORE("The resource was restored from a backup of Kubernetes, and waits for its Secrets."),
    CLUSTER_NOT_FOUND("The StorageCluster does not exist."),
    CLUSTER_NOT_READY("The StorageCluster has no groups yet, or has not reported its disk space."),
    CLUSTER_PAUSED("The work waits until the StorageCluster is resumed."),
    CLUSTER_UNREADABLE("The operator cannot read the StorageCluster."),
    CREATED("The operator has created an object, a volume or a snapshot."),
    CREATING("The volume or the snapshot is being created."),
    DATA_UNAVAILABLE("Requests are served, but some files may be unreadable."),
    ENOUGH_SPACE("No disk and no quota is nearly full."),
    IDLE("Nothing is being changed."),
    INVALID_SCHEDULE("A schedule or an update window cannot be used."),
    MOVER_UNAVAILABLE("The mover does not answer, so jobs do not run."),
    OPERATOR_WAITS(
            "An operator leaves the cluster alone, because another one manages its namespace, or it cannot tell."),
    ORIGIN_NOT_RECORDED(
            "The operator cannot write the annotation by which it recognizes the resource after a restore."),
    OVERCOMMITTED("The sizes of the Volumes exceed spec.storage.overcommitPercent."),
    RECONCILE_FAILED("The operator's rounds for the resource keep failing."),
    REPLICAS_NOT_READY("Some replicas are missing or not up to date."),
    S3_KEY_LOST("Stored objects need a key for SSE-S3 that the cluster's Secrets lack."),
    UNKNOWN("The condition has no reason, or one that this release does not know."),
    UNREADABLE("A field of the resource has a value that the operator cannot read."),
    UPDATING("Pods are being updated, or changed settings of a volume are not in effect yet."),

    // Conditions of a StorageCluster
    API_NOT_READY("No API server is ready."),
    CHANGING("Groups or Kubernetes objects are being changed."),
    CLAIM_DELETED("The claim of a running storage node is being deleted."),
    DISKS_FILLING("The use of a disk has reached the warning threshold."),
    DISKS_FULL("Storage nodes refuse new data, because their disks are full."),
    FORMAT_TOO_OLD("A group has a store format that this release does not serve, until its storage nodes are updated."),
    FORMAT_WAITS("The storage nodes may not use the newest store format yet."),
    GATEWAY_API_MISSING("Kubernetes lacks the definitions that spec.api.gateway needs."),
    GROUPS_BLOCKED("A needed change of a group is unsafe or impossible now."),
    GROUPS_NOT_READY("Groups have no leader."),
    IMMUTABLE_FIELD("The spec changes a field that cannot be changed."),
    INVALID_CONFIG("The settings in the spec cannot be turned into a configuration file."),
    MEMORY_EXHAUSTED("A process has ended for lack of memory in the last hour."),
    MOVER_NOT_RUNNING("The mover's pod does not run."),
    NAME_TAKEN("An object that the cluster needs exists, and belongs to something else."),
    NODES_SILENT("Storage nodes do not answer."),
    NODES_WITHOUT_CERTIFICATES("Storage nodes of a release without TLS have yet to be restarted."),
    NO_ROOM_TO_HEAL("The other disks could not take the replicas of a lost storage node."),
    PAUSED("The operator changes nothing while the cluster is paused."),
    PODS_NOT_RUNNING("Pods cannot be scheduled or started."),
    PODS_REFUSED("Kubernetes refuses to create pods."),
    READY("The cluster serves requests."),
    REJECTED_BY_KUBERNETES("Kubernetes refuses to create, change or delete an object as the spec asks."),
    ROLLING_OUT("Pods or replicas are not ready yet."),
    ROUTE_NOT_ACCEPTED("The Gateway has not accepted a route or its TLS policy."),
    SCALE_DOWN_REFUSED("The cluster cannot have as few storage nodes as the spec asks for."),
    SCALING_DOWN("Storage nodes are drained before their removal."),
    SETTLED("There is nothing to change."),
    STORAGE_CANNOT_SHRINK("The spec asks for smaller disks than the cluster has."),
    TRANSPORT_MISSING("Traefik lacks the ServersTransport by which it would verify the API servers."),
    UPDATE_STUCK("An update cannot continue, because a storage node does not recover."),
    UPDATE_WAITS("An update waits for its window, or for another cluster."),
    VOLUME_EXPANSION_NOT_SUPPORTED("The StorageClass of the disks does not let them grow."),
    WAITING("The operator waits for Kubernetes to finish the change of an object."),
    WHOLE("All replicas of all groups are up to date."),

    // Events of a StorageCluster
    AUTOSCALED("Autoscaling has changed the number of storage nodes."),
    AUTOSCALING_OVERRIDDEN("The number of storage nodes in the spec has replaced the one that autoscaling chose."),
    CANNOT_DELETE_DATA("The data of a deleted Volume cannot be deleted yet."),
    CHANGED("The operator has changed a Kubernetes object."),
    COLD_DATA_KEPT("The mover deletes nothing in a cold store, because another cluster may use its objects."),
    COLD_STORE_MOVED("A cold store continues with its copy at another URL."),
    DATA_DELETED("The data of a deleted Volume has been deleted."),
    DATA_EXPIRES("A Volume was deleted, and its data will be deleted later."),
    DATA_RETAINED("A Volume was deleted, and its data stays."),
    DISK_REPLACED("The operator has deleted the claim of a lost disk."),
    DISKS_CANNOT_GROW("The disks are filling up, and cannot be enlarged."),
    DISKS_GROW("The operator enlarges the disks."),
    DROP_LOG("A replica's copy of the Raft log is dropped."),
    FORMAT_NOT_ALLOWED("A storage node could not be allowed to use a store format."),
    GROUP_CLOSED("A group that is not needed takes no new volumes."),
    GROUP_CREATED("A group is being created."),
    GROUP_OPENED("A closed group is needed again."),
    MACHINES_UNREADABLE("The operator cannot read the zones, the cordons or the taints of machines."),
    MOVE_LEADER("The leadership of a group moves to another storage node."),
    NODE_RESTARTS("A storage node is restarted for an update."),
    PREPARE("A storage node gets an empty replica, with which it can join a group."),
    RECONFIGURE("The members of a group are changed."),
    REMOVE("A replica is removed from a storage node."),
    SCRUB_FOUND_BAD("A scrub has found damaged copies."),
    SCRUB_NOT_STARTED("A scrub could not be started on a storage node."),
    SCRUB_STARTED("A scheduled scrub has started."),
    STORE_REDUNDANCY("A group records its number of copies, or which member stores which shard."),

    // Certificates
    CA_CREATED("The operator has created the cluster's CA."),
    CA_NOT_ROTATED("The annotation for a rotation cannot replace a CA that the user supplies."),
    CA_NOT_USABLE("The Secret of spec.tls.caSecretName holds no usable CA."),
    CA_REPLACED("The key of the CA was lost, so a new CA replaces it."),
    CA_ROTATION("The rotation of the CA has made a step."),
    CERTIFICATE_EXPIRES("The renewal of a certificate is overdue."),
    CERTIFICATE_ISSUED("The operator has issued a certificate."),
    CERTIFICATE_NOT_USABLE("A Secret or a file holds no usable certificate and key."),
    S3_KEY_REPLACED("The default key for SSE-S3 was replaced, so a copy of its Secret from before lacks a key."),
    S3_KEY_NOT_USABLE("The Secret of the default key for SSE-S3 holds no usable key."),

    // Volumes
    AMBIGUOUS("Several groups have a volume of this name."),
    AVAILABLE("The volume serves requests."),
    CANNOT_INHERIT_SETTINGS("The Volume cannot take over the settings of the data that it adopts or copies."),
    CARRIED_OVER("All entries of a former bucket have moved into the volume."),
    CARRYING_OVER("The entries of a former bucket are moving into the volume."),
    CLAIM_NOT_FOLLOWED("The operator cannot bring the Volume in line with its PersistentVolume."),
    CLAIM_USER_CREATED("The operator has created the StorageUser by which pods mount the claim."),
    CLONE_BLOCKED("The clone cannot be made from its source."),
    CLONED("The clone has been made."),
    CLONING("The entries of the source are being cloned."),
    COLD_STORE_FAILING("A cold store cannot be used, or has lost objects."),
    COLD_STORE_NOT_FOUND("The StorageCluster does not declare the cold store that the volume needs."),
    DATA_EXISTS("The Volume is to be restored or cloned, but the cluster has other data of its name."),
    DATA_LOST("The volume's group does not have the volume any more."),
    DATA_NOT_READY("Some of the volume's data lacks copies or shards."),
    DISK_FULL("A storage node of the volume's group refuses new data."),
    ERASURE_CODE_REFUSED("The cluster cannot hold the code that spec.erasureCoding asks for."),
    GROUP_LOST("No storage node has the volume's group any more."),
    GROUP_NOT_READY("The volume's own group is not ready yet."),
    GROUP_UNAVAILABLE("A group that has the volume, or may have it, does not answer."),
    LEASE_NOT_ENDED("The operator could not end the lease of a mount on a lost machine."),
    MOUNT_TAKEN_OVER("The operator has ended the mount on a lost machine, so that another pod can mount the volume."),
    NO_LEADER("The volume's group has no leader."),
    NO_SPACE("No suitable group has room for the volume."),
    NO_SUCH_GROUP("The cluster has no group with as many replicas as the Volume asks for."),
    ORIGIN_NOT_FOUND("The volume from which entries are to be carried over does not exist."),
    REPLICAS_CHANGING("The volume is changing its number of replicas."),
    SETTINGS_INHERITED("The Volume has taken over the settings of the data that it adopted."),
    DENY_KEPT("A Deny that came with the Volume's data stays in effect, although spec.policy lacks it."),
    SETTINGS_LEFT_OUT("The Volume has adopted data without the former settings that open or delete it."),
    SETTINGS_LOST("The Volume could not take over some settings of the data that it adopted."),
    SETTINGS_REFUSED("The storage nodes refuse the settings."),
    SOURCE_IGNORED("Requests are served, but spec.restoreFrom or spec.cloneFrom was set after the volume was created."),
    TAKEN_UP("The Volume has adopted existing data of its name."),
    TOO_FEW_NODES("The cluster has fewer storage nodes than the volume needs."),
    TOO_MANY_GROUPS("The storage nodes have no room for the replicas of another group."),
    UPDATED("The changed settings are in effect."),
    VERSIONS_KEPT("Versioning is disabled in the spec, but the volume keeps versions."),
    VOLUME_FULL("The volume has used up a quota."),
    VOLUME_NEARLY_FULL("The volume has used at least 90% of a quota."),

    // Encryption of volumes
    DECRYPTED("No data is encrypted, and the key is not needed any more."),
    ENCRYPTED("All data is encrypted with the present key."),
    KEY_REWRAPPED("The data key is now wrapped by the present wrapping key."),
    KEY_UNAVAILABLE("The wrapping key cannot be used. As the reason of Ready, it says that the volume is locked."),
    MIGRATED("The volume has arrived in another group."),
    MIGRATING("The volume is moving to another group."),
    MIGRATION_INTERRUPTED("The move to another group has failed, and is tried again."),
    REWRITE_FAILED("A replica could not be rewritten with the present key."),
    REWRITING("Stored data is being rewritten as spec.encryption asks."),
    SHARES_KEY("The volume shares its group, and so its key, with a Volume that names another key."),

    // Replication to a second site
    AWAITING_LEASE("A forced promotion waits until the primary's write lease has ended."),
    CATCHING_UP("The copy is too far behind for spec.replicateTo.maxLag to be in force."),
    COMPARISON_FAILED("Changes are sent, but the bucket cannot be compared with the volume."),
    CONNECTING("No round with the other site has ended yet."),
    DEMOTED("The other site has all writes, and can be promoted."),
    DEMOTING("The volume is read-only, and sends its last writes."),
    DEMOTION_REFUSED("The volume is read-only, but a bucket cannot take over."),
    DEMOTION_WAITS("The volume is read-only, and issues no token while the standby lacks entries."),
    DENY_NOT_COPIED("Files are sent, but the standby may lack a Deny of the volume's policy."),
    ENTRIES_DAMAGED("The target lacks entries that cannot be read."),
    ENTRIES_REFUSED("The target refuses some entries."),
    ENTRIES_SKIPPED("The target lacks entries that a bucket cannot store."),
    FENCED("The volume is read-only, because the other site was promoted."),
    FIRST_COPY("The first copy is not complete yet."),
    FOLLOWING("The volume is a read-only copy of the primary."),
    FOREIGN_OBJECTS("The bucket has objects that the volume lacks."),
    FORMER_NAMES_REMAIN("The target still has the former names of renamed files."),
    LOCAL_FAILURE("The mover cannot roll back or measure the volume."),
    MAX_LAG_EXCEEDED("The volume is read-only until the other site has caught up."),
    MAY_BE_COPY("Nothing is sent, because this cluster may be a copy of one that is in use."),
    MENDING("Objects that the bucket has lost or changed are sent again."),
    PROMOTED_INCOMPLETE("The volume was promoted while it lacked entries."),
    PROMOTING("The volume rolls back to its latest complete state, and then becomes the primary."),
    PROMOTION_REFUSED("The volume stays a standby, because spec.promotion does not permit the promotion."),
    RESYNCING("A volume rolls back to the latest state that both sites have."),
    ROLE_NOT_SET("The operator cannot read or change the volume's role."),
    SEND_FAILED("Changes cannot be sent to the other site."),
    SENDING("The other site follows the volume."),
    SENDING_WITHOUT_TAGS("The bucket follows the volume, but its objects lack their tags."),
    SITE_NOT_FOUND("The StorageCluster does not declare the site."),
    SOURCE_EMPTIED("Nothing is sent, because the volume has less than a tenth of the target's entries."),
    SOURCE_OUTDATED("Nothing is sent, because the target has a later state."),
    TWO_PRIMARIES("Nothing is sent, because the target is a primary too."),

    // Snapshots
    EXPIRED("The Snapshot is deleted, because it is older than spec.expireAfter."),
    KEPT("The snapshot can be read."),
    SNAPSHOT_EXPIRED("A schedule has deleted a Snapshot that it does not keep any more."),
    SNAPSHOT_SCHEDULED("A schedule has created a Snapshot."),
    SCHEDULE_REFUSED("Kubernetes refuses to create, change or delete the Snapshots of a schedule."),
    SNAPSHOT_SKIPPED("A schedule has skipped a Snapshot that was due."),
    STATE_LOST("The storage nodes do not have the snapshot any more."),
    VOLUME_DELETED("The Snapshot is deleted, because the data of its Volume was deleted."),
    VOLUME_LOST("The data of the snapshot's Volume is lost."),
    VOLUME_NOT_FOUND("The snapshot's Volume does not exist, or is being deleted."),
    VOLUME_NOT_READY("The snapshot's Volume has not been created yet."),
    VOLUME_REPLACED("The Volume of this name is not the one of which the snapshot was made."),
    WAITING_FOR_GROUP("The snapshot cannot be created until the volume's group answers."),
    WAITING_FOR_VOLUMES("A snapshot of the whole cluster waits for some of its Volumes."),

    // Backups and restores
    AS_EXPECTED("No backup of the schedule has failed."),
    BACKUP_DAMAGED("All readable files of a damaged backup are restored."),
    BACKUP_FAILED("Backups of the schedule were given up, or lack files."),
    BACKUP_FAILING("Attempts to make a backup of the schedule fail."),
    COMPLETE("The backup, the run of the schedule, the restore or the import is complete."),
    COPY_FAILED("An attempt has failed, and another one follows."),
    COPYING("The backup or the import is running or queued."),
    DEADLINE_EXCEEDED("The backup or the restore was given up."),
    FILES_MISSING("The backup lacks files that could not be read."),
    INCOMPLETE("A restore could not write or delete some keys, or a standby lacks entries."),
    MAINTAINED("The maintenance of a repository has ended."),
    MAINTENANCE_FAILED("The maintenance of a repository has failed."),
    NOT_DUE_YET("No backup was due yet."),
    REFUSED("The restore or the import cannot be carried out, and has ended."),
    RESTORED("The new volume has been filled from its backup."),
    RESTORE_FAILED("An attempt to fill the new volume from its backup has failed."),
    RESTORING("Files are being restored."),
    RUNNING("The backups that are due are being made."),
    SOURCE_NOT_READY("The Volume or the Snapshot cannot be backed up yet."),

    // Imports
    BLOCKED("The import waits until you skip or rename what it cannot carry over."),
    CAUGHT_UP("The import has copied the source, and follows its changes until spec.stage is Finish."),
    PLANNED("The import has made its plan, and waits until spec.stage is Copy."),
    SOURCE_CHANGING("The import cannot finish, because applications still write to the source."),

    // StorageUsers
    FORMER_KEYS_ENDED("The access keys from before a rotation are not valid any more."),
    GRANT_MATCHES_NOTHING("The prefix of a grant can match no key."),
    GRANTS_EXTENDED("The user's grants for a former bucket now cover its volume."),
    KEY_NOT_ACTIVE("The API servers do not accept the access key yet."),
    KEY_NOT_IMPORTED("The access key cannot be imported from its Secret."),
    NAME_REUSED("The user has the name of a deleted one, and gets none of its rights."),
    KEYS_ADOPTED("The user has adopted the access key in an existing Secret."),
    KEYS_IMPORTED("An access key was copied into the user's Secret."),
    KEYS_IN_SECRET("The access keys are in the user's Secret."),
    KEYS_MADE("The operator has created access keys."),
    KEYS_REPLACED("The operator has replaced access keys that were lost or changed."),
    KEYS_ROTATED("The operator has rotated the access keys."),
    SECRET_NOT_OURS("The Secret exists, and does not belong to the user or the claim."),
    SUBJECT_HAS_WILDCARD("The name of a subject contains a wildcard."),
    SUSPENDED("The user is suspended."),
    TOO_MANY_FORMER_KEYS("A rotation waits, because too many former access keys are in their grace periods."),
    TOO_MANY_GRANTS("The user has too many grants to get those for the volume of a former bucket."),

    // BucketClaims
    BUCKET_KEPT("The claim is deleted, and its bucket is kept."),
    BUCKET_NAME_TAKEN("The name of the bucket belongs to other data."),
    INVALID_VOLUME_SPEC("The StorageCluster has unusable settings for the volumes of claims."),
    LIMIT_EXCEEDED("The namespace would exceed its total size or its number of claims."),
    NAMESPACE_NOT_ALLOWED("The StorageCluster does not exist, or does not admit claims of the namespace."),
    PUBLIC_NOT_ALLOWED("The bucket may not be public."),
    SETTING_NOT_ALLOWED("The bucket cannot get the cors, lifecycle or versioning that the claim asks for."),
    SIZE_KEPT("The bucket is larger than the claim asks for, and cannot shrink."),
    SOURCE_NOT_BOUND("The claim that spec.source names has no bucket in the StorageCluster."),

    // Only findings
    CHANGES_MISSED("The change feed has dropped changes that a webhook had not delivered."),
    KEYS_UNSENT("The copy at the second site lacks keys."),
    NODE_STOPPING("A storage node is stopping."),
    OBJECTS_DIFFERED("A replica bucket had lost or changed objects, which were sent again."),
    REPLICA_STOPPED("A replica has stopped on a storage node that runs."),
    WEBHOOK_BEHIND("A webhook delivers more slowly than its volume changes."),
    WEBHOOK_FAILING("Events cannot be delivered to a webhook."),
    WEBHOOK_PAUSED("A webhook lacks its target, or the right to read the changes."),
    WORK_STOPPED("A job, or a recurring task of a server, does not advance.");

    private static final ImmutableMap<String, Reason> BY_SPELLING =
            Maps.uniqueIndex(List.of(values()), Reason::toString);

    private final String spelling = CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());
    private final String description;

    Reason(String description) {
        this.description = description;
    }

    /** Returns the reason with this spelling, or else {@link #UNKNOWN}. Another release may have written the spelling. */
    public static Reason of(@Nullable String spelling) {
        return spelling == null ? UNKNOWN : BY_SPELLING.getOrDefault(spelling, UNKNOWN);
    }

    /** Whether a condition, an event or a finding names this reason. */
    public boolean is(@Nullable String written) {
        return spelling.equals(written);
    }

    /** Returns the meaning, as the manual shows it. */
    public String description() {
        return description;
    }

    /** Returns the spelling, such as NameTaken. */
    @Override
    public String toString() {
        return spelling;
    }
}
