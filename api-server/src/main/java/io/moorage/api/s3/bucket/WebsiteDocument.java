package io.moorage.api.s3.bucket;

import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlReader.Fields;
import io.moorage.crds.BucketAccessTypes.BucketWebsite;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reads and writes the XML of a {@link BucketWebsite}. */
@NullMarked
public final class WebsiteDocument {
    private static final Fields NONE = new Fields(Map.of());

    private WebsiteDocument() {}

    /** Throws MalformedXML or InvalidArgument, and NotImplemented for routing rules. */
    public static BucketWebsite read(InputStream body) throws IOException {
        Map<String, Fields> parts = new HashMap<>();
        XmlReader.read(body, "WebsiteConfiguration", xml -> {
            xml.children(name -> {
                switch (name) {
                    case "IndexDocument" -> parts.put(name, xml.fields("Suffix"));
                    case "ErrorDocument" -> parts.put(name, xml.fields("Key"));
                    case "RedirectAllRequestsTo" -> parts.put(name, xml.fields("HostName", "Protocol"));
                    case "RoutingRules" ->
                        xml.children(rule -> {
                            throw S3Exception.notImplemented(
                                    "RoutingRules are not implemented; redirect single keys with x-amz-website-redirect-location.");
                        });
                    default -> throw XmlReader.unexpected(name);
                }
            });
            return parts;
        });
        Fields redirect = parts.get("RedirectAllRequestsTo");
        if (redirect != null) {
            if (parts.size() > 1) {
                throw S3Exception.invalidArgument(
                        "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.",
                        "RedirectAllRequestsTo",
                        "not null");
            }
            return new BucketWebsite(
                    null,
                    null,
                    checked(redirect, "HostName", BucketWebsite.HOST, "the name of a host"),
                    redirect.text("Protocol").isEmpty()
                            ? null
                            : checked(redirect, "Protocol", "https?", "http or https"));
        }
        Fields error = parts.get("ErrorDocument");
        return new BucketWebsite(
                checked(
                        parts.getOrDefault("IndexDocument", NONE),
                        "Suffix",
                        "[^/]{1,1024}",
                        "the name of the IndexDocument, without a slash"),
                error == null ? null : checked(error, "Key", ".{1,1024}", "the key of the ErrorDocument"),
                null,
                null);
    }

    private static String checked(Fields fields, String name, String pattern, String expected) {
        String value = fields.trimmed(name);
        if (!value.matches(pattern)) {
            throw S3Exception.invalidArgument(name + " must be " + expected, name, value);
        }
        return value;
    }

    static XmlDocument of(BucketWebsite website) {
        return xml -> xml.root("WebsiteConfiguration", () -> {
            Optional.ofNullable(website.redirectHost())
                    .ifPresent(host -> xml.element("RedirectAllRequestsTo", () -> {
                        xml.text("HostName", host);
                        xml.optional("Protocol", Optional.ofNullable(website.redirectProtocol()));
                    }));
            Optional.ofNullable(website.indexDocument())
                    .ifPresent(name -> xml.element("IndexDocument", () -> xml.text("Suffix", name)));
            Optional.ofNullable(website.errorDocument())
                    .ifPresent(key -> xml.element("ErrorDocument", () -> xml.text("Key", key)));
        });
    }
}
