package io.moorage.api.s3.bucket;

import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.crds.SiteTypes.ReplicateTo;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * S3's ReplicationConfiguration as {@code spec.replicateTo}. The name of the Role is the site, and the one Rule names the target.
 * Elements that ask for anything but a copy of the whole bucket are refused, not ignored.
 */
final class ReplicationDocument {
    private static final String ROOT = "ReplicationConfiguration";
    private static final String ENABLED = "Enabled";
    private static final Pattern ROLE = Pattern.compile("arn:aws:iam::\\d*:role/([-a-z0-9]{1,63})");
    private static final Pattern BUCKET = Pattern.compile("arn:aws:s3:::([-.a-z0-9]{1,63})");

    private final XmlReader xml;
    private String role = "";
    private String bucket = "";
    private int rules;

    private ReplicationDocument(XmlReader xml) {
        this.xml = xml;
    }

    /** @throws S3Exception MalformedXML, InvalidArgument, NotImplemented */
    static ReplicateTo read(InputStream body) throws IOException {
        return XmlReader.read(body, ROOT, xml -> new ReplicationDocument(xml).readRoot());
    }

    private ReplicateTo readRoot() {
        xml.children(name -> {
            switch (name) {
                case "Role" -> role = xml.text().trim();
                case "Rule" -> {
                    require(++rules == 1, "More than one Rule");
                    xml.children(this::readRuleElement);
                }
                default -> throw XmlReader.unexpected(name);
            }
        });
        return new ReplicateTo(
                nameIn("Role", role, ROLE, "arn:aws:iam:::role/SITE, with a site of the StorageCluster"),
                nameIn("Bucket", bucket, BUCKET, "arn:aws:s3:::NAME"),
                null,
                null);
    }

    private void readRuleElement(String name) {
        switch (name) {
            case "ID", "Priority" -> xml.text();
            case "Status" -> require(xml.text().trim().equals(ENABLED), "A Rule that is not Enabled");
            case "Prefix" -> require(xml.text().isEmpty(), "A Prefix");
            case "Filter" ->
                xml.children(
                        child -> require(child.equals("Prefix") && xml.text().isEmpty(), "A Filter"));
            case "DeleteMarkerReplication", "ExistingObjectReplication" ->
                require(xml.fields("Status").trimmed("Status").equals(ENABLED), "Disabling " + name);
            case "Destination" ->
                xml.children(child -> {
                    require(child.equals("Bucket"), child);
                    bucket = xml.text().trim();
                });
            default -> require(false, name);
        }
    }

    private static void require(boolean isSupported, String feature) {
        if (!isSupported) {
            throw S3Exception.notImplemented(
                    feature + " is not implemented: one rule replicates the whole bucket, with deletions.");
        }
    }

    private static String nameIn(String element, String arn, Pattern pattern, String form) {
        Matcher matcher = pattern.matcher(arn);
        if (!matcher.matches()) {
            throw S3Exception.invalidArgument(element + " must be " + form + ".", element, arn);
        }
        return matcher.group(1);
    }

    static XmlDocument of(ReplicateTo target, String source) {
        return xml -> xml.root(ROOT, () -> {
            xml.text("Role", "arn:aws:iam:::role/" + target.site());
            xml.element("Rule", () -> {
                xml.text("ID", target.site());
                xml.text("Priority", 1);
                xml.element("Filter", () -> {});
                xml.text("Status", ENABLED);
                xml.element(
                        "Destination",
                        () -> xml.text(
                                "Bucket", "arn:aws:s3:::" + Objects.requireNonNullElse(target.volume(), source)));
                xml.element("DeleteMarkerReplication", () -> xml.text("Status", ENABLED));
            });
        });
    }
}
