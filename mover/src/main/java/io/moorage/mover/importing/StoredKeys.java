package io.moorage.mover.importing;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.client.CallOptions;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ListVersionsResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Walks the keys of a volume with their versions, as S3 names and orders them. Not thread-safe. */
@NullMarked
final class StoredKeys {
    private static final int PAGE = 1000;

    private final PeekingIterator<Entry> versions;

    /** @param after "" begins at the first key */
    StoredKeys(VolumeStore store, String prefix, String after) {
        String marker = after.endsWith("/") ? after + ObjectRecords.CONTENT_OF_DIRECTORY : after;
        versions = Iterators.peekingIterator(list(store, prefix, marker, PAGE));
    }

    private static Iterator<Entry> list(VolumeStore store, String prefix, String keyMarker, int limit) {
        return new AbstractIterator<>() {
            private ListVersionsResponse page = ListVersionsResponse.newBuilder()
                    .setTruncated(true)
                    .setNextKeyMarker(keyMarker)
                    .build();
            private Iterator<EntryVersion> rest = Collections.emptyIterator();

            @Override
            protected @Nullable Entry computeNext() {
                while (!rest.hasNext() && page.getTruncated()) {
                    page = store.versions()
                            .listVersions(
                                    new VersionListing(
                                            prefix, "", page.getNextKeyMarker(), page.getNextVersionMarker(), limit),
                                    CallOptions.DEFAULT);
                    rest = page.getVersionsList().iterator();
                }
                return rest.hasNext() ? rest.next().getEntry() : endOfData();
            }
        };
    }

    /** Returns the versions of one key, oldest first. */
    static List<Entry> find(VolumeStore store, String key) {
        return take(Iterators.peekingIterator(list(store, key, "", 10)), key);
    }

    /** Returns the next key without passing it. */
    Optional<String> peek() {
        return peek(versions);
    }

    private static Optional<String> peek(PeekingIterator<Entry> from) {
        return from.hasNext()
                ? Optional.of(ObjectRecords.objectKey(
                        Objects.requireNonNull(from.peek()).getKey()))
                : Optional.empty();
    }

    /** Passes a key if it is the next one, and returns its versions, oldest first. */
    List<Entry> take(String key) {
        return take(versions, key);
    }

    private static List<Entry> take(PeekingIterator<Entry> from, String key) {
        List<Entry> found = new ArrayList<>();
        while (peek(from).equals(Optional.of(key))) {
            found.add(from.next());
        }
        return found.reversed();
    }
}
