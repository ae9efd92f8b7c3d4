package io.moorage.api.s3.bucket;

import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tags of a bucket or an object, sorted by key (Amazon S3 user guide, "Categorizing your objects using tags").
 * Immutable.
 */
public record Tags(Map<String, String> tags) {
    public static final int MAX_OF_OBJECT = 10;
    public static final int MAX_OF_BUCKET = 50;

    private static final int MAX_KEY_LENGTH = 128;
    private static final int MAX_VALUE_LENGTH = 256;

    public static final Tags NONE = new Tags(Map.of());

    public Tags {
        tags = Collections.unmodifiableMap(new TreeMap<>(tags));
    }

    public int size() {
        return tags.size();
    }

    /**
     * Parses x-amz-tagging, which has the form of a query string.
     *
     * @throws S3Exception InvalidTag, InvalidArgument
     */
    public static Tags parseHeader(String header) {
        Query query;
        try {
            query = Query.parse(header);
        } catch (S3Exception e) {
            throw S3Exception.invalidArgument(
                    "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query parameters without"
                            + " tag name duplicates.",
                    "x-amz-tagging",
                    header);
        }
        Map<String, String> tags = new TreeMap<>();
        query.parameters().forEach(parameter -> add(tags, parameter.name(), parameter.value(), MAX_OF_OBJECT));
        return new Tags(tags);
    }

    /** The inverse of {@link #parseHeader}. */
    public String toHeader() {
        return ObjectRecords.encodeTags(tags);
    }

    /** Reads a Tagging document. @param max number of tags @throws S3Exception MalformedXML, InvalidTag */
    public static Tags read(InputStream body, int max) throws IOException {
        return XmlReader.read(body, "Tagging", xml -> {
            Tags[] tags = {null};
            xml.children(name -> {
                if (!name.equals("TagSet") || tags[0] != null) {
                    throw XmlReader.unexpected(name);
                }
                tags[0] = readSet(xml, max);
            });
            if (tags[0] == null) {
                throw XmlReader.malformed("Tagging must have a TagSet");
            }
            return tags[0];
        });
    }

    /** Reads the Tag elements of the open element. */
    static Tags readSet(XmlReader xml, int max) {
        Map<String, String> tags = new TreeMap<>();
        xml.children(name -> {
            if (!name.equals("Tag")) {
                throw XmlReader.unexpected(name);
            }
            Map.Entry<String, String> tag = xml.tag();
            add(tags, tag.getKey(), tag.getValue(), max);
        });
        return new Tags(tags);
    }

    /** The Tagging document. */
    public XmlDocument document() {
        return xml -> xml.root("Tagging", () -> xml.element("TagSet", () -> tags.forEach(xml::tag)));
    }

    private static void add(Map<String, String> tags, String key, String value, int max) {
        if (key.isEmpty() || key.codePointCount(0, key.length()) > MAX_KEY_LENGTH) {
            throw invalid(
                    "The TagKey you have provided is invalid: it must have 1 to " + MAX_KEY_LENGTH + " characters",
                    key);
        }
        if (value.codePointCount(0, value.length()) > MAX_VALUE_LENGTH) {
            throw invalid(
                    "The TagValue you have provided is invalid: it may have up to " + MAX_VALUE_LENGTH + " characters",
                    key);
        }
        if (key.startsWith("aws:")) {
            throw invalid("System tags cannot be added/updated by requester", key);
        }
        if (!isLegal(key) || !isLegal(value)) {
            throw invalid(
                    "The tag provided was not a valid tag: use only letters, digits, blanks and + - = . _ : / @", key);
        }
        if (tags.put(key, value) != null) {
            throw invalid("Cannot provide multiple Tags with the same key", key);
        }
        if (tags.size() > max) {
            throw invalid("There can be at most " + max + " tags", key);
        }
    }

    private static boolean isLegal(String text) {
        return text.codePoints()
                .allMatch(c -> Character.isLetterOrDigit(c)
                        || Character.isSpaceChar(c)
                        || Character.getType(c) == Character.NON_SPACING_MARK
                        || Character.getType(c) == Character.COMBINING_SPACING_MARK
                        || c < 128 && "+-=._:/@".indexOf(c) >= 0);
    }

    private static S3Exception invalid(String message, String key) {
        return new S3Exception(S3ErrorCode.INVALID_TAG, message).with("TagKey", key);
    }
}
