package io.moorage.console.volumes;

import io.moorage.admin.control.ManagedVolume.EncryptionState;
import io.moorage.admin.control.ManagedVolume.ReplicaStatus;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.console.web.Href;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A volume as the REST API shows it. */
@NullMarked
public record ListedVolume(
        String name,
        int replicas,
        String consistency,
        String versioning,
        Quota quota,
        String compression,
        boolean deduplication,
        Coding redundancy,
        long historyWindowSeconds,
        @Nullable String historySince,
        @Nullable EncryptionState encryption,
        @Nullable String createdAt,
        Usage usage,
        State status,
        @Nullable String publicAccess) {
    /** 0 = no limit. */
    public record Quota(long bytes, long entries) {}

    /** Bytes are those that users have stored; the others are what one replica takes for them. */
    public record Usage(long entries, long bytes, long storedBytes, long coldBytes, long borrowedBytes) {
        /** Returns what compression and deduplication save, less what snapshots and history take; at least 0. */
        public long savedBytes() {
            return Math.max(0, bytes - storedBytes - coldBytes - borrowedBytes);
        }
    }

    /** The erasure code in effect, what it saves, and what may be lost for bytes and for names. */
    public record Coding(
            @Nullable String code, long codedBytes, long savedBytes, LossTolerance bytes, LossTolerance names) {
        /** Returns a text such as "2 disks or 1 zone". */
        public static String describe(LossTolerance losses) {
            return Words.count(losses.disks(), "disk")
                    + (losses.zones() == 0 ? "" : " or " + Words.count(losses.zones(), "zone"));
        }
    }

    /** The reason is "" while it is Ready. */
    public record State(String phase, String reason, List<ReplicaStatus> replicas) {}

    public static ListedVolume get(Visit visit, String name) throws IOException {
        return visit.api().get(Href.volume(name), ListedVolume.class);
    }

    public static List<ListedVolume> all(Visit visit) throws IOException {
        return visit.api().items("/storage/volumes", ListedVolume.class);
    }

    /** Whether requests without credentials can reach some of it. */
    public boolean isPublic() {
        return publicAccess != null && !publicAccess.isEmpty();
    }

    public boolean keepsVersions() {
        return !versioning.equals("disabled");
    }

    /** Says what remains of a deleted file. */
    public String afterDeletion() {
        if (historyWindowSeconds > 0) {
            return "The history window keeps it for " + Words.span(historyWindowSeconds)
                    + ", so you can restore it on the page Time.";
        }
        return versioning.equals("enabled")
                ? "Its versions are kept."
                : "This volume has no history window: only a snapshot or a backup can bring it back.";
    }
}
