package io.moorage.it.importing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import io.moorage.it.access.RightsProbe;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Asks two stores the same questions about a bucket, and requires equal answers, except for the differences that the manual lists. */
@NullMarked
record StoreComparison(RightsProbe source, RightsProbe copy) {
    private static final Pattern LISTED = Pattern.compile("<(Version|DeleteMarker)>(.*?)</\\1>");

    private static final Pattern COMPARED_HEADERS = Pattern.compile(
            "etag|last-modified|content-(type|length|language|disposition|range)|cache-control|expires"
                    + "|x-amz-(meta-.*|storage-class|tagging-count|version-id|checksum-(?!type).*|object-lock-.*|server-side-encryption|mp-parts-count)");

    /** @param description everything else that the listing says */
    record ListedVersion(String key, String id, boolean isMarker, String description) {}

    /** Returns the number of versions. */
    int compare(String bucket, String volume) throws IOException, InterruptedException {
        List<ListedVersion> versions = list(source, bucket);
        assertThat(list(copy, volume)).as("the versions of " + volume).containsExactlyElementsOf(versions);
        for (ListedVersion version : versions) {
            if (!version.isMarker && !version.key.startsWith("many/")) {
                assertThat(describe(copy, volume, version))
                        .as("%s in %s", version, volume)
                        .isEqualTo(describe(source, bucket, version));
            }
        }
        return versions.size();
    }

    static List<ListedVersion> list(RightsProbe store, String bucket) throws IOException, InterruptedException {
        List<ListedVersion> versions = new ArrayList<>();
        for (String position = ""; ; ) {
            HttpResponse<String> page = store.send("GET", "/" + bucket + "?versions&encoding-type=url" + position);
            assertThat(page.statusCode()).as(page.body()).isEqualTo(200);
            LISTED.matcher(page.body()).results().map(StoreComparison::listed).forEach(versions::add);
            if (texts(page.body(), "IsTruncated").equals(List.of("false"))) {
                return versions;
            }
            position = "&key-marker="
                    + PercentCoding.encode(PercentCoding.decodeQuery(
                            texts(page.body(), "NextKeyMarker").getFirst())) + "&version-id-marker="
                    + texts(page.body(), "NextVersionIdMarker").getFirst();
        }
    }

    private static ListedVersion listed(MatchResult found) {
        String item = found.group(2).replaceAll("&#34;|&quot;|\"", "");
        boolean isMarker = found.group(1).equals("DeleteMarker");
        return new ListedVersion(
                PercentCoding.decodeQuery(texts(item, "Key").getFirst()),
                texts(item, "VersionId").getFirst(),
                isMarker,
                Instant.parse(texts(item, "LastModified").getFirst()) + " "
                        + texts(item, isMarker ? "IsLatest" : "IsLatest|ETag|Size|StorageClass").stream()
                                .sorted()
                                .toList());
    }

    private static Map<String, String> describe(RightsProbe store, String bucket, ListedVersion version)
            throws IOException, InterruptedException {
        String target = DrawnChanges.target(bucket, version.key) + "?versionId=" + version.id;
        HttpResponse<String> object = store.send("GET", target, "", Map.of("x-amz-checksum-mode", "ENABLED"));
        Map<String, String> facts = headers(object);
        facts.put("content", object.statusCode() + " " + Hashing.sha256().hashString(object.body(), UTF_8));
        facts.put(
                "tags",
                texts(store.send("GET", target + "&tagging").body(), "Key|Value").stream()
                        .sorted()
                        .toList()
                        .toString());
        if (facts.getOrDefault("etag", "").contains("-")) {
            facts.put(
                    "first part",
                    headers(store.send("HEAD", target + "&partNumber=1")).get("content-length"));
        }
        // A version that never had a hold shows OFF beside its retention, and a null version shows its id.
        facts.remove("x-amz-object-lock-legal-hold", "OFF");
        facts.remove("x-amz-version-id", "null");
        facts.computeIfPresent(
                "x-amz-object-lock-retain-until-date",
                (name, time) -> Instant.parse(time).toString());
        if (version.key.endsWith("/")) {
            facts.remove("x-amz-server-side-encryption");
        }
        return facts;
    }

    private static Map<String, String> headers(HttpResponse<String> answer) {
        Map<String, String> headers = new TreeMap<>();
        answer.headers()
                .map()
                .forEach((name, values) -> headers.put(Ascii.toLowerCase(name), String.join(",", values)));
        headers.keySet().removeIf(name -> !COMPARED_HEADERS.matcher(name).matches());
        return headers;
    }

    /** Returns the texts of all elements with some names. */
    static List<String> texts(String document, String names) {
        return Pattern.compile("<(?:" + names + ")>([^<]*)<")
                .matcher(document)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
