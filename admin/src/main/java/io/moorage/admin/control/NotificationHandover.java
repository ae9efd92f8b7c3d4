package io.moorage.admin.control;

import com.google.common.primitives.Longs;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Takes the notification rules of an imported bucket from the operator to the API servers, which alone write the records of notifications.
 * The operator puts two annotations on the Volume, and an API server removes them when it has stored the rules.
 */
@NullMarked
public final class NotificationHandover {
    /** Annotation of a Volume: a NotificationConfiguration document. */
    public static final String RULES = "moorage.io/imported-notifications";

    /** Annotation of a Volume: UID/VOLUME-ID/VERSION. Events begin after that version. A copy of the resource or of the data has other ids. */
    public static final String START = "moorage.io/imported-notifications-start";

    /** Begins the keys of the registered targets in the volume {@code system}. */
    public static final String TARGET_RECORDS = "feeds/targets/";

    /** The regular expression for the name of a target. */
    public static final String TARGET_NAME = "[a-z0-9.-]{1,63}";

    /** Ten times as many targets as a cluster can have. */
    private static final int PAGE = 1000;

    private static final CallOptions STRONG = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG);

    private NotificationHandover() {}

    /**
     * Returns the names of the registered targets.
     *
     * @throws MoorageException UNAVAILABLE while no storage node reports the volume {@code system}
     */
    public static Set<String> targetNames(MoorageClient client, ClusterSnapshot nodes) {
        VolumeRef system = nodes.systemGroup()
                .flatMap(group -> client.volumes(group.id(), STRONG).stream()
                        .filter(volume -> volume.getSpec().getName().equals(VolumeRef.SYSTEM))
                        .findFirst()
                        .map(volume -> VolumeRef.of(group.id(), volume)))
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "no storage node reports the volume 'system', which has the notification targets; retry"));
        return client.store(system).list(TARGET_RECORDS, "", "", PAGE, STRONG).getEntriesList().stream()
                .map(entry -> entry.getKey().substring(TARGET_RECORDS.length()))
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Adds {@link #START} to annotations that have {@link #RULES}. Call it after the import's last write, and before the volume accepts others.
     *
     * @param uid of the Volume
     */
    public static Map<String, String> withStart(
            Map<String, String> annotations, String uid, MoorageClient client, VolumeRef volume) {
        if (!annotations.containsKey(RULES)) {
            return annotations;
        }
        Map<String, String> all = new HashMap<>(annotations);
        all.put(START, owner(uid, volume) + client.kv(volume).await(0, STRONG).getAppliedVersion());
        return Map.copyOf(all);
    }

    /** Returns the version after which events begin; empty unless the annotations were written for this Volume and its data. */
    public static Optional<Long> start(Map<String, String> annotations, String uid, VolumeRef volume) {
        String owner = owner(uid, volume);
        return Optional.ofNullable(annotations.get(START))
                .filter(text -> text.startsWith(owner))
                .map(text -> Longs.tryParse(text.substring(owner.length())))
                .filter(version -> version >= 0);
    }

    private static String owner(String uid, VolumeRef volume) {
        return uid + "/" + Long.toUnsignedString(volume.id()) + "/";
    }
}
