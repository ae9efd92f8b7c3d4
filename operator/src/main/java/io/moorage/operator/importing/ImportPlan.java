package io.moorage.operator.importing;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.admin.jobs.Skips;
import io.moorage.crds.BucketImportRules;
import io.moorage.crds.BucketImportRules.Destination;
import io.moorage.crds.BucketImportRules.ImportedBucket;
import io.moorage.crds.BucketImportRules.SourceBucket;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.Import;
import io.moorage.crds.ImportObstacle;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.crds.UserImportRules;
import io.moorage.crds.UserImportRules.ImportedUser;
import io.moorage.crds.UserImportRules.ImportedUsers;
import io.moorage.crds.UserImportRules.UserDestination;
import io.moorage.crds.ValidationRules;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.common.CustomResources;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.SourceSurvey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decides what becomes of each bucket and user of a source, and what is in the way. It changes nothing. Immutable once it is made. */
@NullMarked
final class ImportPlan {
    /** The services that interpret settings and policies. */
    record ImportRules(BucketImportRules buckets, UserImportRules users) {}

    /**
     * What the cluster has now.
     *
     * @param volumes all of the namespace
     * @param storedNames the names of all volumes on the storage nodes, including the deleted ones whose data is kept
     */
    record ClusterContents(
            StorageCluster cluster, List<Volume> volumes, Set<String> storedNames, List<StorageUser> users) {}

    /**
     * @param resource null until the Volume exists
     * @param isPlaced false if the bucket cannot have its volume's name
     */
    record PlannedBucket(
            String name,
            String volume,
            ImportedBucket settings,
            Map<String, String> renamedPrefixes,
            @Nullable Volume resource,
            boolean isPlaced) {}

    /** Finds a resource that tells the keys of a bucket apart, in contrast to BUCKET, BUCKET* and all keys of a bucket. */
    private static final Pattern SELECTS_KEYS = Pattern.compile("arn:aws:s3:::(?![^\"/*]*[*]?(/[*])?\")");

    private final Import task;
    private final Skips skips;
    private final Renames renames;
    private final List<PlannedBucket> buckets = new ArrayList<>();
    private final List<Volume> orphans = new ArrayList<>();
    private final List<ImportedUser> users = new ArrayList<>();
    private final List<ImportObstacle> blocking = new ArrayList<>();
    private final List<ImportObstacle> skipped = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    ImportPlan(Import task, SourceSurvey source, ClusterContents present, ImportRules rules) {
        this.task = task;
        this.skips = new Skips(task.getSpec().skip());
        this.renames = new Renames(task.getSpec().rename());
        Map<String, Volume> volumes = new HashMap<>();
        present.volumes.forEach(volume -> volumes.put(nameOf(volume), volume));
        Map<String, String> newNames = renames.ofBuckets();
        Set<String> taken = new HashSet<>();
        for (SourceSurvey.Bucket bucket : source.getBucketsList()) {
            String volume = newNames.getOrDefault(bucket.getName(), bucket.getName());
            if (skips.covers("bucket:" + bucket.getName())) {
                add("bucket:" + bucket.getName(), "the bucket is left out");
            } else {
                planBucket(bucket, volume, volumes.get(volume), !taken.add(volume), source, present, rules.buckets);
            }
        }
        findOrphans(present.volumes);
        planUsers(source, present, rules.users);
    }

    private static String nameOf(HasMetadata resource) {
        return resource.getMetadata().getName();
    }

    /** Returns the value of {@link VolumeMarks#IMPORTED_FROM} for a bucket. */
    static String origin(Import task, String bucket) {
        return task.getSpec().source().endpoint().replaceFirst("/+$", "") + "/" + bucket;
    }

    private void planBucket(
            SourceSurvey.Bucket bucket,
            String volume,
            @Nullable Volume resource,
            boolean isTaken,
            SourceSurvey source,
            ClusterContents present,
            BucketImportRules rules) {
        String name = bucket.getName();
        Optional<String> conflict = isTaken
                ? Optional.of("another bucket gets the name " + volume + " too")
                : findConflict(name, volume, resource, present);
        conflict.ifPresent(why -> add("bucket:" + name, why + "; rename the bucket, or skip it"));
        Volume own = conflict.isEmpty() ? resource : null;
        VolumeSpec defaults = own != null
                ? own.getSpec()
                : VolumeSpecBuilder.builder()
                        .clusterRef(task.getSpec().clusterRef())
                        .replicas(DesiredNodes.defaultReplicas(present.cluster))
                        .build();
        // A refusal counts as a document that cannot be read, for which the rules choose the state that protects most.
        Map<String, String> documents = new HashMap<>(bucket.getDocumentsMap());
        documents.putAll(bucket.getRefusalsMap());
        ImportedBucket settings = rules.translate(
                new SourceBucket(name, source.getMinio(), documents),
                new Destination(
                        conflict.isEmpty() ? volume : name,
                        defaults,
                        Set.copyOf(source.getKeyNamesList()),
                        Set.copyOf(source.getNotificationTargetsList())));
        for (ImportObstacle obstacle : settings.obstacles()) {
            String refusal = bucket.getRefusalsOrDefault(
                    obstacle.id().substring(obstacle.id().indexOf('/') + 1), "");
            add(
                    obstacle.id(),
                    (refusal.isEmpty()
                                    ? ""
                                    : "The source answers " + refusal + ", so use a key that may read this setting. ")
                            + obstacle.reason());
        }
        notes.addAll(settings.notes());
        if (!source.getMinio()) {
            checkPublic(name, settings);
        }
        Map<String, String> prefixes = renames.ofPrefixes(name);
        if (!prefixes.isEmpty()) {
            checkRenamedKeys(name, settings.finished());
        }
        buckets.add(new PlannedBucket(name, volume, settings, prefixes, own, conflict.isEmpty()));
    }

