package io.moorage.mover.importing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.mover.importing.SourceListing.ListingPosition;
import io.moorage.mover.importing.SourceListing.SourcePage;
import io.moorage.mover.importing.SourceObjects.SourceHead;
import io.moorage.objectstore.S3Source;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.v1.ImportBucket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Answers of SeaweedFS and Garage that differ from those of Amazon S3. */
class OtherStoresTest {
    private static String version(String key, String id, int year) {
        return "<Version><Key>" + key + "</Key><VersionId>" + id + "</VersionId><IsLatest>true</IsLatest><LastModified>"
                + year + "-01-01T00:00:00Z</LastModified><ETag>e</ETag><Size>1</Size></Version>";
    }

    private static String directory(String name) {
        return "<CommonPrefixes><Prefix>" + name + "</Prefix></CommonPrefixes>";
    }

    private static String page(String items, String nextKey) {
        return "<ListVersionsResult><IsTruncated>" + !nextKey.isEmpty() + "</IsTruncated><NextKeyMarker>" + nextKey
                + "</NextKeyMarker>" + items + "</ListVersionsResult>";
    }

    private static void answer(HttpExchange exchange, Function<Map<String, String>, String> pages) throws IOException {
        try (exchange) {
            if (exchange.getRequestMethod().equals("HEAD")) {
                exchange.getResponseHeaders().add("x-amz-version-id", "new");
                exchange.sendResponseHeaders(200, -1);
                return;
            }
            String query = exchange.getRequestURI().getQuery().replaceFirst("versions=?", "versions=");
            byte[] body = pages.apply(
                            Splitter.on('&').withKeyValueSeparator('=').split(query))
                    .getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private static List<String> list(Function<Map<String, String>, String> pages) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> answer(exchange, pages));
        server.start();
        SourceListing listing = new SourceListing(
                ImportBucket.newBuilder().setName("old").setVersioned(true).build(), "", false);
        List<String> listed = new ArrayList<>();
        try (S3Source source = new S3Source(new TargetLocation(
                "s3://old",
                Optional.of("http://127.0.0.1:" + server.getAddress().getPort()),
                Optional.empty(),
                Map.of(Credential.ACCESS_KEY_ID, "key", Credential.SECRET_ACCESS_KEY, "secret")))) {
            for (Optional<ListingPosition> at = Optional.of(ListingPosition.START); at.isPresent(); ) {
                SourcePage page = listing.fetch(source, at.get());
                page.keys().stream().flatMap(List::stream).forEach(each -> listed.add(each.key() + " " + each.id()));
                at = page.next();
            }
        } finally {
            server.stop(0);
        }
        return listed;
    }

    @Test
    void keysThatALongListingOfVersionsLeavesOutAreFoundInTheirDirectories() throws IOException {
        String first = version("logs/1", "a", 2020);
        String second = version("logs/2", "b", 2020);
        assertThat(list(query -> {
                    if (query.containsKey("delimiter") && !query.containsKey("prefix")) {
                        return page(version("logs.txt", "c", 2020) + directory("logs-old/") + directory("logs/"), "");
                    }
                    if (query.getOrDefault("prefix", "").equals("logs-old/")) {
                        return page(version("logs-old/x", "d", 2020), "");
                    }
                    return query.containsKey("key-marker") ? page(second, "") : page(first, "logs/1");
                }))
                .containsExactly("logs-old/x d", "logs.txt c", "logs/1 a", "logs/2 b");
    }

    @Test
    void ofTwoLatestVersionsTheOneThatReadersGetIsTheNewest() throws IOException {
        assertThat(list(query -> page(version("a", "null", 2021) + version("a", "new", 2020), "")))
                .containsExactly("a null", "a new");
    }

    @Test
    void aCompositeChecksumWithoutItsTypeIsKeptAsAComposite() throws Exception {
        MessageDigest whole = MessageDigest.getInstance("SHA-256");
        whole.update(MessageDigest.getInstance("SHA-256").digest("ab".getBytes(UTF_8)));
        whole.update(MessageDigest.getInstance("SHA-256").digest("c".getBytes(UTF_8)));
        String value = Base64.getEncoder().encodeToString(whole.digest());
        SourceHead head = new SourceHead(
                "other-2",
                Optional.of(new ObjectChecksum(ChecksumAlgorithm.SHA256, ObjectChecksum.Type.FULL_OBJECT, value)),
                ObjectTraits.of(Map.of(), Map.of()));

        EtagCheck right = new EtagCheck(head, 3, List.of(2L, 1L));
        right.write("abc".getBytes(UTF_8));
        assertThat(right.verdict()).isEqualTo(EtagCheck.Verdict.RIGHT);
        assertThat(right.facts().checksum())
                .contains(new ObjectChecksum(ChecksumAlgorithm.SHA256, ObjectChecksum.Type.COMPOSITE, value + "-2"));

        EtagCheck wrong = new EtagCheck(head, 3, List.of(2L, 1L));
        wrong.write("abd".getBytes(UTF_8));
        assertThat(wrong.verdict()).isEqualTo(EtagCheck.Verdict.WRONG);
    }
}
