package io.moorage.api.s3.body;

import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlWriter;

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
        FULL_OBJECT;

        /** Parses x-amz-checksum-type. @throws S3Exception InvalidRequest */
        public static Type parse(String header) {
            for (Type type : values()) {
                if (type.name().equalsIgnoreCase(header)) {
                    return type;
                }
            }
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "Value for x-amz-checksum-type header is invalid: '" + header
                            + "' must be COMPOSITE or FULL_OBJECT.");
        }
    }

    /** Writes the elements of an object's checksum, such as ChecksumCRC32 and ChecksumType. */
    public void write(XmlWriter xml) {
        writeValue(xml);
        xml.text("ChecksumType", type);
    }

    /** Writes the element of a part's checksum, which has no type. */
    public void writeValue(XmlWriter xml) {
        xml.text(algorithm.element(), value);
    }
}