    /** Policies and rules select keys by their prefixes, and a rename could move keys into an Allow or an expiry, or out of a Deny. */
    private void checkRenamedKeys(String bucket, VolumeSpec finished) {
        if (finished.policy() != null || !finished.lifecycle().isEmpty()) {
            add(
                    "setting:" + bucket + "/rename",
                    "the bucket's policy and lifecycle rules will apply to the renamed keys by their new names; check them, and skip this");
        }
    }

    /** The S3 API does not show whether an account or a cluster blocks public access, which overrules the policies of its buckets. */
    private void checkPublic(String bucket, ImportedBucket settings) {
        VolumeSpec spec = settings.finished();
        boolean isBlocked = spec.s3() != null
                && spec.s3().publicAccessBlock() != null
                && spec.s3().publicAccessBlock().restrictPublicBuckets();
        if (!isBlocked && !Objects.equals(spec.policy(), settings.whileCopying().policy())) {
            add(
                    "setting:" + bucket + "/public",
                    "the policy allows something to everybody, which the source may block for all its buckets; remove that statement, or skip this to let it take effect");
        }
    }

    private Optional<String> findConflict(
            String bucket, String volume, @Nullable Volume resource, ClusterContents present) {
        if (volume.equals("system")) {
            return Optional.of("the name system is reserved for the cluster's own volume");
        }
        if (volume.length() < 3 || volume.length() > 63 || !volume.matches(ValidationRules.DNS_SUBDOMAIN)) {
            return Optional.of(
                    "the name '" + volume
                            + "' must have 3 to 63 lower case letters, digits, hyphens and dots, with a letter or digit at both ends and beside each dot");
        }
        if (resource == null) {
            return Optional.of("the cluster keeps the data of a deleted volume " + volume)
                    .filter(any -> present.storedNames.contains(volume));
        }
        String from = CustomResources.annotations(resource).get(VolumeMarks.IMPORTED_FROM);
        boolean isFromHere = origin(task, bucket).equals(from);
        boolean isOpened =
                isFromHere && task.getStatus() != null && task.getStatus().verificationTime() != null;
        if (resource.unreadable().isPresent() || resource.isMarkedForDeletion() || !(isFilled(resource) || isOpened)) {
            return Optional.of("a volume " + volume + " exists already");
        }
        return Optional.of("volume " + volume + " has a copy of " + from).filter(any -> from != null && !isFromHere);
    }

    /** Whether a Volume is reserved for this import. */
    private boolean isFilled(Volume volume) {
        return volume.unreadable().isEmpty()
                && volume.getSpec().clusterRef().equals(task.getSpec().clusterRef())
                && nameOf(task).equals(CustomResources.annotations(volume).get(VolumeMarks.IMPORT));
    }

    /** The copy of a bucket that is gone may be the only one, so the import never deletes a volume. */
    private void findOrphans(List<Volume> volumes) {
        Set<String> planned = new HashSet<>();
        buckets.forEach(bucket -> planned.add(bucket.volume));
        for (Volume volume : volumes) {
            if (isFilled(volume) && !volume.isMarkedForDeletion() && !planned.contains(nameOf(volume))) {
                orphans.add(volume);
                add(
                        "volume:" + nameOf(volume),
                        "its bucket was deleted, skipped or renamed since it was copied; delete the volume, or skip this to keep it as it is");
            }
        }
    }

