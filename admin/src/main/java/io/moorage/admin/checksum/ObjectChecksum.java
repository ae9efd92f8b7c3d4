package io.moorage.admin.checksum;

/**
 * The x-amz-checksum-* of an object or a part.
 *
 * @param value base64; a composite one ends with a dash and the number of parts
 */
public record ObjectChecksum(ChecksumAlgorithm algorithm, Type type, String value) {

    /** What the checksum of a multipart object covers (Amazon S3 user guide, "Checking object integrity"). */
    public enum Type {
        /** The checksums of the parts. */
        COMPOSITE,
        /** All bytes of the object. */
        FULL_OBJECT
    }
}
