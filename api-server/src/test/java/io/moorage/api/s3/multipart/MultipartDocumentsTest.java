package io.moorage.api.s3.multipart;

import static io.moorage.api.s3.GoldenDocuments.assertGolden;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.api.s3.XmlFuzzing;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.TestBuckets;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.multipart.UploadCompletion.RequestedPart;
import io.moorage.api.s3.object.ListParameters;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.api.s3.object.TestEntries;
import io.moorage.protocol.v1.Entry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MultipartDocumentsTest {
    private static final String NS = " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"";
    private static final Bucket BUCKET = TestBuckets.bucket("bucket", "bob", 0);
    private static final String FACTS = StoredObject.CONTENT_FACTS;

    private static Upload upload(String key, String id, String... attributes) {
        return new Upload(BUCKET, key, id, new StoredObject(TestEntries.entry("upload", 1, 0, attributes)));
    }

    private static Entry part(Upload upload, int number, int size, String etag) {
        String facts = "size=" + size + ";etag=" + etag + ";checksum=SHA256:FULL_OBJECT:AAAA";
        return TestEntries.entry(upload.directory() + Upload.partName(number), 1, size, FACTS, facts);
    }

    @Test
    void createAndComplete() {
        assertGolden("CreateMultipartUpload", MultipartUploads.document("bucket", "k k", "u"));
        StoredObject object = new StoredObject(
                TestEntries.entry("k k", 1, 9, FACTS, "size=9;etag=e-2;checksum=SHA256:COMPOSITE:AAAA-2"));
        assertGolden("CompleteMultipartUpload", UploadCompletion.document("http://h/b/k", "bucket", "k k", object));
    }

    @Test
    void listsOfParts() {
        Upload upload = upload(
                "k k",
                "u",
                "s3.upload.owner",
                "ann",
                "s3.upload.checksum",
                "SHA256:COMPOSITE",
                "s3.storage-class",
                "GLACIER_IR");
        assertGolden(
                "ListParts",
                UploadLists.partsDocument(
                        upload,
                        new ListParameters("", "", 2, true),
                        1,
                        List.of(part(upload, 2, 5, "e"), part(upload, 3, 6, "f")),
                        true));
        assertGolden(
                "ListParts, last page",
                UploadLists.partsDocument(
                        upload("k k", "u", "s3.upload.owner", "ann"),
                        new ListParameters("", "", 1000, false),
                        0,
                        List.of(),
                        false));
    }

    @Test
    void listsOfUploads() {
        String id = UploadDirectory.newId(TestEntries.TIME).substring(0, 12) + "0".repeat(20);
        UploadLists.UploadPage page = new UploadLists.UploadPage();
        page.uploads.add(upload("p q", id, "s3.upload.owner", "ann", "s3.upload.checksum", "SHA256:COMPOSITE"));
        page.uploads.add(upload("p r", id, "s3.upload.owner", "ann", "s3.storage-class", "GLACIER_IR"));
        assertGolden(
                "ListMultipartUploads, last page",
                UploadLists.uploadsDocument(BUCKET, new ListParameters("", "", 1000, false), "", "", page));
        page.commonPrefixes.add("p /");
        page.truncated = true;
        page.nextKeyMarker = "p r";
        page.nextIdMarker = id;
        assertGolden(
                "ListMultipartUploads",
                UploadLists.uploadsDocument(BUCKET, new ListParameters("p ", "/", 3, true), "o o", "t", page));
    }

    private static InputStream stream(String text) {
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    }

    private static S3ErrorCode refused(String text, XmlFuzzing.Reader reader) {
        return catchThrowableOfType(S3Exception.class, () -> reader.read(stream(text)))
                .code();
    }

    @Test
    void copiedRanges() {
        assertThat(UploadParts.copyRange("bytes=0-99", 100).getLength()).isEqualTo(100);
        for (String bad : new String[] {"bytes=0-", "bytes=-5", "bytes=5-1", "0-5"}) {
            assertThat(catchThrowableOfType(S3Exception.class, () -> UploadParts.copyRange(bad, 100))
                            .code())
                    .as(bad)
                    .isEqualTo(S3ErrorCode.INVALID_ARGUMENT);
        }
        assertThat(catchThrowableOfType(S3Exception.class, () -> UploadParts.copyRange("bytes=0-100", 100))
                        .code())
                .isEqualTo(S3ErrorCode.INVALID_RANGE);
    }

    @Test
    void requestedParts() throws IOException {
        assertThat(UploadCompletion.read(stream("<CompleteMultipartUpload" + NS
                        + "><Part><PartNumber>1</PartNumber><ETag>&quot;a&quot;</ETag></Part>"
                        + "<Part><ChecksumCRC32C>sOO8/Q==</ChecksumCRC32C><ETag>b</ETag><PartNumber>10000</PartNumber></Part>"
                        + "</CompleteMultipartUpload>")))
                .containsExactly(
                        new RequestedPart(1, "a", Map.of()),
                        new RequestedPart(10000, "b", Map.of(ChecksumAlgorithm.CRC32C, "sOO8/Q==")));
        String descending = "<Part><PartNumber>%d</PartNumber><ETag>a</ETag></Part>"
                .repeat(2)
                .formatted(2, 1);
        assertThat(refused(
                        "<CompleteMultipartUpload>" + descending + "</CompleteMultipartUpload>",
                        UploadCompletion::read))
                .isEqualTo(S3ErrorCode.INVALID_PART_ORDER);
        assertThat(refused("<CompleteMultipartUpload/>", UploadCompletion::read))
                .isEqualTo(S3ErrorCode.MALFORMED_XML);
        assertThat(refused(
                        "<CompleteMultipartUpload><Part><PartNumber>10001</PartNumber><ETag>a</ETag></Part></CompleteMultipartUpload>",
                        UploadCompletion::read))
                .isEqualTo(S3ErrorCode.INVALID_ARGUMENT);
        StringBuilder all = new StringBuilder("<CompleteMultipartUpload>");
        for (int i = 1; i <= 10_000; i++) {
            all.append("<Part><PartNumber>")
                    .append(i)
                    .append("</PartNumber><ETag>")
                    .append("0".repeat(32));
            all.append("</ETag><ChecksumSHA256>").append("A".repeat(44)).append("</ChecksumSHA256></Part>");
        }
        assertThat(UploadCompletion.read(stream(all + "</CompleteMultipartUpload>")))
                .hasSize(10_000);
    }
}
