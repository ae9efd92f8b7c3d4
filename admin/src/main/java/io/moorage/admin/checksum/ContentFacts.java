package io.moorage.admin.checksum;

import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.PartSizes;
import io.moorage.protocol.v1.Entry;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * What S3 knows about an object's bytes beyond their MD5. Stored in one attribute, for example
 * "size=12;etag=9bb5…-2;checksum=CRC32:COMPOSITE:AAAA-2;parts=6x2;sums=AAAA,AAAB". Other APIs may change the bytes
 * without updating it, so that it is valid only while the size matches.
 *
 * @param size plain size in bytes
 * @param etag without quotes; empty: the MD5 is the ETag
 * @param partSizes in bytes; empty: no parts, or too many different sizes for the attribute
 * @param partChecksums base64; empty: none, or too many for the attribute
 */
public record ContentFacts(
        long size,
        Optional<String> etag,
        Optional<ObjectChecksum> checksum,
        List<Long> partSizes,
        List<String> partChecksums) {
    /** Name of the attribute. The store drops attributes named "digest.*" when another API appends to the entry. */
    public static final String ATTRIBUTE = "digest.s3";

    /** Leaves most of an entry's 16 KiB of attributes to the others. */
    private static final int MAX_PARTS_LENGTH = 4096;

    public ContentFacts {
        partSizes = List.copyOf(partSizes);
        partChecksums = List.copyOf(partChecksums);
    }

    /** Facts about bytes that were uploaded in one piece. */
    public ContentFacts(long size, Optional<ObjectChecksum> checksum) {
        this(size, Optional.empty(), checksum, List.of(), List.of());
    }

    /** Returns empty if an entry has none, or if another API has changed its content since. */
    public static Optional<ContentFacts> of(Entry entry) {
        return ObjectRecords.attribute(entry, ATTRIBUTE)
                .flatMap(ContentFacts::decode)
                .filter(facts -> facts.size() == EntryEncryption.plainSize(entry));
    }

    /** Returns the ETag that was stored with an entry, without quotes; empty if its writer knew no MD5. */
    public static Optional<String> storedEtag(Entry entry) {
        return of(entry)
                .flatMap(ContentFacts::etag)
                .or(() -> entry.getDigestsList().stream()
                        .filter(digest -> digest.getAlgorithm().equals(ObjectRecords.MD5))
                        .findFirst()
                        .map(digest ->
                                HexFormat.of().formatHex(digest.getValue().toByteArray())));
    }

    /** Whether an entry needs the attribute at all. */
    public boolean isWorthStoring() {
        return etag.isPresent() || checksum.isPresent();
    }

    public ContentFacts withEtag(String other) {
        return new ContentFacts(size, Optional.of(other), checksum, partSizes, partChecksums);
    }

    /** @param part from 1 */
    public Optional<ObjectChecksum> partChecksum(int part) {
        return partChecksums.size() == partSizes.size() && part <= partChecksums.size()
                ? checksum.map(
                        whole -> new ObjectChecksum(whole.algorithm(), whole.type(), partChecksums.get(part - 1)))
                : Optional.empty();
    }

    public String encode() {
        StringBuilder text = new StringBuilder("size=").append(size);
        etag.ifPresent(tag -> text.append(";etag=").append(tag));
        checksum.ifPresent(sum -> text.append(";checksum=")
                .append(sum.algorithm())
                .append(':')
                .append(sum.type())
                .append(':')
                .append(sum.value()));
        String parts = PartSizes.encode(partSizes);
        if (!partSizes.isEmpty() && parts.length() <= MAX_PARTS_LENGTH) {
            text.append(";parts=").append(parts);
            String sums = String.join(",", partChecksums);
            if (!sums.isEmpty() && parts.length() + sums.length() <= MAX_PARTS_LENGTH) {
                text.append(";sums=").append(sums);
            }
        }
        return text.toString();
    }

    /** Empty if the text is malformed. */
    public static Optional<ContentFacts> decode(String text) {
        long size = -1;
        Optional<String> etag = Optional.empty();
        Optional<ObjectChecksum> checksum = Optional.empty();
        List<Long> parts = List.of();
        List<String> sums = List.of();
        try {
            for (String field : text.split(";")) {
                int equals = field.indexOf('=');
                String value = field.substring(equals + 1);
                switch (field.substring(0, Math.max(0, equals))) {
                    case "size" -> size = Long.parseLong(value);
                    case "etag" -> etag = Optional.of(value);
                    case "checksum" -> checksum = Optional.of(decodeChecksum(value));
                    case "parts" -> parts = PartSizes.decode(value);
                    case "sums" -> sums = List.of(value.split(","));
                    default -> {
                        // Written by a later version of Moorage.
                    }
                }
            }
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
        return size < 0 ? Optional.empty() : Optional.of(new ContentFacts(size, etag, checksum, parts, sums));
    }

    private static ObjectChecksum decodeChecksum(String text) {
        String[] fields = text.split(":", 3);
        if (fields.length != 3) {
            throw new IllegalArgumentException(text);
        }
        return new ObjectChecksum(
                ChecksumAlgorithm.valueOf(fields[0]), ObjectChecksum.Type.valueOf(fields[1]), fields[2]);
    }
}