    private void planUsers(SourceSurvey source, ClusterContents present, UserImportRules rules) {
        if (source.getMinio()) {
            notes.add(
                    "MinIO lists no key below the name of another object, such as a/b beside a. Copy such keys by their names.");
        }
        if (!source.getMinio()) {
            notes.add(
                    "Only the users of a MinIO are imported. Give each application its key with `moorage user create --import-key`.");
        } else if (skips.covers(Skips.ALL_USERS)) {
            add(Skips.ALL_USERS, "all users are left out");
        } else if (!source.getUsersRefusal().isEmpty()) {
            add(
                    Skips.ALL_USERS,
                    "the users cannot be read: " + source.getUsersRefusal()
                            + "; use the key of MinIO's administrator. Skipping leaves out all users");
        } else {
            try {
                UserDestination destination = new UserDestination(
                        task.getSpec().clusterRef(),
                        allRenames(present),
                        foreignVolumes(present),
                        source.getAccessKeyId(),
                        source.getMinioRelease());
                addUsers(rules.translate(source.getUsers().toByteArray(), destination), present);
            } catch (IOException e) {
                add(Skips.ALL_USERS, "the users cannot be read: " + Reasons.of(e) + ". Skipping leaves out all users");
            }
        }
    }

    /** An earlier import from the same source may have renamed other buckets, and the users' policies name those too. */
    private Map<String, String> allRenames(ClusterContents present) {
        Map<String, String> names = renames.ofBuckets();
        String prefix = origin(task, "");
        for (Volume volume : present.volumes) {
            String from = CustomResources.annotations(volume).getOrDefault(VolumeMarks.IMPORTED_FROM, "");
            if (from.startsWith(prefix) && buckets.stream().noneMatch(bucket -> from.equals(prefix + bucket.name))) {
                names.put(from.substring(prefix.length()), nameOf(volume));
            }
        }
        names.entrySet().removeIf(name -> name.getKey().equals(name.getValue()));
        return names;
    }

    /** A volume from this source counts only under the name that the users' policies get for its bucket. */
    private List<String> foreignVolumes(ClusterContents present) {
        Set<String> names = new TreeSet<>(present.storedNames);
        names.remove("system");
        Map<String, String> newNames = allRenames(present);
        for (Volume volume : present.volumes) {
            String from = CustomResources.annotations(volume).getOrDefault(VolumeMarks.IMPORTED_FROM, "");
            String bucket = from.startsWith(origin(task, ""))
                    ? from.substring(origin(task, "").length())
                    : "";
            if (isFilled(volume) || newNames.getOrDefault(bucket, bucket).equals(nameOf(volume))) {
                names.remove(nameOf(volume));
            } else if (volume.getSpec().clusterRef().equals(task.getSpec().clusterRef())) {
                names.add(nameOf(volume));
            }
        }
        return List.copyOf(names);
    }

    private void addUsers(ImportedUsers translated, ClusterContents present) {
        Map<String, String> holders = new HashMap<>();
        for (StorageUser user : present.users) {
            if (user.getStatus() != null
                    && user.getSpec().clusterRef().equals(task.getSpec().clusterRef())
                    && UserImporter.keyOf(task, user).isEmpty()) {
                holders.put(user.getStatus().currentKeyId(), nameOf(user));
                user.getStatus().formerKeys().forEach(former -> holders.put(former.accessKeyId(), nameOf(user)));
            }
        }
        translated.obstacles().stream()
                .filter(obstacle -> !obstacle.id().startsWith("rights:")
                        || !skips.covers(obstacle.id().replaceFirst("rights", "user")))
                .forEach(this::add);
        notes.addAll(translated.notes());
        for (ImportedUser user : translated.users()) {
            String id = "user:" + user.accessKeyId();
            if (holders.containsKey(user.accessKeyId())) {
                add(
                        id,
                        "the user " + holders.get(user.accessKeyId())
                                + " has this access key already; delete that user, or skip the key");
            } else if (skips.covers(id)) {
                add(id, "the key is left out");
            } else {
                users.add(user);
            }
        }
        boolean selectsKeys = users.stream()
                .anyMatch(user -> SELECTS_KEYS
                        .matcher(user.spec().policy() + user.spec().permissionsBoundary())
                        .find());
        for (PlannedBucket bucket : buckets) {
            if (selectsKeys && !bucket.renamedPrefixes.isEmpty()) {
                add(
                        "setting:" + bucket.name + "/rename-for-users",
                        "some users' policies select keys, and will apply to the renamed ones by their new names; check them, and skip this");
            }
        }
    }

    private void add(String id, String reason) {
        add(new ImportObstacle(id, reason));
    }

    private void add(ImportObstacle obstacle) {
        (skips.covers(obstacle.id()) ? skipped : blocking).add(obstacle);
    }

    List<PlannedBucket> buckets() {
        return buckets;
    }

    /** Returns the Volumes of this import whose buckets it no longer copies. */
    List<Volume> orphans() {
        return orphans;
    }

    List<ImportedUser> users() {
        return users;
    }

    List<ImportObstacle> blocking() {
        return blocking;
    }

    List<ImportObstacle> skipped() {
        return skipped;
    }

    List<String> notes() {
        return notes;
    }
}
