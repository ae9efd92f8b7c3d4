package io.moorage.api.files;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.sdk.model.UnlockedVersions;
import java.io.IOException;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Finds the versions of files that have no retention, at /storage/volumes/{volume}/unlocked. Thread-safe. */
@NullMarked
public final class UnlockedVersionsApi {
    private static final int PAGE = 1000;
    private static final Pattern POSITION = Pattern.compile("(\\d{1,18}):(.+)", Pattern.DOTALL);

    private final AuthorizedVolumes volumes;

    public UnlockedVersionsApi(AuthorizedVolumes volumes) {
        this.volumes = volumes;
    }

    public void list(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        exchange.authorizer().check(Permission.MANAGE, Scope.below(volume, ""));
        exchange.authorizer().checkNotDenied("s3:ListBucketVersions", Scope.below(volume, ""));
        exchange.authorizer().checkNotDenied(Permission.LIST.action(), Scope.below(volume, ""));
        ListVersionsResponse page = volumes.volumes()
                .stores()
                .apply(volumes.findVisible(exchange, volume))
                .versions()
                .listVersions(listing(exchange.query("startAfter")), exchange.callOptions());
        exchange.json(
                200,
                new UnlockedVersions(
                        page.getVersionsList().stream()
                                .filter(version -> version.getEntry().getKind() == EntryKind.ENTRY_KIND_FILE
                                        && version.getEntry().getLock().getRetainUntilMs() == 0)
                                .map(UnlockedVersionsApi::json)
                                .toList(),
                        page.getTruncated(),
                        page.getTruncated() ? page.getNextVersionMarker() + ":" + page.getNextKeyMarker() : ""));
    }

    private static VersionListing listing(String startAfter) {
        Matcher position = POSITION.matcher(startAfter);
        if (position.matches()) {
            return new VersionListing("", "", position.group(2), Long.parseLong(position.group(1)), PAGE);
        }
        if (!startAfter.isEmpty()) {
            throw Problem.invalid("startAfter '" + startAfter + "' must be the 'next' of the previous page");
        }
        return new VersionListing("", "", "", 0, PAGE);
    }

    private static UnlockedVersions.Item json(EntryVersion version) {
        Entry entry = version.getEntry();
        String key = entry.getKey();
        return new UnlockedVersions.Item(
                // S3 keeps an object whose key ends with a slash as the file U+0001 in that directory.
                key.endsWith("/\u0001") ? key.substring(0, key.length() - 1) : key,
                VersionIds.of(entry),
                EntryEncryption.plainSize(entry),
                Instant.ofEpochMilli(entry.getModifiedAtMs()),
                version.getLatest(),
                entry.getLock().getLegalHold());
    }
}
