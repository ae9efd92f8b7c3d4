package io.moorage.api.s3.object;

import static io.moorage.api.s3.GoldenDocuments.assertGolden;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.api.s3.XmlFuzzing;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.bucket.TestBuckets;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.object.ObjectDeletes.Deletion;
import io.moorage.api.s3.object.ObjectDeletes.Outcome;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ListVersionsResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.StringLength;

class ObjectDocumentsTest {
    private static final String NS = " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"";
    private static final Bucket BUCKET = TestBuckets.bucket("bucket", "ann", 0);

    /** An object with an ETag and a checksum of its own. */
    private static Entry withChecksum(String key) {
        return TestEntries.entry(
                key, 7, 5, StoredObject.CONTENT_FACTS, "size=5;etag=e-2;checksum=CRC32:FULL_OBJECT:AAAAAA==");
    }

    /** An object that another API has written, so that nothing but its version is known. */
    private static Entry plain(String key) {
        return TestEntries.entry(key, 12, 0, StoredObject.STORAGE_CLASS, "GLACIER_IR");
    }

    @Example
    void listsOfObjects() {
        ListParameters parameters = new ListParameters("a ", "/", 10, true);
        ListResponse page = ListResponse.newBuilder()
                .addEntries(withChecksum("a b/c"))
                .addAllCommonPrefixes(List.of("a b/", "a+/"))
                .setTruncated(true)
                .setNextStartAfter("a+/")
                .build();
        assertGolden("ListObjects", ObjectListings.document(BUCKET, parameters, "m m", page));
        assertGolden(
                "ListObjectsV2", ObjectListings.documentV2(BUCKET, parameters, Optional.of("tok"), "s s", page, false));
        ListParameters defaults = new ListParameters("", "", 1000, false);
        ListResponse last =
                ListResponse.newBuilder().addEntries(plain("a<b>&c\u0001")).build();
        assertGolden("ListObjects, last page", ObjectListings.document(BUCKET, defaults, "", last));
        assertGolden(
                "ListObjectsV2, last page",
                ObjectListings.documentV2(BUCKET, defaults, Optional.empty(), "", last, false));
    }

    @Example
    void listsOfVersions() {
        ListVersionsResponse last = ListVersionsResponse.newBuilder()
                .addVersions(EntryVersion.newBuilder()
                        .setLatest(true)
                        .setEntry(plain("k k").toBuilder()
                                .setVersioned(true)
                                .setKind(EntryKind.ENTRY_KIND_DELETE_MARKER)))
                .addVersions(EntryVersion.newBuilder().setEntry(withChecksum("k k")))
                .build();
        ListVersionsResponse first = last.toBuilder()
                .addCommonPrefixes("k /")
                .setTruncated(true)
                .setNextKeyMarker("k k")
                .setNextVersionMarker(7)
                .build();
        assertGolden(
                "ListObjectVersions",
                ObjectListings.versionsDocument(BUCKET, new ListParameters("k ", "/", 2, true), "j j", "3", first));
        assertGolden(
                "ListObjectVersions, last page",
                ObjectListings.versionsDocument(BUCKET, new ListParameters("", "", 2, false), "", "", last));
    }

    @Example
    void responses() {
        StoredObject object =
                new StoredObject(TestEntries.entry("k", 1, 5, StoredObject.CONTENT_FACTS, "size=5;etag=e"));
        ObjectChecksum checksum = new ObjectChecksum(ChecksumAlgorithm.SHA256, ObjectChecksum.Type.COMPOSITE, "AAAA-2");
        assertGolden("CopyObject", ObjectCopies.document("CopyObjectResult", object, Optional.of(checksum), true));
        assertGolden("UploadPartCopy", ObjectCopies.document("CopyPartResult", object, Optional.empty(), false));
        assertGolden("GetObjectLegalHold", ObjectSettings.legalHold(true));
        assertGolden("GetObjectLegalHold, off", ObjectSettings.legalHold(false));
        assertGolden("PostObject", FormUploads.document("http://h/b/k", "bucket", "k k", "\"e\""));
        StoredObject parts = new StoredObject(TestEntries.entry(
                "k",
                1,
                18,
                StoredObject.CONTENT_FACTS,
                "size=18;etag=e-3;checksum=SHA256:COMPOSITE:AAAA-2;parts=6x3;sums=AAAB,AAAA,AAAC"));
        assertGolden(
                "GetObjectAttributes",
                ObjectAttributes.document(
                        parts, Set.of("ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"), 1, 1));
        assertGolden(
                "GetObjectAttributes, size alone", ObjectAttributes.document(parts, Set.of("ObjectSize"), 0, 1000));
    }

