package io.moorage.testkit;

import com.google.common.hash.Hashing;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.FirstVersions;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ListVersionsResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Reads all versions of a volume, so that a test can compare them with those of a copy. */
@NullMarked
public final class TestVersions {
    private TestVersions() {}

    /** Lists all versions and delete markers, those of a key newest first. */
    public static List<Entry> list(VolumeStore volume) {
        List<Entry> versions = new ArrayList<>();
        ListVersionsResponse page = ListVersionsResponse.getDefaultInstance();
        do {
            page = volume.versions()
                    .listVersions(
                            new VersionListing("", "", page.getNextKeyMarker(), page.getNextVersionMarker(), 1000),
                            CallOptions.DEFAULT);
            page.getVersionsList().stream().map(EntryVersion::getEntry).forEach(versions::add);
        } while (page.getTruncated());
        return versions;
    }

    /**
     * Lists the versions with their ids and the hashes of their bytes. The version number of a file is the one in its ETag. This clears
     * only what a restore cannot keep, so a new field of entries is compared by default.
     */
    public static List<Entry> describe(VolumeStore volume) throws IOException {
        List<Entry> described = new ArrayList<>();
        for (Entry listed : list(volume)) {
            Entry.Builder entry = listed.toBuilder()
                    .setVersionId(VersionIds.of(listed))
                    .setVersion(listed.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER ? 0 : FirstVersions.of(listed))
                    .clearAttributes()
                    .addAllAttributes(FirstVersions.removeFrom(listed.getAttributesList()))
                    .clearCurrentSince()
                    .clearReplacedAtMs()
                    .clearRestoredAtMs()
                    .setLock(listed.getLock());
            if (listed.hasPosix()) {
                entry.setPosix(FileModes.portable(listed.getPosix()));
            }
            ByteArrayOutputStream content = new ByteArrayOutputStream();
            try (EntryReader reader = volume.versions()
                    .open(listed.getKey(), VersionedStore.version(listed.getVersion()), CallOptions.DEFAULT)
                    .orElseThrow()) {
                reader.transferTo(0, listed.getSize(), content);
            }
            entry.addDigestsBuilder().setAlgorithm("read " + Hashing.sha256().hashBytes(content.toByteArray()));
            described.add(entry.build());
        }
        return described;
    }
}
