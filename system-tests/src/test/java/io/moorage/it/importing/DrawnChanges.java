package io.moorage.it.importing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.moorage.it.access.RightsProbe;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Changes the buckets of a MinIO as applications would, from a seed. Not thread-safe. */
@NullMarked
final class DrawnChanges {
    static final List<String> BUCKETS = List.of("plain", "history", "toggled", "locked", "sealed", "system");

    static final List<String> KEYS = List.of(
            "a",
            "a b+c",
            "a-b",
            "dir/",
            "dir/x",
            "dir/y/z",
            "e\u0301",
            "\u00e9",
            "\uD83D\uDE00",
            "\uFF21",
            "100%&<x>",
            "public/page");

    private static final List<Integer> SIZES = List.of(0, 1, 5, 5, 5, 300, 300, 65_536, 70_000, 1_200_000);
    private static final int PART_BYTES = 5 << 20;

    private final RightsProbe store;
    private final SplittableRandom random;

    /** The targets of versions that were written, with their ids. */
    private final List<String> versions = new ArrayList<>();

    DrawnChanges(RightsProbe store, SplittableRandom random) {
        this.store = store;
        this.random = random;
    }

    static String target(String bucket, String key) {
        return "/" + bucket + "/" + PercentCoding.encodePath(key);
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** The store may refuse a change, for example because of a lock. */
    void change() throws IOException, InterruptedException {
        String target = target(pick(BUCKETS), pick(KEYS));
        String version = versions.isEmpty() ? target + "?versionId=null" : pick(versions);
        Map<String, String> bypass = Map.of("x-amz-bypass-governance-retention", "true");
        switch (random.nextInt(16)) {
            case 0, 1 -> note(target, store.send("DELETE", target));
            case 2, 3 -> store.send("DELETE", version, "", version.startsWith("/locked/") ? bypass : Map.of());
            case 4, 5 ->
                store.send(
                        "PUT",
                        version + "&tagging",
                        "<Tagging><TagSet><Tag><Key>k</Key><Value>" + text(3) + " x</Value></Tag></TagSet></Tagging>",
                        Map.of());
            case 6 ->
                store.send(
                        "PUT",
                        lockedVersion() + "&legal-hold",
                        "<LegalHold><Status>" + pick(List.of("ON", "OFF")) + "</Status></LegalHold>",
                        Map.of());
            case 7 ->
                store.send(
                        "PUT",
                        lockedVersion() + "&retention",
                        "<Retention><Mode>" + mode() + "</Mode><RetainUntilDate>" + until()
                                + "</RetainUntilDate></Retention>",
                        bypass);
            case 8 -> setVersioning("toggled", pick(List.of("Enabled", "Suspended")));
            default -> put(target, target.endsWith("/") ? 0 : pick(SIZES));
        }
    }

    private String lockedVersion() {
        List<String> locked = versions.stream()
                .filter(version -> version.startsWith("/locked/"))
                .toList();
        return locked.isEmpty() ? "/locked/a?versionId=null" : pick(locked);
    }

    void setVersioning(String bucket, String status) throws IOException, InterruptedException {
        String document = "<VersioningConfiguration><Status>" + status + "</Status></VersioningConfiguration>";
        assertThat(store.send("PUT", "/" + bucket + "?versioning", document, Map.of())
                        .statusCode())
                .isEqualTo(200);
    }

    void put(String target, int size) throws IOException, InterruptedException {
        String content = text(size);
        Map<String, String> headers = headers(target);
        if (random.nextInt(3) == 0) {
            headers.put("x-amz-checksum-sha256", sha256(content));
        }
        HttpResponse<String> answer = store.send("PUT", target, content, headers);
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        note(target, answer);
    }

    /** Uploads an object in parts of different sizes. */
    void putParts(String target, int parts) throws IOException, InterruptedException {
        Map<String, String> headers = headers(target);
        boolean hasChecksum = random.nextBoolean();
        if (hasChecksum) {
            headers.put("x-amz-checksum-algorithm", "SHA256");
        }
        String upload = "uploadId="
                + StoreComparison.texts(
                                store.send("POST", target + "?uploads", "", headers)
                                        .body(),
                                "UploadId")
                        .getFirst();
        StringBuilder completion = new StringBuilder("<CompleteMultipartUpload>");
        for (int part = 1; part <= parts; part++) {
            String content = text(part < parts ? PART_BYTES + random.nextInt(1000) : 1 + random.nextInt(100_000));
            HttpResponse<String> answer = store.send(
                    "PUT",
                    target + "?partNumber=" + part + "&" + upload,
                    content,
                    hasChecksum ? Map.of("x-amz-checksum-sha256", sha256(content)) : Map.of());
            completion.append("<Part><PartNumber>%d</PartNumber><ETag>%s</ETag>%s</Part>"
                    .formatted(
                            part,
                            answer.headers().firstValue("ETag").orElseThrow(),
                            hasChecksum ? "<ChecksumSHA256>" + sha256(content) + "</ChecksumSHA256>" : ""));
        }
        HttpResponse<String> answer =
                store.send("POST", target + "?" + upload, completion + "</CompleteMultipartUpload>", Map.of());
        assertThat(answer.body()).contains("CompleteMultipartUploadResult");
        note(target, answer);
    }

    private Map<String, String> headers(String target) {
        Map<String, String> headers = new TreeMap<>(Map.of(
                "Content-Type", "text/" + text(4),
                "Cache-Control", "max-age=" + random.nextInt(99),
                "Content-Disposition", "attachment; filename=\"" + text(3) + "\"",
                "Content-Language", "de",
                "Expires", "Tue, 01 Jan 2030 00:00:00 GMT",
                "x-amz-meta-Note", text(6) + " x",
                "x-amz-tagging", "k=" + text(2) + "&other=a%20b",
                "x-amz-storage-class", "REDUCED_REDUNDANCY",
                "x-amz-server-side-encryption", pick(List.of("AES256", "AES256", "aws:kms"))));
        headers.keySet().removeIf(name -> random.nextInt(3) > 0);
        if (target.startsWith("/locked/") && !target.endsWith("/") && random.nextBoolean()) {
            headers.putAll(Map.of("x-amz-object-lock-mode", mode(), "x-amz-object-lock-retain-until-date", until()));
        }
        return headers;
    }

    private String mode() {
        return pick(List.of("GOVERNANCE", "GOVERNANCE", "COMPLIANCE"));
    }

    private String until() {
        return Instant.now()
                .truncatedTo(ChronoUnit.SECONDS)
                .plus(Duration.ofDays(1 + random.nextInt(400)))
                .toString();
    }

    private void note(String target, HttpResponse<String> answer) {
        versions.add(target + "?versionId="
                + answer.headers().firstValue("x-amz-version-id").orElse("null"));
    }

    private String text(int length) {
        byte[] letters = new byte[length];
        random.nextBytes(letters);
        for (int i = 0; i < length; i++) {
            letters[i] = (byte) ('a' + (letters[i] & 15));
        }
        return new String(letters, UTF_8);
    }

    private static String sha256(String content) {
        return Base64.getEncoder()
                .encodeToString(Hashing.sha256().hashString(content, UTF_8).asBytes());
    }
}
