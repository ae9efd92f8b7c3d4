package io.moorage.api.s3.object;

import io.moorage.admin.checksum.ContentFacts;
import io.moorage.api.http.ByteRange;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.encryption.CustomerKey;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.ReadConditions;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.EntryReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** GetObject and HeadObject. Thread-safe. */
public final class ObjectReads {
    private static final int MAX_PART_NUMBER = 10_000;
    /** Headers that a signed request can override with parameters named response-*. */
    private static final List<String> OVERRIDABLE = List.of(
            "Content-Type", "Content-Language", "Expires", "Cache-Control", "Content-Disposition", "Content-Encoding");

    private final ObjectEncryption encryption;
    private final RcloneDigests digests;

    public ObjectReads(ObjectEncryption encryption) {
        this.encryption = encryption;
        this.digests = new RcloneDigests(encryption);
    }

    public void get(S3Exchange exchange, Bucket bucket) throws IOException {
        try (EntryReader reader = ObjectLookup.open(exchange, bucket)) {
            ByteRange range = respondHeaders(exchange, bucket, new StoredObject(reader.entry()));
            EntryReader plain = encryption.decrypt(reader, CustomerKey.ofObject(exchange.headers()));
            exchange.http().download(plain, range.offset(), range.length());
        }
    }

    public void head(S3Exchange exchange, Bucket bucket) throws IOException {
        StoredObject object = ObjectLookup.find(exchange, bucket);
        respondHeaders(exchange, bucket, object);
        digests.addTo(exchange, bucket, object);
    }

    /** Checks key and conditions, and sets status and headers. @return the bytes to send */
    private ByteRange respondHeaders(S3Exchange exchange, Bucket bucket, StoredObject object) {
        ObjectEncryption.checkRead(exchange.headers());
        Optional<CustomerKey> customer = CustomerKey.ofObject(exchange.headers());
        Optional<EncryptionInfo> encrypted = encryption.check(object.entry(), customer);
        checkConditions(exchange, object);
        Optional<Integer> partNumber = exchange.head().query().integer("partNumber", 1, MAX_PART_NUMBER);
        Optional<ByteRange> range =
                partNumber.isPresent() ? part(exchange, object, partNumber.get()) : range(exchange, object);
        object.setHeaders(exchange, bucket);
        encrypted.ifPresent(
                info -> ObjectEncryption.responseHeaders(info, customer).forEach(exchange::setHeader));
        object.setExpiration(exchange, bucket);
        overrideHeaders(exchange);
        range.ifPresent(part -> {
            exchange.respond(206);
            exchange.setHeader("Content-Range", part.contentRange(object.size()));
        });
        ByteRange bytes = range.orElse(new ByteRange(0, object.size()));
        if (exchange.header("x-amz-checksum-mode")
                .filter(mode -> mode.equalsIgnoreCase("ENABLED"))
                .isPresent()) {
            setChecksum(exchange, object, partNumber, bytes.length() == object.size());
        }
        exchange.context().res().setContentLengthLong(bytes.length());
        return bytes;
    }

    private static void checkConditions(S3Exchange exchange, StoredObject object) {
        try {
            ReadConditions.of(exchange.headers(), "").check(object.quotedEtag(), object.lastModified());
        } catch (S3Exception e) {
            if (e.code() == S3ErrorCode.NOT_MODIFIED) {
                e.header("ETag", object.quotedEtag())
                        .header("Last-Modified", HttpDates.toHeader(object.lastModified()));
                // Caches refresh these from a 304 (RFC 9110 §15.4.5).
                for (String header : List.of("Cache-Control", "Expires")) {
                    object.attribute(StoredObject.STORED_HEADERS.get(header))
                            .ifPresent(value -> e.header(header, value));
                }
            }
            throw e;
        }
    }

    /** Sets the checksum of the object or of the part. Other ranges have none. */
    private static void setChecksum(
            S3Exchange exchange, StoredObject object, Optional<Integer> partNumber, boolean whole) {
        Optional<ContentFacts> facts = object.facts();
        if (whole) {
            facts.flatMap(ContentFacts::checksum).ifPresent(exchange::setChecksum);
        } else if (partNumber.isPresent()) {
            facts.flatMap(known -> known.partChecksum(partNumber.get())).ifPresent(exchange::setChecksum);
        }
    }

    /** The bytes of a part; empty: the whole object. @throws S3Exception InvalidPart if there is no such part */
    private static Optional<ByteRange> part(S3Exchange exchange, StoredObject object, int number) {
        if (exchange.header("Range").isPresent()) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST, "Cannot specify both Range header and partNumber query parameter");
        }
        List<Long> sizes = object.facts().map(ContentFacts::partSizes).orElse(List.of());
        int parts = Math.max(1, sizes.size());
        if (number > parts) {
            throw new S3Exception(S3ErrorCode.INVALID_PART, "The requested partnumber is not satisfiable")
                    .with("PartNumberRequested", Integer.toString(number))
                    .with("ActualPartCount", Integer.toString(parts));
        }
        if (sizes.isEmpty()) {
            return Optional.empty();
        }
        exchange.setHeader("x-amz-mp-parts-count", Integer.toString(parts));
        long offset =
                sizes.subList(0, number - 1).stream().mapToLong(Long::longValue).sum();
        long length = sizes.get(number - 1);
        return length == 0 ? Optional.empty() : Optional.of(new ByteRange(offset, length));
    }

    /** The range of the Range header, unless If-Range does not hold (RFC 9110 §13.1.5). Empty: the whole object. */
    private static Optional<ByteRange> range(S3Exchange exchange, StoredObject object) {
        Optional<String> condition = exchange.header("If-Range");
        if (condition.isPresent()) {
            Optional<Instant> date = HttpDates.parse(condition.get());
            boolean holds = date.isPresent()
                    ? date.get().getEpochSecond() == object.lastModified().getEpochSecond()
                    : condition.get().equals(object.quotedEtag());
            if (!holds) {
                return Optional.empty();
            }
        }
        return range(exchange.header("Range").orElse(null), object.size());
    }

    /** @throws S3Exception InvalidRange if the object has no byte of the range */
    static Optional<ByteRange> range(String header, long size) {
        Optional<ByteRange> range = ByteRange.parse(header, size);
        if (range.isPresent() && range.get().length() == 0) {
            throw new S3Exception(S3ErrorCode.INVALID_RANGE)
                    .with("RangeRequested", header)
                    .with("ActualObjectSize", Long.toString(size))
                    .header("Content-Range", range.get().contentRange(size));
        }
        return range;
    }

    private static void overrideHeaders(S3Exchange exchange) {
        for (String header : OVERRIDABLE) {
            String parameter = "response-" + header.toLowerCase(Locale.ROOT);
            exchange.query(parameter).ifPresent(value -> {
                if (exchange.principal().isAnonymous()) {
                    throw new S3Exception(
                            S3ErrorCode.INVALID_REQUEST,
                            "Request specific response headers cannot be used for anonymous GET requests.");
                }
                if (value.chars().anyMatch(c -> c < 0x20 || c == 0x7f)) {
                    throw S3Exception.invalidArgument("Header value cannot be represented", parameter, value);
                }
                exchange.setHeaderVerbatim(header, value, StandardCharsets.UTF_8);
            });
        }
    }
}
