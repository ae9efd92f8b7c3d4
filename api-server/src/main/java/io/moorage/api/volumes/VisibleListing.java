package io.moorage.api.volumes;

import io.moorage.api.security.Authorizer;
import io.moorage.api.security.ListingRights;
import io.moorage.client.CallOptions;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * A page of one directory without the names that a Deny covers. Its continuation is a name that it shows.
 *
 * <p>The store returns a folder as one row, so hiding it costs the same however many files it has. A run of denied names with a common
 * beginning is skipped in one step. Not thread-safe.
 */
@NullMarked
public final class VisibleListing {
    private static final int ROWS_OF_A_READ = 1000;

    private final Authorizer authorizer;
    private final String volume;
    private final AuthorizedStore store;
    private boolean hasOmitted;

    VisibleListing(Authorizer authorizer, String volume, AuthorizedStore store) {
        this.authorizer = authorizer;
        this.volume = volume;
        this.store = store;
    }

    /** Whether {@link #list} has left out a name. */
    public boolean hasOmitted() {
        return hasOmitted;
    }

    /** Lists a page. Throws a {@link io.moorage.api.errors.Problem} with the status 403 if the sender may not browse the prefix. */
    public ListResponse list(String prefix, String delimiter, String startAfter, int limit, CallOptions call) {
        ListingRights rights = new ListingRights(authorizer, volume, delimiter, limit);
        rights.checkVisible(prefix);
        boolean mayHideFiles = rights.deniesSome(prefix);
        // A folder has no entry.
        TreeMap<String, Optional<Entry>> shown = new TreeMap<>(StoreLimits.KEY_ORDER);
        String after = startAfter;
        boolean hasMore = true;
        for (int reads = 0; hasMore && shown.size() < limit && reads < ListingRights.MAX_READS; reads++) {
            ListResponse read = store.listChecked(prefix, delimiter, after, reads == 0 ? limit : ROWS_OF_A_READ, call);
            int expected = shown.size() + read.getEntriesCount() + read.getCommonPrefixesCount();
            read.getEntriesList().stream()
                    .filter(entry -> !mayHideFiles || !rights.hidesFile(prefix, entry.getKey()))
                    .forEach(entry -> shown.put(entry.getKey(), Optional.of(entry)));
            read.getCommonPrefixesList().stream()
                    .filter(folder -> !rights.hidesFolder(folder))
                    .forEach(folder -> shown.put(folder, Optional.empty()));
            hasOmitted |= shown.size() < expected;
            hasMore = read.getTruncated();
            after = read.getNextStartAfter();
            if (hasMore && mayHideFiles && !shown.containsKey(after)) {
                after = rights.endOfDeniedRun(prefix, after);
            }
        }
        if (hasMore && shown.isEmpty() && hasOmitted) {
            // The only possible continuation would be a denied name.
            throw rights.tooManyDenied(prefix);
        }
        ListResponse.Builder page = ListResponse.newBuilder().setTruncated(hasMore || shown.size() > limit);
        while (shown.size() > limit) {
            shown.pollLastEntry();
        }
        shown.forEach((name, entry) -> entry.ifPresentOrElse(page::addEntries, () -> page.addCommonPrefixes(name)));
        return page.setNextStartAfter(!page.getTruncated() ? "" : shown.isEmpty() ? after : shown.lastKey())
                .build();
    }
}