    @Example
    void outcomesOfDeletions() {
        List<Outcome> outcomes = List.of(
                new Outcome("a", Optional.empty(), Optional.of("9"), Optional.empty()),
                new Outcome("c", Optional.of("3"), Optional.empty(), Optional.empty()),
                new Outcome(
                        "b",
                        Optional.of("1"),
                        Optional.empty(),
                        Optional.of(new S3Exception(S3ErrorCode.ACCESS_DENIED))));
        assertGolden("DeleteObjects", ObjectDeletes.document(outcomes, false));
        assertGolden("DeleteObjects, quiet", ObjectDeletes.document(outcomes, true));
    }

    private static InputStream stream(String text) {
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    }

    private static S3ErrorCode refused(String text, XmlFuzzing.Reader reader) {
        return catchThrowableOfType(S3Exception.class, () -> reader.read(stream(text)))
                .code();
    }

    @Example
    void legalHolds() throws IOException {
        assertThat(ObjectSettings.legalHold(stream("<LegalHold><Status>ON</Status></LegalHold>")))
                .isTrue();
        assertThat(refused("<LegalHold><Status>on</Status></LegalHold>", ObjectSettings::legalHold))
                .isEqualTo(S3ErrorCode.MALFORMED_XML);
    }

    @Example
    void deletions() throws IOException {
        ObjectDeletes.DeleteRequest read = ObjectDeletes.read(
                stream(
                        "<Delete" + NS
                                + "><Object><Key> a&amp;b </Key></Object>\n<Object><Key>k</Key><VersionId>7</VersionId><ETag>\"e\"</ETag>"
                                + "<LastModifiedTime>2024-01-02T03:04:05.000Z</LastModifiedTime><Size>5</Size></Object><Quiet>true</Quiet></Delete>"));
        assertThat(read.quiet()).isTrue();
        assertThat(read.objects())
                .containsExactly(
                        new Deletion(" a&b ", Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty()),
                        new Deletion(
                                "k",
                                Optional.of("7"),
                                Optional.of("e"),
                                Optional.of(Instant.parse("2024-01-02T03:04:05Z")),
                                Optional.of(5L)));
        String object = "<Object><Key>k</Key></Object>";
        assertThat(ObjectDeletes.read(stream("<Delete>" + object.repeat(1000) + "</Delete>"))
                        .objects())
                .hasSize(1000);
        for (String bad : List.of(
                "<Delete>" + object.repeat(1001) + "</Delete>",
                "<Delete/>",
                "<Delete><Object/></Delete>",
                "<Delete><Object><Key/></Object></Delete>",
                "<Delete><Object><Key><b/></Key></Object></Delete>",
                "<Delete>text<Object><Key>k</Key></Object></Delete>",
                "<Delete><Object><Key>k</Key></Object>",
                "<Other/>",
                "<Delete><Object><Key>k</Key></Object></Delete>x")) {
            assertThat(refused(bad, ObjectDeletes::read)).as(bad).isEqualTo(S3ErrorCode.MALFORMED_XML);
        }
        assertThat(refused("", ObjectDeletes::read)).isEqualTo(S3ErrorCode.MISSING_REQUEST_BODY);
        assertThat(ObjectDeletes.read(stream("\uFEFF<?xml version=\"1.0\"?><Delete>" + object + "</Delete>"))
                        .objects())
                .hasSize(1);
    }

