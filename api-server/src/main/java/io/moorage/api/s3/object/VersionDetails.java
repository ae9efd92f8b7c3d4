package io.moorage.api.s3.object;

import io.moorage.api.http.HttpDates;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.bucket.ObjectRetention;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlWriter;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.ListingRights;
import io.moorage.api.security.OfferedActions;
import io.moorage.protocol.v1.Entry;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Extends ListObjectVersions for the console's page of a file. Such a listing is refused if a Deny covers the name that it asks for. For each
 * version, it says whether the user may read it, and then also what HeadObject shows of its lock. A request for each version would exhaust
 * a small rate limit.
 */
@NullMarked
public final class VersionDetails {
    /** Asks for the details. It counts only in an {@link InternalRequest}. */
    public static final String HEADER = "X-Moorage-Version-Details";

    private final S3Exchange exchange;
    private final String volume;

    private VersionDetails(S3Exchange exchange, String volume) {
        this.exchange = exchange;
        this.volume = volume;
    }

    /**
     * Returns empty unless a request asks for the details.
     *
     * @throws S3Exception AccessDenied, whether or not the name has versions
     */
    static Optional<VersionDetails> askedBy(S3Exchange exchange, Bucket bucket, ListParameters listing) {
        if (InternalRequest.senderOf(exchange.http()).isEmpty()
                || exchange.header(HEADER).isEmpty()) {
            return Optional.empty();
        }
        ListingRights rights = new ListingRights(
                exchange.http().authorizer().forEarlierStates(), bucket.name(), listing.delimiter(), listing.max());
        if (rights.hidesFile(listing.prefix(), listing.prefix())) {
            throw S3Exception.denied(
                    "policy of volume " + bucket.name(), "The policy of the volume denies you these versions.");
        }
        return Optional.of(new VersionDetails(exchange, bucket.name()));
    }

    /** Adds elements to that of a version with content. */
    void write(XmlWriter xml, StoredObject version) {
        Entry entry = version.entry();
        exchange.implyVersion(Optional.of(version.versionId()));
        boolean isReadable = exchange.http()
                .authorizer()
                .allows(
                        OfferedActions.READ_VERSION,
                        Scope.object(volume, ObjectKeys.shown(entry.getKey()), () -> Optional.of(entry)));
        xml.text("IsReadable", isReadable);
        if (isReadable) {
            ObjectRetention.of(entry.getLock()).ifPresent(retention -> {
                xml.text("LockMode", retention.mode());
                xml.text("RetainUntilDate", HttpDates.toXml(retention.until()));
            });
            xml.text("LegalHold", entry.getLock().getLegalHold() ? "ON" : "OFF");
        }
    }
}
