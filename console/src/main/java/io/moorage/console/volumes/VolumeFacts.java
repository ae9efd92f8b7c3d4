package io.moorage.console.volumes;

import io.moorage.console.web.Href;
import io.moorage.console.web.ShownState;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Fetches volumes, and puts what pages say about them into words. */
@NullMarked
public final class VolumeFacts {
    private VolumeFacts() {}

    public static VolumeInfo get(Visit visit, String name) throws IOException {
        return visit.api().get(Href.volume(name), VolumeInfo.class);
    }

    public static List<VolumeInfo> all(Visit visit) throws IOException {
        return visit.api().items("/storage/volumes", VolumeInfo.class);
    }

    /** Returns the {@link ShownState} that tells a volume from a later one of its name. */
    public static String identity(VolumeInfo volume) {
        return ShownState.of(volume.id(), volume.createdAt());
    }

    /** Returns the {@link ShownState} of the form for encryption. */
    public static String keyState(VolumeInfo volume) {
        VolumeInfo.Encryption key = volume.encryption();
        return key == null ? ShownState.of() : ShownState.of(key.keySecret(), key.keyGeneration());
    }

    /** Says what can bring back a file that is deleted now. */
    public static String afterDeletion(VolumeInfo volume) {
        if (volume.historyWindowSeconds() > 0) {
            return "The history window keeps deleted files for " + Words.span(volume.historyWindowSeconds())
                    + ", so you can restore them on the page Time.";
        }
        return volume.versioning().equals("enabled")
                ? "Versioning keeps deleted files. Show deleted lists them, so that you can restore them."
                : "This volume has no history window: only a snapshot or a backup can bring deleted files back.";
    }
}