    @Example
    void syntaxThatClientsSend() throws IOException {
        assertThat(ObjectDeletes.read(
                                stream("<?xml version='1.0' encoding='utf-8'?>\r\n<!-- a --><s3:Delete xmlns:s3=\""
                                        + "http://s3.amazonaws.com/doc/2006-03-01/\">\r\n\t<s3:Object> <s3:Key><![CDATA[a<b]]>&#x63;&gt;<!-- b -->d"
                                        + "</s3:Key>\n</s3:Object><?pi x?></s3:Delete>\n"))
                        .objects())
                .containsExactly(
                        new Deletion("a<bc>d", Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty()));
        assertThat(Tags.read(
                                stream("<Tagging" + NS + "><TagSet><Tag><Value> v </Value><Key>k</Key></Tag>"
                                        + "<Tag><Key>a</Key><Value/></Tag></TagSet></Tagging>"),
                                2)
                        .tags())
                .containsExactly(Map.entry("a", ""), Map.entry("k", " v "));
    }

    @Example
    void documentTypesEntitiesAndEndlessDocuments() {
        String laughs = "<!DOCTYPE Delete [<!ENTITY a \"aaaaaaaaaa\"><!ENTITY b \"&a;&a;&a;&a;&a;&a;&a;&a;&a;&a;\">]>";
        for (String bad : List.of(
                laughs + "<Delete><Object><Key>&b;</Key></Object></Delete>",
                "<!DOCTYPE Delete SYSTEM \"file:///etc/passwd\"><Delete><Object><Key>k</Key></Object></Delete>",
                "<!DOCTYPE Delete [<!ENTITY x SYSTEM \"file:///etc/hostname\">]><Delete><Object><Key>&x;</Key></Object></Delete>",
                "<Delete><Object><Key>&undefined;</Key></Object></Delete>",
                "<Delete><Object><Key>" + "<a>".repeat(100_000))) {
            assertThat(refused(bad, ObjectDeletes::read))
                    .as(bad.substring(0, 40))
                    .isEqualTo(S3ErrorCode.MALFORMED_XML);
        }
        InputStream endless = new InputStream() {
            private long at;

            @Override
            public int read() {
                String begin = "<Delete><Object><Key>";
                return at < begin.length() ? begin.charAt((int) at++) : 'a';
            }
        };
        assertThat(catchThrowableOfType(S3Exception.class, () -> ObjectDeletes.read(endless))
                        .code())
                .isEqualTo(S3ErrorCode.MAX_MESSAGE_LENGTH_EXCEEDED);
    }

    @Example
    void brokenConnectionsAreNotMalformedXml() {
        InputStream broken = new InputStream() {
            private int at;

            @Override
            public int read() throws IOException {
                String begin = "<Delete><Object><Key>";
                if (at == begin.length()) {
                    throw new IOException("reset");
                }
                return begin.charAt(at++);
            }
        };
        assertThat(catchThrowable(() -> ObjectDeletes.read(broken)))
                .isInstanceOf(IOException.class)
                .hasMessage("reset");
    }

    @Property(seed = "1")
    void anyDamagedDocumentIsParsedOrRefused(@ForAll long seed, @ForAll @IntRange(min = 1, max = 6) int changes) {
        String document = "<?xml version=\"1.0\" encoding=\"UTF-8\"?><Delete><Object><Key>a</Key>"
                + "<VersionId>1</VersionId></Object><Quiet>true</Quiet></Delete>";
        XmlFuzzing.assertParsedOrRefused(XmlFuzzing.damage(document, seed, changes), ObjectDeletes::read);
    }

    @Property(seed = "1")
    void anyBodyIsParsedOrRefused(@ForAll @Size(max = 100) byte[] body) {
        XmlFuzzing.assertParsedOrRefused(body, ObjectDeletes::read);
    }

    @Property(seed = "1")
    void writtenTextCanBeRead(@ForAll @StringLength(min = 1, max = 60) String text) throws IOException {
        // Characters that XML 1.0 does not allow cannot be read back.
        String key = text.replaceAll("[\\uD800-\\uDFFF\\uFFFE\\uFFFF\\x00-\\x08\\x0B\\x0C\\x0E-\\x1F]", "😀");
        XmlDocument document = xml -> xml.element("Delete", () -> xml.element("Object", () -> xml.text("Key", key)));
        assertThat(ObjectDeletes.read(new ByteArrayInputStream(document.bytes()))
                        .objects()
                        .get(0)
                        .key())
                .isEqualTo(key);
    }
}
