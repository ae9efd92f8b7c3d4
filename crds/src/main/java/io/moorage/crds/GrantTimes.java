package io.moorage.crds;

import io.moorage.crds.StorageUser.Access;
import io.moorage.crds.StorageUser.Grant;
import io.moorage.crds.StorageUser.GrantTime;
import io.moorage.crds.StorageUser.StorageUserStatus;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Dates the grants of a StorageUser. The operator records the result in the status, and API servers need it before that. */
@NullMarked
public final class GrantTimes {
    private GrantTimes() {}

    /**
     * Returns a time for each grant, and for the cluster role Admin. A grant keeps the time of a recorded one that covers it. A suspended or expired
     * user has none, so its grants count from the resumption. A changed policy may cover other keys, so the grants count from the change.
     *
     * @param seen when the caller first saw this generation of the user; no time is later
     */
    public static List<GrantTime> of(StorageUser user, Instant seen) {
        if (Boolean.TRUE.equals(user.getSpec().suspended()) || user.getSpec().hasExpiredAt(seen)) {
            return List.of();
        }
        List<Grant> grants = new ArrayList<>(user.getSpec().grants());
        if (user.getSpec().clusterRole() == StorageUser.ClusterRole.ADMIN
                || (grants.isEmpty() && user.getSpec().policy() != null)) {
            grants.add(new Grant("*", null, Access.ADMIN));
        }
        List<GrantTime> recorded =
                user.getStatus() == null ? List.of() : user.getStatus().grantTimes();
        String digest = policyDigest(user.getSpec());
        List<GrantTime> times = new ArrayList<>();
        for (Grant grant : grants) {
            Instant start = recorded.stream()
                    .filter(former -> former.policyDigest() == null
                            || former.policyDigest().equals(digest))
                    .filter(former -> covers(former, grant))
                    .map(former -> Instant.parse(former.startTime()))
                    .min(Instant::compareTo)
                    .orElseGet(() -> withoutRecord(user, seen));
            times.add(new GrantTime(
                    grant.volume(),
                    grant.prefix(),
                    grant.access(),
                    (start.isAfter(seen) ? seen : start).toString(),
                    digest));
        }
        return List.copyOf(times);
    }

    /** API servers call this for each request with a token, so the checksum is a fast one. Only an administrator writes these texts. */
    private static @Nullable String policyDigest(StorageUser.StorageUserSpec spec) {
        if (spec.policy() == null && spec.permissionsBoundary() == null) {
            return null;
        }
        CRC32C checksum = new CRC32C();
        checksum.update((spec.policy() + "\0" + spec.permissionsBoundary()).getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(checksum.getValue());
    }

    /** The grants of a first spec count from the user's creation, and so do those that an earlier release has processed. */
    private static Instant withoutRecord(StorageUser user, Instant seen) {
        Long generation = user.getMetadata().getGeneration();
        String created = user.getMetadata().getCreationTimestamp();
        StorageUserStatus status = user.getStatus();
        boolean countsFromCreation = Objects.equals(generation, 1L)
                || (status != null && Objects.equals(generation, status.observedGeneration()));
        // Kubernetes cuts off the fraction of the second.
        return countsFromCreation && created != null ? Instant.parse(created).plusSeconds(1) : seen;
    }

    private static boolean covers(GrantTime former, Grant grant) {
        boolean coversVolume = former.volume().endsWith("*")
                ? grant.volume().startsWith(withoutStar(former.volume()))
                : grant.volume().equals(former.volume());
        return coversVolume
                && (former.access() != Access.OWNER || grant.access() == Access.OWNER)
                && covers(former.prefix(), Objects.requireNonNullElse(grant.prefix(), ""));
    }

    private static boolean covers(@Nullable String former, String prefix) {
        if (former == null || former.isEmpty() || former.equals(prefix)) {
            return true;
        }
        return withoutStar(prefix)
                .startsWith(former.endsWith("*") || former.endsWith("/") ? withoutStar(former) : former + "/");
    }

    private static String withoutStar(String pattern) {
        return pattern.endsWith("*") ? pattern.substring(0, pattern.length() - 1) : pattern;
    }
}
