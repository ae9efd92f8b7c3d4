package io.moorage.api.s3.body;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlWriter;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.NullMarked;

/** Reads checksums from the headers of requests, and writes them into documents. Malformed values throw {@link S3Exception}. */
@NullMarked
public final class ChecksumFields {
    private ChecksumFields() {}

    /** Parses x-amz-checksum-algorithm, in any case. */
    public static ChecksumAlgorithm algorithm(String name) {
        for (ChecksumAlgorithm algorithm : ChecksumAlgorithm.values()) {
            if (algorithm.name().equalsIgnoreCase(name)) {
                return algorithm;
            }
        }
        throw new S3Exception(
                S3ErrorCode.INVALID_REQUEST,
                "Checksum algorithm provided is unsupported: '" + name
                        + "'. Please try again with any of the valid types: "
                        + Arrays.toString(ChecksumAlgorithm.values()));
    }

    /** Parses x-amz-checksum-type, in any case. */
    public static ObjectChecksum.Type type(String header) {
        for (ObjectChecksum.Type type : ObjectChecksum.Type.values()) {
            if (type.name().equalsIgnoreCase(header)) {
                return type;
            }
        }
        throw new S3Exception(
                S3ErrorCode.INVALID_REQUEST,
                "Value for x-amz-checksum-type header is invalid: '" + header + "' must be COMPOSITE or FULL_OBJECT.");
    }

    /** Decodes a value in base64, which must have the algorithm's length. */
    static byte[] decode(ChecksumAlgorithm algorithm, String base64) {
        try {
            byte[] value = Base64.getDecoder().decode(base64.trim());
            if (value.length == algorithm.length()) {
                return value;
            }
        } catch (IllegalArgumentException e) {
            // Reported below.
        }
        throw new S3Exception(
                S3ErrorCode.BAD_DIGEST,
                "Value for " + algorithm.header() + " header is invalid: '" + base64 + "' must be base64 of "
                        + algorithm.length() + " bytes.");
    }

    /** Writes the elements of an object's checksum, such as ChecksumCRC32 and ChecksumType. */
    public static void write(XmlWriter xml, ObjectChecksum checksum) {
        writeValue(xml, checksum);
        xml.text("ChecksumType", checksum.type());
    }

    /** Writes the element of a part's checksum, which has no type. */
    public static void writeValue(XmlWriter xml, ObjectChecksum checksum) {
        xml.text(checksum.algorithm().element(), checksum.value());
    }
}
