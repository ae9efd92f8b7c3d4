package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlWriter;
import io.moorage.protocol.PercentCoding;
import java.util.List;

/**
 * The parameters that all listings of a bucket share.
 *
 * @param delimiter empty: none
 * @param max entries on the page, 0 to 1000
 * @param urlEncoded encoding-type=url: keys and prefixes in the response are percent-encoded
 */
public record ListParameters(String prefix, String delimiter, int max, boolean urlEncoded) {
    /** Largest page, whatever the client asks for. */
    public static final int MAX_PAGE = 1000;

    /**
     * @param maxParameter name of the parameter with the page size, such as max-keys
     * @throws S3Exception InvalidArgument
     */
    public static ListParameters of(S3Exchange exchange, String maxParameter) {
        String encoding = exchange.query("encoding-type").orElse("");
        if (!encoding.isEmpty() && !encoding.equals("url")) {
            throw S3Exception.invalidArgument(
                    "Invalid Encoding Method specified in Request", "encoding-type", encoding);
        }
        int max = exchange.query(maxParameter).orElse("").isEmpty()
                ? MAX_PAGE
                : exchange.head()
                        .query()
                        .integer(maxParameter, 0, Integer.MAX_VALUE)
                        .orElseThrow();
        return new ListParameters(
                exchange.query("prefix").orElse(""),
                exchange.query("delimiter").orElse(""),
                Math.min(max, MAX_PAGE),
                !encoding.isEmpty());
    }

    /** Returns the last entry that a marker may stand for. For a key that ends with "/", that is the file with its content. */
    String entryKeyOf(String marker) {
        boolean isCommonPrefix = !delimiter.isEmpty() && marker.indexOf(delimiter, prefix.length()) >= 0;
        return ObjectKeys.mayHaveFile(marker) && !isCommonPrefix ? ObjectKeys.fileOf(marker) : marker;
    }

    /** Encodes a key or prefix for the response. */
    public String encode(String text) {
        return urlEncoded ? PercentCoding.encodePath(text) : text;
    }

    public void writeDelimiter(XmlWriter xml) {
        if (!delimiter.isEmpty()) {
            xml.text("Delimiter", encode(delimiter));
        }
    }

    public void writeEncodingType(XmlWriter xml) {
        if (urlEncoded) {
            xml.text("EncodingType", "url");
        }
    }

    public void writeCommonPrefixes(XmlWriter xml, List<String> prefixes) {
        prefixes.forEach(common -> xml.element("CommonPrefixes", () -> xml.text("Prefix", encode(common))));
    }
}
