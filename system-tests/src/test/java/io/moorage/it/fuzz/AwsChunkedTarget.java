package io.moorage.it.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3Exception;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The bodies of uploads, with the headers that describe them. Only an S3Exception refuses one, and the size of the reads makes no
 * difference. An accepted body has the announced length, and each of its bytes was in a chunk whose signature was verified. Any bytes come
 * out of chunks as they went in.
 */
@NullMarked
final class AwsChunkedTarget implements FuzzTarget {

    private static final String SIGNED = "PUT /\nx-amz-content-sha256:STREAMING-AWS4-HMAC-SHA256-PAYLOAD";
    private static final String UNSIGNED = "PUT /\nx-amz-content-sha256:STREAMING-UNSIGNED-PAYLOAD-TRAILER\n";

    @Override
    public List<byte[]> seeds() {
        return FuzzTarget.utf8(
                SIGNED + "\nx-amz-decoded-content-length:5\nContent-MD5:XUFAKrxLKna5cZ2REBfFkg==\n\n"
                        + "3;chunk-signature=ok\r\nhel\r\n2;x=y;chunk-signature=ok\r\nlo\r\n0;chunk-signature=ok\r\n\r\n",
                SIGNED + "-TRAILER\nx-amz-decoded-content-length:5\nx-amz-trailer:x-amz-checksum-crc32\n\n"
                        + "5;chunk-signature=ok\r\nhello\r\n0;chunk-signature=ok\r\nx-amz-checksum-crc32:NhCmhg==\r\nx-amz-trailer-signature:ok\r\n\r\n",
                UNSIGNED
                        + "x-amz-trailer:x-amz-checksum-crc64nvme\nx-amz-sdk-checksum-algorithm:CRC64NVME\nx-amz-decoded-content-length:0\n\n"
                        + "0\r\nx-amz-checksum-crc64nvme:AAAAAAAAAAA=\r\n",
                "PUT /\nContent-Length:5\nx-amz-checksum-sha1:qvTGHdzF6KLavt4PO0gs2a6pQ00=\n"
                        + "x-amz-content-sha256:2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824\n\nhello");
    }

    @Override
    public boolean check(byte[] input) throws IOException {
        assertThat(decode(inChunks(input), 64)).contains(new String(input, StandardCharsets.ISO_8859_1));
        Optional<String> decoded = decode(input, 1 << 16);
        assertThat(decode(input, 3)).as("in short reads").isEqualTo(decoded);
        return decoded.isPresent();
    }

    /** Returns a request with this content. Its bytes also choose the lengths of the chunks. */
    private static byte[] inChunks(byte[] content) {
        StringBuilder request = new StringBuilder(SIGNED + "\nx-amz-decoded-content-length:" + content.length + "\n\n");
        int at = 0;
        while (at < content.length) {
            int length = Math.min(1 + Byte.toUnsignedInt(content[at]), content.length - at);
            request.append(Integer.toHexString(length)).append(";chunk-signature=ok\r\n");
            request.append(new String(content, at, length, StandardCharsets.ISO_8859_1))
                    .append("\r\n");
            at += length;
        }
        return request.append("0;chunk-signature=ok\r\n\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns the content as Latin-1; empty if it is refused. */
    private static Optional<String> decode(byte[] input, int readBytes) throws IOException {
        try {
            FuzzedRequest request = new FuzzedRequest(input);
            Headers headers = request.head().headers();
            String sha256 = headers.first("x-amz-content-sha256").orElse(Payload.UNSIGNED_HEADER);
            Chunks chunks = new Chunks();
            Payload payload = Payload.of(Payload.Kind.parse(sha256), sha256, Optional.of(chunks));
            UploadBody body =
                    UploadBody.open(new ByteArrayInputStream(request.body()), headers, payload, Optional.empty());
            long announced = body.length();
            ByteArrayOutputStream content = new ByteArrayOutputStream();
            byte[] buffer = new byte[readBytes];
            for (int n = body.read(buffer); n >= 0; n = body.read(buffer)) {
                content.write(buffer, 0, n);
            }
            assertThat(body.digests().size()).isEqualTo(content.size());
            assertThat(announced).isIn(-1L, (long) content.size());
            if (payload.kind().hasSignedChunks()) {
                assertThat(chunks.verified.toByteArray()).isEqualTo(content.toByteArray());
                assertThat(chunks.wasLastEmpty).as("the end was signed").isTrue();
            }
            return Optional.of(content.toString(StandardCharsets.ISO_8859_1));
        } catch (S3Exception e) {
            return Optional.empty();
        }
    }

    /** Accepts the signature "ok". The fuzzer could not forge a real one, and would never get behind the first chunk that it changes. */
    private static final class Chunks implements Payload.ChunkVerifier {
        private final ByteArrayOutputStream pending = new ByteArrayOutputStream();
        private final ByteArrayOutputStream verified = new ByteArrayOutputStream();
        private boolean wasLastEmpty;

        @Override
        public void update(byte[] bytes, int offset, int length) {
            pending.write(bytes, offset, length);
        }

        @Override
        public void endOfChunk(String signature) {
            verify(signature);
            wasLastEmpty = pending.size() == 0;
            verified.writeBytes(pending.toByteArray());
            pending.reset();
        }

        @Override
        public void endOfTrailers(String trailers, String signature) {
            verify(signature);
        }

        private static void verify(String signature) {
            if (!signature.equals("ok")) {
                throw S3Exception.invalidArgument("wrong signature", "signature", signature);
            }
        }
    }
}
