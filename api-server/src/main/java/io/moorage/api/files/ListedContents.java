package io.moorage.api.files;

import com.google.protobuf.ByteString;
import io.moorage.api.history.StateSelector;
import io.moorage.api.history.StateSelector.SelectedKey;
import io.moorage.api.http.BatchedRequest;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.limits.LimitExceededException;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.MoorageException;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ListResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Adds the contents of small files to a page of a recursive listing. Each content counts as a GET of its own for rights, rate limits and
 * the audit log. A file that cannot be sent this way is listed without content; a GET then returns it, or the reason. Not thread-safe.
 *
 * <p>A group returns contents without their versions. So the page is listed again afterwards, and a content is sent only if its file
 * had the same version before and after.
 */
@NullMarked
final class ListedContents {
    /** A group returns about so much in one call. */
    private static final int MAX_PAGE_BYTES = 1 << 20;

    /** @param contents by key */
    record Page(ListResponse listing, Map<String, ByteString> contents) {}

    private record Wanted(Entry entry, String storedKey, BatchedRequest request) {}

    private final AuthorizedVolumes volumes;
    private final HttpExchange exchange;
    private final String volume;
    private final StateSelector selector;
    private final List<Wanted> wanted = new ArrayList<>();
    private int bytes;

    ListedContents(AuthorizedVolumes volumes, HttpExchange exchange, String volume) {
        this.volumes = volumes;
        this.exchange = exchange;
        this.volume = volume;
        this.selector = new StateSelector(volumes, exchange, volume);
    }

    /** Lists a page, which ends early if its contents reach 1 MiB or a limit of requests. */
    Page list(String prefix, String startAfter, int limit) {
        ListResponse page = selector.list(prefix, "", startAfter, limit);
        SelectedKey selected = selector.select(prefix);
        // Keys in a snapshot are listed below .snapshot/NAME/.
        int rootLength = prefix.length() - selected.key().length();
        int count = 0;
        while (count < page.getEntriesCount() && admit(page.getEntries(count), rootLength)) {
            count++;
        }
        if (count < page.getEntriesCount()) {
            page = ListResponse.newBuilder()
                    .addAllEntries(page.getEntriesList().subList(0, count))
                    .setTruncated(true)
                    .setNextStartAfter(page.getEntries(count - 1).getKey())
                    .build();
        }
        if (wanted.isEmpty()) {
            return new Page(page, Map.of());
        }
        Map<String, ByteString> read;
        try {
            read = volumes.volumes()
                    .store(volume)
                    .batches()
                    .read(wanted.stream().map(Wanted::storedKey).toList(), selected.call());
        } catch (MoorageException e) {
            // One file may be damaged. Single GETs retry, and name the file.
            return new Page(page, Map.of());
        }
        return new Page(page, unchanged(read, selector.list(prefix, "", startAfter, count)));
    }

    /** Returns false if an entry has to wait for the next page. The first one never has to. */
    private boolean admit(Entry entry, int rootLength) {
        if (entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY
                || entry.getSize() > StoreLimits.MAX_INLINE_BYTES
                || EncryptedEntries.isEncrypted(entry)) {
            return true;
        }
        String storedKey = entry.getKey().substring(rootLength);
        BatchedRequest request = new BatchedRequest(exchange, "GET", volume, entry.getKey());
        Scope scope = Scope.object(volume, storedKey, () -> Optional.of(entry));
        if (!request.authorizer().decide(Permission.READ, scope).allowed()) {
            return true;
        }
        if (bytes + entry.getSize() > MAX_PAGE_BYTES) {
            return false;
        }
        try {
            // The request itself has paid for one file.
            if (!wanted.isEmpty()) {
                exchange.chargeBatched(true);
            }
        } catch (LimitExceededException e) {
            return false;
        }
        bytes += (int) entry.getSize();
        wanted.add(new Wanted(entry, storedKey, request));
        return true;
    }

    private Map<String, ByteString> unchanged(Map<String, ByteString> read, ListResponse afterwards) {
        Map<String, Long> versions = new HashMap<>();
        afterwards.getEntriesList().forEach(entry -> versions.put(entry.getKey(), entry.getVersion()));
        Map<String, ByteString> contents = new HashMap<>();
        for (Wanted each : wanted) {
            Entry entry = each.entry;
            ByteString content = read.getOrDefault(each.storedKey, ByteString.EMPTY);
            if (content.size() == entry.getSize() && versions.getOrDefault(entry.getKey(), -1L) == entry.getVersion()) {
                contents.put(entry.getKey(), content);
                exchange.addBatched(each.request);
            }
        }
        return contents;
    }
}
