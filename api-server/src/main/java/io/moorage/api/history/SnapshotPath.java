package io.moorage.api.history;

import com.google.protobuf.ByteString;
import io.moorage.api.security.Authorizer;
import io.moorage.client.CallOptions;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.volume.VolumeHistory.NamedSnapshot;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.SnapshotNames;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A path of the form {@code .snapshot/NAME/KEY}, under which REST and S3 show a snapshot. Callers check the rights for the key within the
 * snapshot, so that grants and policies on prefixes apply as in the present state.
 *
 * <p>No file or object can be created below {@code .snapshot/}. A volume may have such keys from an earlier release or from the key-value
 * API. They can be read and deleted. As long as keys or versions are stored below {@code .snapshot/NAME/}, they hide the snapshot NAME.
 *
 * @param root {@code .snapshot/NAME/}
 * @param key the rest of the path
 * @param call reads the state of the snapshot
 */
public record SnapshotPath(String root, String key, CallOptions call) {
    private static final String DIRECTORY = SnapshotNames.DIRECTORY;

    /** Lists a page of a volume, as {@link io.moorage.client.volume.FileOperations#list} does. */
    @FunctionalInterface
    public interface Lister {
        ListResponse list(String prefix, String delimiter, String startAfter, int limit, CallOptions call);
    }

    /** Whether a key is in the directory of the snapshots. */
    public static boolean isReserved(String path) {
        return path.startsWith(DIRECTORY);
    }

    /** Explains why a path cannot be changed. */
    public static String readOnlyMessage(String path) {
        return "'" + path + "' is in " + DIRECTORY
                + ", which shows the snapshots of the volume and is read-only; use another path";
    }

    /**
     * Finds the snapshot that a path leads into. If there is one, the rest of the request {@link Authorizer#requireGrants needs grants}.
     *
     * @param store opens the volume without checking rights
     * @return empty for an ordinary key, and if the sender may not know that the volume exists
     */
    public static Optional<SnapshotPath> resolve(
            Authorizer authorizer, String volume, Supplier<VolumeStore> store, String path, CallOptions call) {
        if (!isReserved(path) || rootLength(path) == 0 || !authorizer.sees(volume)) {
            return Optional.empty();
        }
        String name = path.substring(DIRECTORY.length(), rootLength(path) - 1);
        Optional<NamedSnapshot> snapshot = store.get().history().findSnapshot(name, call);
        if (snapshot.isEmpty() || hasStoredVersions(store.get(), DIRECTORY + name + "/", call)) {
            return Optional.empty();
        }
        authorizer.requireGrants();
        return snapshot.map(found -> of(path, call.withAsOfVersion(found.pin().getVersion())));
    }

    /** Whether a current entry, a noncurrent version or a delete marker is stored below a root. */
    private static boolean hasStoredVersions(VolumeStore store, String root, CallOptions call) {
        VersionListing first = new VersionListing(root, "", "", 0, 1);
        return store.versions().listVersions(first, call).getVersionsCount() > 0;
    }

    /** Splits a path that {@link #resolve} has resolved to these call options. */
    public static SnapshotPath of(String path, CallOptions call) {
        return new SnapshotPath(path.substring(0, rootLength(path)), path.substring(rootLength(path)), call);
    }

    private static int rootLength(String path) {
        return path.indexOf('/', DIRECTORY.length()) + 1;
    }

    /** Lists the keys that begin with this path. {@code startAfter} and the keys of the result are whole paths. */
    public ListResponse list(Lister store, String delimiter, String startAfter, int limit) {
        boolean startsWithin = startAfter.startsWith(root);
        if (!startsWithin && startAfter.compareTo(root) > 0) {
            return ListResponse.getDefaultInstance();
        }
        ListResponse page =
                store.list(key, delimiter, startsWithin ? startAfter.substring(root.length()) : "", limit, call);
        ListResponse.Builder shown = page.toBuilder().clearCommonPrefixes();
        shown.getEntriesBuilderList().forEach(entry -> entry.setKey(root + entry.getKey()));
        page.getCommonPrefixesList().forEach(prefix -> shown.addCommonPrefixes(root + prefix));
        return shown.setNextStartAfter(page.getTruncated() ? root + page.getNextStartAfter() : "")
                .build();
    }

    /** Whether a listing asks for the subdirectories of {@code .snapshot/}. */
    public static boolean listsNames(String prefix, String delimiter) {
        return prefix.equals(DIRECTORY) && delimiter.equals("/");
    }

    /** Adds a directory for each snapshot to a page of the keys that are stored in {@code .snapshot/}. */
    public static ListResponse addNames(
            ListResponse stored, List<NamedSnapshot> snapshots, String startAfter, int limit) {
        TreeMap<ByteString, Optional<Entry>> items = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        stored.getEntriesList().forEach(entry -> items.put(entry.getKeyBytes(), Optional.of(entry)));
        Stream<String> roots = snapshots.stream()
                .map(snapshot -> DIRECTORY + snapshot.name() + "/")
                .filter(root -> root.compareTo(startAfter) > 0)
                .filter(root -> !stored.getTruncated() || root.compareTo(stored.getNextStartAfter()) < 0);
        Stream.concat(roots, stored.getCommonPrefixesList().stream())
                .forEach(prefix -> items.put(ByteString.copyFromUtf8(prefix), Optional.empty()));
        ListResponse.Builder page =
                ListResponse.newBuilder().setTruncated(stored.getTruncated() || items.size() > limit);
        while (items.size() > limit) {
            items.pollLastEntry();
        }
        items.forEach(
                (name, entry) -> entry.ifPresentOrElse(page::addEntries, () -> page.addCommonPrefixesBytes(name)));
        return page.setNextStartAfter(page.getTruncated() ? items.lastKey().toStringUtf8() : "")
                .build();
    }
}
