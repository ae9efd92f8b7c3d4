package io.moorage.admin.checksum;

import java.util.Locale;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/** The algorithms of x-amz-checksum-* (Amazon S3 user guide, "Checking object integrity"). */
public enum ChecksumAlgorithm {
    CRC32(4),
    CRC32C(4),
    CRC64NVME(8),
    SHA1(20),
    SHA256(32),
    SHA512(64),
    MD5(16),
    XXHASH64(8),
    XXHASH3(8),
    XXHASH128(16);

    private final int length;

    ChecksumAlgorithm(int length) {
        this.length = length;
    }

    /** Length of a value in bytes. */
    public int length() {
        return length;
    }

    /** The header or trailer that carries a value, in lower case. */
    public String header() {
        return "x-amz-checksum-" + name().toLowerCase(Locale.ROOT);
    }

    /** The XML element that carries a value. */
    public String element() {
        return "Checksum" + name();
    }

    /** Whether AWS offers this type of checksum for multipart objects. */
    public boolean supports(ObjectChecksum.Type type) {
        return switch (this) {
            case CRC64NVME -> type == ObjectChecksum.Type.FULL_OBJECT;
            case SHA1, SHA256, SHA512, MD5, XXHASH64, XXHASH3, XXHASH128 -> type == ObjectChecksum.Type.COMPOSITE;
            case CRC32, CRC32C -> true;
        };
    }

    /** The type for multipart uploads that name none. */
    public ObjectChecksum.Type defaultType() {
        return this == CRC64NVME ? ObjectChecksum.Type.FULL_OBJECT : ObjectChecksum.Type.COMPOSITE;
    }

    public RunningChecksum start() {
        return switch (this) {
            case CRC32 -> RunningChecksum.of(new CRC32(), length);
            case CRC32C -> RunningChecksum.of(new CRC32C(), length);
            case CRC64NVME -> RunningChecksum.of(new Crc64Nvme(), length);
            case SHA1 -> RunningChecksum.of("SHA-1");
            case SHA256 -> RunningChecksum.of("SHA-256");
            case SHA512 -> RunningChecksum.of("SHA-512");
            case MD5 -> RunningChecksum.of("MD5");
            case XXHASH64 -> XxHashes.xxh64();
            case XXHASH3 -> XxHashes.xxh3();
            case XXHASH128 -> XxHashes.xxh128();
        };
    }

    /** Finds the algorithm of a header or trailer. */
    public static Optional<ChecksumAlgorithm> ofHeader(String name) {
        for (ChecksumAlgorithm algorithm : values()) {
            if (algorithm.header().equalsIgnoreCase(name)) {
                return Optional.of(algorithm);
            }
        }
        return Optional.empty();
    }
}
