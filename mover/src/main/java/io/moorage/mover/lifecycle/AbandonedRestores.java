package io.moorage.mover.lifecycle;

import io.moorage.admin.jobs.DeletionLog;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.ListResponse;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** Frees the parts of long files that a restore from a backup has begun, and that no restore has continued for seven days. */
@NullMarked
final class AbandonedRestores {
    private static final Duration MAX_IDLE = Duration.ofDays(7);

    /** A stopped restore leaves the parts of at most two files, so a scan rarely leaves any files for a later one. */
    private static final int FILES_PER_SCAN = 100;

    private static final int PAGE = 1000;

    private AbandonedRestores() {}

    static void deleteParts(VolumeStore volume, Instant now) {
        VolumeStore hidden = volume.hidden();
        for (String directory : hidden.list(StoreLimits.RESTORED_PARTS, "/", "", FILES_PER_SCAN, CallOptions.DEFAULT)
                .getCommonPrefixesList()) {
            if (!hasPartSince(hidden, directory, now.minus(MAX_IDLE))) {
                hidden.deleteWholeTree(directory, PAGE, CallOptions.DEFAULT);
                DeletionLog.record(
                        "deleted the parts of a half-restored file in volume "
                                + volume.volume().name(),
                        "no restore has continued it for " + MAX_IDLE.toDays() + " days");
            }
        }
    }

    private static boolean hasPartSince(VolumeStore hidden, String directory, Instant time) {
        ListResponse page = ListResponse.getDefaultInstance();
        do {
            page = hidden.list(directory, "", page.getNextStartAfter(), PAGE, CallOptions.DEFAULT);
            if (page.getEntriesList().stream().anyMatch(part -> part.getModifiedAtMs() >= time.toEpochMilli())) {
                return true;
            }
        } while (page.getTruncated());
        return false;
    }
}
