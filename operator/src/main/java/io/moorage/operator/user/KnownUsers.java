package io.moorage.operator.user;

import static io.moorage.protocol.text.Mappers.JSON;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Splitter;
import com.google.common.collect.Comparators;
import com.google.common.primitives.Longs;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.PolicyText;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUser.StorageUserStatus;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.DerivedNames;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.FormerUserMarks;
import io.moorage.operator.common.Origin;
import io.moorage.protocol.errors.Reason;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Remembers who had each user name last, in the ConfigMap CLUSTER-known-users, so that a new user gets nothing of a deleted namesake.
 *
 * <p>A deletion marks the Volumes that name the user ({@link FormerUsers}). If the operator has missed it, the namesake's first round does
 * that, before the user gets a key. The ACLs of objects are too many to change, so the namesake's status has the time before which they
 * do not count. A rule that was written for a user who does not exist yet is never touched. Rules in a backup or of a deleted
 * Volume cannot be marked at that time, so a Volume that gets them asks {@link #findFormer}.
 *
 * <p>The ConfigMap has no owner, because the data outlives the StorageCluster too. A user that goes with one StorageCluster and returns
 * with the next one of that name is the same user, although its manifest gives it a new UID. Thread-safe.
 */
@NullMarked
public final class KnownUsers {
    /** A ConfigMap holds 1 MiB. Above this, the names that were deleted first are forgotten: about 10,000 fit. */
    private static final int MAX_CHARS = 900_000;

    /** The key of the entry for the StorageCluster that was deleted last. No user can have this name. */
    private static final String DELETED_CLUSTER = "_cluster";

    /** A user that was deleted at most this long before its cluster went with it, as in {@code kubectl delete -f}. */
    private static final Duration DELETED_TOGETHER = Duration.ofMinutes(1);

    /** A user that is created at most this long after its cluster came with it. */
    private static final Duration CREATED_TOGETHER = Duration.ofHours(1);

    /**
     * The last user of a name. The times are in ms since 1970, and 0 for never.
     *
     * @param cluster the {@link KnownUsers#incarnation} in which the user was last seen
     * @param formerEndMs when the previous user of the name was deleted, or when the operator noticed that
     */
    private record Holder(String uid, long reusedAtMs, long deletedAtMs, long cluster, long formerEndMs) {
        static Holder parse(String text) {
            List<String> fields = Splitter.on(' ').splitToList(text);
            return new Holder(
                    fields.get(0), number(fields, 1), number(fields, 2), number(fields, 3), number(fields, 4));
        }

        private static long number(List<String> fields, int index) {
            return index < fields.size() ? Objects.requireNonNullElse(Longs.tryParse(fields.get(index)), 0L) : 0;
        }

        String text() {
            return uid + " " + reusedAtMs + " " + deletedAtMs + " " + cluster + " " + formerEndMs;
        }
    }

    private final KubernetesClient kubernetes;
    private final EventRecorder events;
    private final InstantSource clock;

    /** The entries of each ConfigMap, by the UID of its cluster. Only this object writes them. */
    private final Cache<String, Map<String, String>> entries = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofMinutes(1))
            .maximumSize(100)
            .build();

    KnownUsers(KubernetesClient kubernetes, EventRecorder events, InstantSource clock) {
        this.kubernetes = kubernetes;
        this.events = events;
        this.clock = clock;
    }

    /**
     * Returns an item for {@link FormerUsers#ANNOTATION} for each user to whom rules give something, and who was deleted after they were
     * saved. A variable in the policy counts only for the names that have returned since, as it does in a Volume that exists.
     */
    public static List<String> findFormer(
            KubernetesClient kubernetes, StorageCluster cluster, VolumeSpec rules, Instant savedAt) {
        if (rules.policy() == null && rules.s3() == null) {
            return List.of();
        }
        long savedAtMs = savedAt.toEpochMilli();
        boolean hasVariable = PolicyText.hasVariable(rules.policy());
        List<String> items = new ArrayList<>();
        new TreeMap<>(load(kubernetes, cluster)).forEach((name, text) -> {
            Holder last = Holder.parse(text);
            if ((last.formerEndMs > savedAtMs || (hasVariable && last.reusedAtMs > savedAtMs))
                    && FormerUsers.hasRights(name, rules)) {
                // The UID of the previous user is not kept.
                items.add(name + "/unknown");
            } else if (last.deletedAtMs > savedAtMs && FormerUsers.names(name, rules)) {
                items.add(item(name, last));
            }
        });
        return List.copyOf(items);
    }

    /** Records a user that exists, and returns when it took the name of a deleted one; empty if it has not. */
    synchronized Optional<Instant> admit(StorageUser user, StorageCluster cluster) {
        if (isOfClaim(user)) {
            return Optional.empty();
        }
        String name = user.getMetadata().getName();
        String uid = Origin.uid(user);
        Holder last = find(cluster, name).orElse(null);
        long reusedAtMs;
        long formerEndMs;
        if (last == null) {
            reusedAtMs = Optional.ofNullable(user.getStatus())
                    .map(StorageUserStatus::nameReuseTime)
                    .map(time -> Instant.parse(time).toEpochMilli())
                    .orElse(0L);
            formerEndMs = reusedAtMs;
        } else if ("true".equals(CustomResources.annotations(user).get(FormerUsers.TAKES_OVER))) {
            reusedAtMs = 0;
            formerEndMs = 0;
            if (!last.equals(new Holder(uid, 0, 0, incarnation(cluster), 0))) {
                volumes(cluster)
                        .forEach(volume -> FormerUserMarks.remove(
                                kubernetes,
                                volume,
                                item -> FormerUsers.nameIn(item).equals(name)));
            }
        } else if (last.uid.equals(uid) || returnsWithCluster(user, last, cluster)) {
            reusedAtMs = last.reusedAtMs;
            formerEndMs = last.formerEndMs;
            if (last.deletedAtMs != 0) {
                // It was restored from a backup of Kubernetes, or from its manifest.
                volumes(cluster)
                        .forEach(volume -> FormerUserMarks.remove(kubernetes, volume, item(name, last)::equals));
            }
        } else {
            reusedAtMs = clock.millis();
            formerEndMs = last.deletedAtMs == 0 ? reusedAtMs : last.deletedAtMs;
            withholdFromNamesake(user, last, cluster);
        }
        Holder present = new Holder(uid, reusedAtMs, 0, incarnation(cluster), formerEndMs);
        if (!present.equals(last)) {
            write(cluster, name, present);
        }
        return Optional.of(reusedAtMs).filter(ms -> ms != 0).map(Instant::ofEpochMilli);
    }

    /** A variable in a policy stands for every user, so such a Volume is marked only for the few names that return. */
    private void withholdFromNamesake(StorageUser user, Holder last, StorageCluster cluster) {
        String name = user.getMetadata().getName();
        boolean isMissed = last.deletedAtMs == 0;
        Instant end = isMissed
                ? createdAt(last.cluster == incarnation(cluster) ? user : cluster)
                : Instant.ofEpochMilli(last.deletedAtMs);
        for (Volume volume : volumes(cluster)) {
            if ((isMissed || PolicyText.hasVariable(volume.getSpec().policy()))
                    && !dataSince(volume).isAfter(end)
                    && isInUse(volume)) {
                FormerUserMarks.addAll(kubernetes, volume, List.of(item(name, last)));
            }
        }
        events.normal(
                user,
                Reason.NAME_REUSED,
                "a deleted user had this name, and what policies, ACLs and owners gave to that user does not count for this"
                        + " one; if both are the same, annotate this one with " + FormerUsers.TAKES_OVER + "=true");
    }

    /** Records that a user is deleted, unless a namesake has been admitted since. */
    synchronized void release(StorageUser user, StorageCluster cluster) {
        String name = user.getMetadata().getName();
        Optional<Holder> last = isOfClaim(user) ? Optional.empty() : find(cluster, name);
        if (last.isPresent() && last.get().deletedAtMs == 0 && last.get().uid.equals(Origin.uid(user))) {
            for (Volume volume : volumes(cluster)) {
                if (isInUse(volume) && FormerUsers.names(name, volume.getSpec())) {
                    FormerUserMarks.addAll(kubernetes, volume, List.of(item(name, last.get())));
                }
            }
            write(
                    cluster,
                    name,
                    new Holder(
                            last.get().uid,
                            last.get().reusedAtMs,
                            clock.millis(),
                            incarnation(cluster),
                            last.get().formerEndMs));
        }
    }

    /** Records the time if a StorageCluster is gone. Without that record, users that were deleted just before it count as deleted. */
    void releaseIfDeleted(StorageCluster cluster) {
        StorageCluster present = kubernetes.resource(cluster).get();
        if (present == null || incarnation(present) != incarnation(cluster)) {
            synchronized (this) {
                if (!read(cluster).isEmpty()) {
                    write(cluster, DELETED_CLUSTER, new Holder("", 0, clock.millis(), incarnation(cluster), 0));
                }
            }
        }
    }

    private boolean returnsWithCluster(StorageUser user, Holder last, StorageCluster cluster) {
        boolean wentWithCluster = last.deletedAtMs == 0
                || find(cluster, DELETED_CLUSTER)
                        .filter(deleted -> deleted.cluster == last.cluster
                                && deleted.deletedAtMs - last.deletedAtMs <= DELETED_TOGETHER.toMillis())
                        .isPresent();
        return last.cluster != incarnation(cluster)
                && wentWithCluster
                && createdAt(user).isBefore(createdAt(cluster).plus(CREATED_TOGETHER));
    }

    /** Tells the StorageClusters of one name apart, in fewer characters than their UIDs. */
    private static long incarnation(StorageCluster cluster) {
        return cluster.getMetadata().getUid().hashCode();
    }

    private static Instant createdAt(HasMetadata resource) {
        return Instant.parse(resource.getMetadata().getCreationTimestamp());
    }

    /** Returns the earliest time from which a Volume may have data. A restored, returned or copied one is younger than its data. */
    private static Instant dataSince(Volume volume) {
        Instant created = createdAt(volume);
        return volume.getSpec().cloneFrom() != null || volume.getSpec().restoreFrom() != null
                ? Instant.EPOCH
                : Comparators.min(
                        created,
                        VolumeMarks.time(volume, VolumeMarks.DATA_SINCE).orElse(created));
    }

    /** The user of a claim belongs to its Volume, and the operator creates it again for the same claim. */
    private static boolean isOfClaim(StorageUser user) {
        return user.getMetadata().getOwnerReferences().stream().anyMatch(owner -> "Volume".equals(owner.getKind()));
    }

    /** A Volume that the operator has not seen was applied together with the new user. A restored one has no status yet. */
    private static boolean isInUse(Volume volume) {
        return volume.getStatus() != null || Origin.isRecorded(volume);
    }

    private static String item(String name, Holder holder) {
        return name + "/" + holder.uid;
    }

    private List<Volume> volumes(StorageCluster cluster) {
        return kubernetes
                .resources(Volume.class)
                .inNamespace(cluster.getMetadata().getNamespace())
                .list()
                .getItems()
                .stream()
                .filter(volume -> volume.getSpec().clusterRef() != null
                        && volume.getSpec()
                                .clusterRef()
                                .name()
                                .equals(cluster.getMetadata().getName()))
                .toList();
    }

    private Optional<Holder> find(StorageCluster cluster, String name) {
        return Optional.ofNullable(read(cluster).get(name)).map(Holder::parse);
    }

    private Map<String, String> read(StorageCluster cluster) {
        return entries.get(cluster.getMetadata().getUid(), uid -> load(kubernetes, cluster));
    }

    private static Map<String, String> load(KubernetesClient kubernetes, StorageCluster cluster) {
        ConfigMap stored = resource(kubernetes, cluster).get();
        return stored == null ? Map.of() : stored.getData();
    }

    private void write(StorageCluster cluster, String name, Holder holder) {
        Map<String, String> known = read(cluster);
        entries.invalidate(cluster.getMetadata().getUid());
        ConfigMap written;
        if (resource(kubernetes, cluster).get() == null) {
            ConfigMap first = new ConfigMapBuilder()
                    .withNewMetadata()
                    .withName(configMapName(cluster))
                    .withNamespace(cluster.getMetadata().getNamespace())
                    .endMetadata()
                    .addToData(known)
                    .addToData(name, holder.text())
                    .build();
            written = kubernetes.resource(first).create();
        } else {
            Map<String, @Nullable String> changes = forgetOldest(known);
            changes.put(name, holder.text());
            written = resource(kubernetes, cluster)
                    .patch(
                            PatchContext.of(PatchType.JSON_MERGE),
                            // The tree keeps the nulls by which a merge patch removes entries.
                            JSON.valueToTree(Map.of("data", changes)).toString());
        }
        entries.put(cluster.getMetadata().getUid(), written.getData());
    }

    /** Returns a merge patch that makes room. Names in use go last, and return with their users' next rounds. */
    private static Map<String, @Nullable String> forgetOldest(Map<String, String> known) {
        Map<String, @Nullable String> removals = new HashMap<>();
        long chars = known.entrySet().stream().mapToLong(KnownUsers::length).sum();
        if (chars > MAX_CHARS) {
            Comparator<Map.Entry<String, String>> deletedFirst = Comparator.comparingLong(entry -> {
                long deletedAtMs = Holder.parse(entry.getValue()).deletedAtMs;
                return deletedAtMs == 0 ? Long.MAX_VALUE : deletedAtMs;
            });
            for (Map.Entry<String, String> entry :
                    known.entrySet().stream().sorted(deletedFirst).toList()) {
                if (chars > MAX_CHARS) {
                    removals.put(entry.getKey(), null);
                    chars -= length(entry);
                }
            }
        }
        return removals;
    }

    private static int length(Map.Entry<String, String> entry) {
        return entry.getKey().length() + entry.getValue().length();
    }

    private static Resource<ConfigMap> resource(KubernetesClient kubernetes, StorageCluster cluster) {
        return kubernetes
                .configMaps()
                .inNamespace(cluster.getMetadata().getNamespace())
                .withName(configMapName(cluster));
    }

    private static String configMapName(StorageCluster cluster) {
        return DerivedNames.name(cluster.getMetadata().getName(), "-known-users");
    }
}
