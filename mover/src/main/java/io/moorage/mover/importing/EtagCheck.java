package io.moorage.mover.importing;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.checksum.MultipartDigests;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.admin.checksum.RunningChecksum;
import io.moorage.mover.importing.SourceObjects.SourceHead;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Computes the ETag and the checksum of a version from its bytes, which are written to it in order. Not thread-safe. */
@NullMarked
final class EtagCheck extends OutputStream {
    /** What the source's ETag and checksum say about the bytes. */
    enum Verdict {
        RIGHT,
        WRONG,
        /** The ETag may be no digest of the bytes, and there is no checksum that can be computed. */
        UNKNOWN
    }

    private final SourceHead head;
    private final long size;
    private final List<Long> partSizes;

    /** The parts, or the whole content as one part. */
    private final List<Long> pieces;

    private final @Nullable ObjectChecksum expected;
    private final List<byte[]> md5s = new ArrayList<>();
    private final List<MultipartDigests.Part> checksums = new ArrayList<>();
    private RunningChecksum md5 = ChecksumAlgorithm.MD5.start();
    private @Nullable RunningChecksum checksum;
    private long bytesOfPiece;

    /** @param partSizes none if the version has no parts, or they are not known */
    EtagCheck(SourceHead head, long size, List<Long> partSizes) {
        this.head = head;
        this.size = size;
        this.partSizes = partSizes;
        this.pieces = partSizes.isEmpty() ? List.of(size) : partSizes;
        this.expected = head.checksum()
                .filter(sum -> !partSizes.isEmpty() || sum.type() == ObjectChecksum.Type.FULL_OBJECT)
                .orElse(null);
        this.checksum = expected == null ? null : expected.algorithm().start();
        endFullPieces();
    }

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        for (int done = 0; done < length; ) {
            int step = (int) Math.min(length - done, pieces.get(md5s.size()) - bytesOfPiece);
            md5.update(bytes, offset + done, step);
            if (checksum != null) {
                checksum.update(bytes, offset + done, step);
            }
            done += step;
            bytesOfPiece += step;
            endFullPieces();
        }
    }

    private void endFullPieces() {
        while (md5s.size() < pieces.size() && bytesOfPiece == pieces.get(md5s.size())) {
            md5s.add(md5.value());
            md5 = ChecksumAlgorithm.MD5.start();
            if (checksum != null && expected != null) {
                checksums.add(new MultipartDigests.Part(checksum.value(), bytesOfPiece));
                checksum = expected.algorithm().start();
            }
            bytesOfPiece = 0;
        }
    }

    /** Returns the ETag that S3 gives these bytes. This and the following methods need all bytes. */
    String computedEtag() {
        return partSizes.isEmpty() ? HexFormat.of().formatHex(md5s.getFirst()) : MultipartDigests.etag(md5s);
    }

    /** Returns the computed checksum if it is that of the source. Garage omits the type, and the number of parts of a composite one. */
    private Optional<ObjectChecksum> confirmedChecksum() {
        if (expected == null) {
            return Optional.empty();
        }
        ChecksumAlgorithm algorithm = expected.algorithm();
        String value = expected.value();
        Stream<ObjectChecksum> computed = partSizes.isEmpty()
                ? Stream.of(new ObjectChecksum(algorithm, expected.type(), base64(checksums.getFirst())))
                : Stream.of(ObjectChecksum.Type.values())
                        .filter(algorithm::supports)
                        .map(type -> MultipartDigests.checksum(algorithm, type, checksums));
        return computed.filter(
                        each -> each.value().equals(value) || each.value().startsWith(value + "-"))
                .findFirst();
    }

    private static String base64(MultipartDigests.Part part) {
        return Base64.getEncoder().encodeToString(part.checksum());
    }

    Verdict verdict() {
        if (computedEtag().equalsIgnoreCase(head.etag()) || confirmedChecksum().isPresent()) {
            return Verdict.RIGHT;
        }
        // Stores end an ETag with -1 to show that it is no MD5, and with a KMS it is none either.
        boolean isDigest = !head.traits().encryption().startsWith("aws:kms")
                && (partSizes.isEmpty() ? head.etag().matches("\\p{XDigit}{32}") : partSizes.size() > 1);
        return isDigest || expected != null ? Verdict.WRONG : Verdict.UNKNOWN;
    }

    /** Returns the MD5 of the whole content; empty if the version has parts. */
    Optional<byte[]> wholeMd5() {
        return partSizes.isEmpty() ? Optional.of(md5s.getFirst()) : Optional.empty();
    }

    /** Returns the source's ETag and checksum, as an entry stores them. A checksum that the bytes refute is left out. */
    ContentFacts facts() {
        Optional<ObjectChecksum> confirmed = confirmedChecksum();
        return new ContentFacts(
                size,
                Optional.of(head.etag()).filter(etag -> !partSizes.isEmpty() || !etag.equals(computedEtag())),
                expected == null ? head.checksum() : confirmed,
                partSizes,
                confirmed.isEmpty() || partSizes.isEmpty()
                        ? List.of()
                        : checksums.stream().map(EtagCheck::base64).toList());
    }
}
