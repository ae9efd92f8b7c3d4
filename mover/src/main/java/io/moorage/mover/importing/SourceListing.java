package io.moorage.mover.importing;

import io.moorage.mover.importing.ListingPages.ListedPage;
import io.moorage.mover.importing.ListingPages.PagePosition;
import io.moorage.objectstore.S3Source;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.ImportBucket;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lists the keys of a bucket with all their versions, or fails. Immutable.
 *
 * <p>SeaweedFS 4.18 leaves keys out if a listing of versions has several pages and directories. So unless a store is known to list
 * correctly, such a listing goes through one directory after the other, in the order of their names.
 */
@NullMarked
record SourceListing(ImportBucket bucket, String prefix, boolean isMinio) {
    /** @param versions oldest first; none for a directory */
    record ListedName(String name, List<SourceVersion> versions) {}

    /**
     * @param directory null for a listing without a delimiter
     * @param buffered what the last page has after the directory that was listed meanwhile
     * @param page the next one, if there is one
     * @param parent where the listing continues after this directory
     */
    record ListingPosition(
            @Nullable String directory,
            List<ListedName> buffered,
            Optional<PagePosition> page,
            @Nullable ListingPosition parent) {
        static final ListingPosition START =
                new ListingPosition(null, List.of(), Optional.of(PagePosition.START), null);

        /** Returns a value that recurs only if the store repeats itself. */
        Object landmark() {
            return List.of(String.valueOf(directory), buffered.size(), page.map(PagePosition::parameters));
        }
    }

    /** @param keys the versions of each key, oldest first */
    record SourcePage(List<List<SourceVersion>> keys, Optional<ListingPosition> next) {}

    SourcePage fetch(S3Source source, ListingPosition position) throws IOException {
        if (!position.buffered.isEmpty()) {
            return upToDirectory(position);
        }
        String directory = position.directory;
        ListedPage page = new ListingPages(bucket, directory == null ? prefix : directory, isMinio, directory != null)
                .fetch(source, position.page.orElseThrow());
        if (directory == null
                && bucket.getVersioned()
                && !page.isTrusted()
                && page.next().isPresent()) {
            return fetch(source, new ListingPosition(prefix, List.of(), Optional.of(PagePosition.START), null));
        }
        Stream<ListedName> names = Stream.concat(
                page.keys().stream()
                        .map(versions -> new ListedName(versions.getFirst().key(), versions)),
                page.directories().stream().map(name -> new ListedName(name, List.of())));
        return upToDirectory(new ListingPosition(
                directory,
                (directory == null
                                ? names
                                : names.sorted(Comparator.comparing(ListedName::name, StoreLimits.KEY_ORDER)))
                        .toList(),
                page.next(),
                position.parent));
    }

    private static SourcePage upToDirectory(ListingPosition position) {
        List<ListedName> names = position.buffered;
        List<List<SourceVersion>> keys = names.stream()
                .map(ListedName::versions)
                .takeWhile(versions -> !versions.isEmpty())
                .toList();
        List<ListedName> rest = names.subList(Math.min(names.size(), keys.size() + 1), names.size());
        ListingPosition after = rest.isEmpty() && position.page.isEmpty()
                ? position.parent
                : new ListingPosition(position.directory, rest, position.page, position.parent);
        return new SourcePage(
                keys,
                keys.size() == names.size()
                        ? Optional.ofNullable(after)
                        : Optional.of(new ListingPosition(
                                names.get(keys.size()).name, List.of(), Optional.of(PagePosition.START), after)));
    }
}
