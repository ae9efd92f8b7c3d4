package io.moorage.console.files;

import io.moorage.console.web.ApiCalls;
import io.moorage.console.web.Href;
import io.moorage.console.web.Visit;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.w3c.dom.Element;
import org.w3c.dom.Node;

/**
 * A page of ListObjectVersions.
 *
 * @param versions sorted by key, with the newest version of each key first
 * @param nextKey key after which the next page begins; "" if this is the last one
 */
@NullMarked
public record ListedVersions(List<VersionRow> versions, List<String> directories, String nextKey) {
    /** The most that S3 lists at once. */
    static final int MAX_SIZE = 1000;

    /** A version of S3 versioning. */
    public record VersionRow(
            String key, String id, boolean isLatest, boolean isDeletion, long size, String modifiedAt) {}

    /** Lists the keys that begin with the path of an address. The parameters are further ones of the S3 request. */
    static ListedVersions get(Visit visit, FileAddress prefix, int size, String... parameters) throws IOException {
        String target = Href.to(
                Href.bucket(prefix.volume()) + "?versions&encoding-type=url&max-keys=" + size, "prefix", prefix.path());
        Element root = ApiCalls.xml(visit.api().call(visit.api().request("GET", Href.to(target, parameters))));
        List<VersionRow> versions = new ArrayList<>();
        List<String> directories = new ArrayList<>();
        for (Node node = root.getFirstChild(); node != null; node = node.getNextSibling()) {
            boolean isDeletion = node.getNodeName().equals("DeleteMarker");
            if (isDeletion || node.getNodeName().equals("Version")) {
                Element version = (Element) node;
                versions.add(new VersionRow(
                        key(version, "Key"),
                        ApiCalls.text(version, "VersionId"),
                        ApiCalls.text(version, "IsLatest").equals("true"),
                        isDeletion,
                        isDeletion ? 0 : Long.parseLong(ApiCalls.text(version, "Size")),
                        ApiCalls.text(version, "LastModified")));
            } else if (node.getNodeName().equals("CommonPrefixes")) {
                directories.add(key((Element) node, "Prefix"));
            }
        }
        return new ListedVersions(versions, directories, key(root, "NextKeyMarker"));
    }

    /** Returns the newest versions of a file. Its key sorts before all longer keys, so they lead the listing. */
    static List<VersionRow> ofFile(Visit visit, FileAddress file, int limit) throws IOException {
        return get(visit, file, limit).versions.stream()
                .filter(version -> version.key.equals(file.path()))
                .toList();
    }

    /** Returns the keys and the directories of this page. */
    Stream<String> names() {
        return Stream.concat(versions.stream().map(VersionRow::key).distinct(), directories.stream());
    }

    private static String key(Element parent, String name) {
        return PercentCoding.decodeQuery(ApiCalls.text(parent, name));
    }
}
