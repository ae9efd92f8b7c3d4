package io.moorage.admin.checksum;

import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

/** Computes ETag and checksum of a multipart object from those of its parts, as AWS does, without reading any bytes. */
public final class MultipartDigests {
    /**
     * @param checksum of the part's bytes
     * @param size of the part in bytes
     */
    public record Part(byte[] checksum, long size) {}

    private MultipartDigests() {}

    /** MD5 of the parts' MD5s in hex, a dash, and the number of parts. */
    public static String etag(List<byte[]> md5s) {
        RunningChecksum digest = RunningChecksum.of("MD5");
        md5s.forEach(md5 -> digest.update(md5, 0, md5.length));
        return HexFormat.of().formatHex(digest.value()) + "-" + md5s.size();
    }

    /** @param parts in order */
    public static ObjectChecksum checksum(ChecksumAlgorithm algorithm, ObjectChecksum.Type type, List<Part> parts) {
        return new ObjectChecksum(
                algorithm,
                type,
                type == ObjectChecksum.Type.COMPOSITE ? composite(algorithm, parts) : fullObject(algorithm, parts));
    }

    /** Checksum of the parts' checksums, a dash, and the number of parts. */
    private static String composite(ChecksumAlgorithm algorithm, List<Part> parts) {
        RunningChecksum checksum = algorithm.start();
        parts.forEach(part -> checksum.update(part.checksum(), 0, part.checksum().length));
        return Base64.getEncoder().encodeToString(checksum.value()) + "-" + parts.size();
    }

    /** CRC of all bytes, combined from the CRCs of the parts. */
    static String fullObject(ChecksumAlgorithm algorithm, List<Part> parts) {
        CrcCombination crcs = CrcCombination.of(algorithm);
        long crc = 0;
        for (Part part : parts) {
            crc = crcs.combine(crc, toLong(part.checksum()), part.size());
        }
        return Base64.getEncoder().encodeToString(toBytes(crc, algorithm.length()));
    }

    private static long toLong(byte[] bytes) {
        long number = 0;
        for (byte b : bytes) {
            number = number << 8 | b & 0xff;
        }
        return number;
    }

    /** The lowest bytes of a number, big-endian. */
    static byte[] toBytes(long number, int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) (number >>> 8 * (length - 1 - i));
        }
        return bytes;
    }

    /**
     * Computes the CRC of a concatenation from the CRCs of its pieces: crc(A·B) = crc(A)·x^(8·|B|) mod P + crc(B).
     * Works for reflected CRCs that begin and end with all ones. The power is computed by squaring, in O(log |B|), as
     * in zlib's crc32_combine.
     */
    private static final class CrcCombination {
        private static final CrcCombination CRC32 = new CrcCombination(32, 0xEDB88320L);
        private static final CrcCombination CRC32C = new CrcCombination(32, 0x82F63B78L);
        private static final CrcCombination CRC64NVME = new CrcCombination(64, Crc64Nvme.POLYNOMIAL);

        private final int width;
        private final long polynomial;
        /** Element n is x^(2^n) mod P. */
        private final long[] powers = new long[64 + 3];

        /**
         * @param width in bits, at most 64
         * @param polynomial reflected, without its highest term
         */
        private CrcCombination(int width, long polynomial) {
            this.width = width;
            this.polynomial = polynomial;
            // In the reflected form the highest bit is the coefficient of x^0.
            powers[0] = 1L << width - 2;
            for (int n = 1; n < powers.length; n++) {
                powers[n] = multiply(powers[n - 1], powers[n - 1]);
            }
        }

        static CrcCombination of(ChecksumAlgorithm algorithm) {
            return switch (algorithm) {
                case CRC32 -> CRC32;
                case CRC32C -> CRC32C;
                case CRC64NVME -> CRC64NVME;
                default ->
                    throw new IllegalArgumentException(
                            algorithm + " of parts cannot be combined into one of the whole");
            };
        }

        /** @param secondLength bytes of the second piece */
        long combine(long first, long second, long secondLength) {
            long shift = 1L << width - 1;
            for (int bit = 0; secondLength >>> bit != 0 && bit < 64; bit++) {
                if ((secondLength >>> bit & 1) != 0) {
                    // A byte has 2^3 bits: bit n of the length stands for x^(2^(n + 3)).
                    shift = multiply(powers[bit + 3], shift);
                }
            }
            return multiply(shift, first) ^ second;
        }

        /** a·b mod P. */
        private long multiply(long a, long b) {
            long product = 0;
            long factor = b;
            for (long bit = 1L << width - 1; bit != 0; bit >>>= 1) {
                if ((a & bit) != 0) {
                    product ^= factor;
                }
                factor = (factor & 1) != 0 ? factor >>> 1 ^ polynomial : factor >>> 1;
            }
            return product;
        }
    }
}
