package io.moorage.api.s3.auth;

import com.google.common.base.Suppliers;
import io.moorage.api.s3.auth.SignatureV4.Scope;
import io.moorage.api.s3.body.Payload.ChunkVerifier;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.protocol.BulkCrypto;
import io.moorage.protocol.Hashes;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.function.Supplier;

/**
 * Verifies the signatures of an aws-chunked body (Amazon S3 API reference, "Transferring payload in multiple chunks").
 * Each signature covers the one before, beginning with that of the request, so that chunks can be neither reordered nor
 * left out. Not thread-safe.
 */
final class ChunkSignatures implements ChunkVerifier {
    private final byte[] signingKey;
    private final String timestampAndScope;

    /** Most bodies have no chunks, and a native digest is expensive to create. */
    private final Supplier<MessageDigest> chunk = Suppliers.memoize(BulkCrypto::sha256);

    private String previous;

    /** @param requestSignature signature of the request's headers */
    ChunkSignatures(byte[] signingKey, String timestamp, Scope scope, String requestSignature) {
        this.signingKey = signingKey;
        this.timestampAndScope = timestamp + "\n" + scope + "\n";
        this.previous = requestSignature;
    }

    @Override
    public void update(byte[] bytes, int offset, int length) {
        chunk.get().update(bytes, offset, length);
    }

    @Override
    public void endOfChunk(String signature) {
        String hash = HexFormat.of().formatHex(chunk.get().digest());
        verify(
                "AWS4-HMAC-SHA256-PAYLOAD\n" + timestampAndScope + previous + "\n" + SignatureV4.SHA256_OF_EMPTY_BODY
                        + "\n" + hash,
                signature);
    }

    @Override
    public void endOfTrailers(String trailers, String signature) {
        String hash = HexFormat.of().formatHex(Hashes.sha256(trailers));
        verify("AWS4-HMAC-SHA256-TRAILER\n" + timestampAndScope + previous + "\n" + hash, signature);
    }

    private void verify(String stringToSign, String signature) {
        String expected = SignatureV4.sign(signingKey, stringToSign);
        if (!SignatureV4.matches(expected, signature)) {
            throw new S3Exception(S3ErrorCode.SIGNATURE_DOES_NOT_MATCH)
                    .with("SignatureProvided", signature)
                    .with("StringToSign", stringToSign);
        }
        previous = expected;
    }
}
