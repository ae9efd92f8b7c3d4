package io.moorage.sdk.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A volume with its settings, usage and replicas.
 *
 * @param group null until the volume has been created
 * @param erasureCoding auto, off, or k+m
 * @param tree only if the volume is mountable
 * @param historySince the oldest moment that can be read; null without a history window
 * @param encryption only if the volume is encrypted
 * @param publicAccess what opens the volume to everybody; empty if nothing does. Only in answers to GET
 * @param rules only in the answer to a GET of this one volume
 */
@NullMarked
public record VolumeInfo(
        String name,
        @AsText long id,
        @Nullable String group,
        int replicas,
        String consistency,
        String versioning,
        Quota quota,
        @Omitted @Nullable RequestRates rateLimits,
        String compression,
        boolean deduplication,
        String erasureCoding,
        @Omitted @Nullable Redundancy redundancy,
        boolean mountable,
        @Omitted @Nullable Tree tree,
        Retention changes,
        long historyWindowSeconds,
        @Nullable Instant historySince,
        Map<String, String> labels,
        @Omitted @Nullable Encryption encryption,
        @Nullable Instant createdAt,
        @AsText long version,
        Usage usage,
        Status status,
        @Omitted @Nullable String publicAccess,
        @Omitted @Nullable BucketRules rules) {
    /** For a volume whose rules are not reported. */
    public VolumeInfo(
            String name,
            long id,
            @Nullable String group,
            int replicas,
            String consistency,
            String versioning,
            Quota quota,
            @Nullable RequestRates rateLimits,
            String compression,
            boolean deduplication,
            String erasureCoding,
            @Nullable Redundancy redundancy,
            boolean mountable,
            @Nullable Tree tree,
            Retention changes,
            long historyWindowSeconds,
            @Nullable Instant historySince,
            Map<String, String> labels,
            @Nullable Encryption encryption,
            @Nullable Instant createdAt,
            long version,
            Usage usage,
            Status status,
            @Nullable String publicAccess) {
        this(
                name,
                id,
                group,
                replicas,
                consistency,
                versioning,
                quota,
                rateLimits,
                compression,
                deduplication,
                erasureCoding,
                redundancy,
                mountable,
                tree,
                changes,
                historyWindowSeconds,
                historySince,
                labels,
                encryption,
                createdAt,
                version,
                usage,
                status,
                publicAccess,
                null);
    }

    /** Limits of size. 0 means no limit. */
    public record Quota(long bytes, long entries) {}

    /**
     * How safe the volume is now.
     *
     * @param code the erasure code in effect
     * @param codedBytes the stored bytes that are shards
     * @param savedBytes the disk space that copies would take in addition
     * @param bytes what may be lost without losing a byte
     * @param names what may be lost without stopping the volume
     */
    public record Redundancy(@Nullable String code, long codedBytes, long savedBytes, Losses bytes, Losses names) {
        /** Says in one sentence which further failures the volume survives. */
        public String sentence() {
            String keepsData = alternatives(bytes.disks, bytes.machines, bytes.zones);
            String keepsServing = alternatives(
                    Math.min(names.disks, bytes.disks),
                    Math.min(names.machines, bytes.machines),
                    Math.min(names.zones, bytes.zones));
            if (keepsData.isEmpty()) {
                return "The volume cannot spare a disk: the next one that fails can destroy data.";
            }
            if (keepsServing.isEmpty()) {
                return "The next failure can stop the volume, but it keeps its data if it loses " + keepsData + ".";
            }
            return "The volume keeps serving if it loses " + keepsServing
                    + (keepsServing.equals(keepsData) ? "." : ", and keeps its data if it loses " + keepsData + ".");
        }

        private static String alternatives(int disks, int machines, int zones) {
            return Stream.of(count(disks, "disk"), count(machines, "machine"), count(zones, "zone"))
                    .filter(text -> !text.startsWith("0"))
                    .collect(Collectors.joining(", "))
                    .replaceFirst(", ([^,]*)$", " or $1");
        }
    }

    /**
     * So many disks, or so many whole machines, or so many whole zones.
     *
     * @param machines 0 from servers that do not count them
     */
    public record Losses(int disks, int zones, int machines) {
        public Losses(int disks, int zones) {
            this(disks, zones, 0);
        }

        /** Returns a text such as "2 disks, 1 machine or 0 zones". */
        public String text() {
            return count(disks, "disk") + ", " + count(machines, "machine") + " or " + count(zones, "zone");
        }
    }

    private static String count(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    /** Whether the keys are arranged for mounts yet, and how many did not fit. */
    public record Tree(boolean ready, long misfits) {}

    /** How much of the change feed is retained. */
    public record Retention(long maxCount, long maxValueBytes) {}

    /** The keys of the volume. There is no Secret if the wrapping key is in Vault. */
    public record Encryption(
            @Nullable String keySecret, int keyGeneration, boolean ready, String reason, String message) {}

    /**
     * What the volume holds.
     *
     * @param bytes the sizes of its files
     * @param storedBytes what they take on each replica
     * @param borrowedBytes what the source of a clone stores for it
     * @param outdatedExtents extents that wait to be rewritten in another form
     * @param keptVersions noncurrent versions and delete markers, which count for the quota like entries
     * @param keptBytes the sizes of those versions, which count for the quota too
     */
    public record Usage(
            long entries,
            long bytes,
            long storedBytes,
            long coldBytes,
            long borrowedBytes,
            long extents,
            long outdatedExtents,
            long historyEntries,
            long keptVersions,
            long keptBytes) {
        /** For a volume whose noncurrent versions hold no bytes. */
        public Usage(
                long entries,
                long bytes,
                long storedBytes,
                long coldBytes,
                long borrowedBytes,
                long extents,
                long outdatedExtents,
                long historyEntries,
                long keptVersions) {
            this(
                    entries,
                    bytes,
                    storedBytes,
                    coldBytes,
                    borrowedBytes,
                    extents,
                    outdatedExtents,
                    historyEntries,
                    keptVersions,
                    0);
        }

        /** For a volume without noncurrent versions. */
        public Usage(
                long entries,
                long bytes,
                long storedBytes,
                long coldBytes,
                long borrowedBytes,
                long extents,
                long outdatedExtents,
                long historyEntries) {
            this(entries, bytes, storedBytes, coldBytes, borrowedBytes, extents, outdatedExtents, historyEntries, 0);
        }

        /** Returns what compression, deduplication and holes save. */
        public long savedBytes() {
            return Math.max(0, bytes - storedBytes - coldBytes - borrowedBytes);
        }
    }

    /**
     * The phase is Pending, Ready, Degraded, Unavailable, Deleting or Deleted. Only the answer to a GET of one volume has findings.
     *
     * @param leftOut only in the answer to a creation that brings a deleted volume back: the former settings that it does not get, such as
     *     "its ACLs"
     */
    public record Status(
            String phase,
            String reason,
            List<Replica> replicas,
            boolean mayHaveUnreadableFiles,
            @Omitted @Nullable List<Finding> findings,
            @Omitted @Nullable List<String> leftOut) {
        /** For a volume that was not brought back. */
        public Status(
                String phase,
                String reason,
                List<Replica> replicas,
                boolean mayHaveUnreadableFiles,
                @Nullable List<Finding> findings) {
            this(phase, reason, replicas, mayHaveUnreadableFiles, findings, null);
        }

        /** For an answer without findings. */
        public Status(String phase, String reason, List<Replica> replicas, boolean mayHaveUnreadableFiles) {
            this(phase, reason, replicas, mayHaveUnreadableFiles, null);
        }

        /** For a volume that reports no loss. */
        public Status(String phase, String reason, List<Replica> replicas) {
            this(phase, reason, replicas, false);
        }
    }

    /** A replica of the volume's home group. The numbers are -1 if they are not known. */
    public record Replica(String node, String nodeId, String role, long lag, long missingExtents, String state) {}

    @JsonIgnore
    public boolean isPending() {
        return status.phase().equals("Pending");
    }

    @JsonIgnore
    public boolean isPublic() {
        return publicAccess != null && !publicAccess.isEmpty();
    }

    /** Whether the quota admits so many further bytes. */
    public boolean hasRoomFor(long bytes) {
        return quota.bytes() <= 0 || quota.bytes() - usage.bytes() - usage.keptBytes() >= bytes;
    }

    public boolean keepsVersions() {
        return !versioning.equals("disabled");
    }
}
