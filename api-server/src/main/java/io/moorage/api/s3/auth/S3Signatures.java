package io.moorage.api.s3.auth;

import com.google.common.collect.FluentIterable;
import io.moorage.api.http.ClientConnection;
import io.moorage.api.s3.auth.SignatureV4Verifier.Authentication;
import io.moorage.api.s3.auth.SignatureV4Verifier.Signer;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Address;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.security.Principal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Verifies the signatures of S3 in both versions. The other APIs accept only Version 4, because Version 2 leaves their query
 * parameters unsigned. Thread-safe.
 */
@NullMarked
public final class S3Signatures {
    private final SignatureV4Verifier version4;
    private final SignedPaths signedPaths;
    private final boolean acceptsVersion2;

    public S3Signatures(SignatureV4Verifier version4, SignedPaths signedPaths, boolean acceptsVersion2) {
        this.version4 = version4;
        this.signedPaths = signedPaths;
        this.acceptsVersion2 = acceptsVersion2;
    }

    /**
     * Verifies headers and query string. A request without any signature is anonymous.
     *
     * @param head as it arrived
     * @throws S3Exception with the code that AWS sends
     */
    public Authentication verify(RequestHead head, S3Address address, ClientConnection client) {
        String authorization = head.headers().first("Authorization").orElse("");
        boolean isInHeader = authorization.startsWith(SignatureV2.SCHEME);
        boolean isInQuery = SignatureV2.isIn(head.query());
        boolean hasVersion4 = SignatureClaim.isIn(head.query()) || (!authorization.isEmpty() && !isInHeader);
        if (isInHeader == isInQuery || hasVersion4) {
            // Also refuses two signatures at once.
            return version4.verify(head, paths(head, address), client);
        }
        checkAcceptsVersion2();
        RequestHead signed = head.withQueryAsHeaders(name -> true);
        SignatureV2 claim = isInHeader ? SignatureV2.fromHeader(authorization, signed) : SignatureV2.fromQuery(signed);
        return version4.guarded(client, claim.accessKeyId(), () -> {
            Signer signer = version4.signer(
                    claim.accessKeyId(),
                    signed.headers().first(SignatureV4Verifier.SECURITY_TOKEN),
                    secret -> claim.verify(secret, signed, pathsOfVersion2(head, address)));
            return new Authentication(signer.principal(), SignatureV4Verifier.payloadWithoutSignedChunks(head));
        });
    }

    /** Makes a failed verification a refusal, also if it has not got as far as an access key. */
    public static S3Exception refused(S3Exception failure) {
        if (failure.getCause() == null) {
            // The message may quote the credentials.
            failure.refusedBy(
                    "the signature is missing or malformed: " + failure.code().code());
        }
        return failure;
    }

    /** Returns the paths that a signature of Version 4 may cover. */
    public Iterable<String> paths(RequestHead head, S3Address address) {
        return signedPaths.of(head, address);
    }

    /** Version 2 signs the bucket as a part of the path, and not the host. So all that follows the bucket is the key. */
    private Iterable<String> pathsOfVersion2(RequestHead head, S3Address address) {
        if (!address.bucketInHost().isEmpty()) {
            return SignedPaths.spellings("/" + address.bucketInHost() + address.path());
        }
        // Clients sign a bucket with a slash that its URL lacks.
        boolean lacksSlash = address.target().level() == S3Target.Level.BUCKET
                && !address.path().endsWith("/");
        return FluentIterable.from(paths(head, address))
                .transformAndConcat(path -> lacksSlash ? List.of(path, path + "/") : List.of(path));
    }

    /**
     * Verifies the signature of a form's policy. {@link PostPolicy} checks what the policy allows.
     *
     * @param fields before the file, names in lower case
     * @return {@link Principal#ANONYMOUS} if the form has neither policy nor signature
     */
    public Principal verifyForm(Map<String, String> fields, ClientConnection client) {
        if (!fields.containsKey("awsaccesskeyid") && !fields.containsKey("signature")) {
            return version4.verifyForm(fields, client);
        }
        checkAcceptsVersion2();
        if (fields.containsKey("x-amz-signature")) {
            throw S3Exception.invalidArgument(
                    "Only one auth mechanism allowed; send either signature or x-amz-signature", "x-amz-signature", "");
        }
        String id = SignatureV4Verifier.requiredField(fields, "awsaccesskeyid");
        String policy = SignatureV4Verifier.requiredField(fields, "policy");
        String signature = SignatureV4Verifier.requiredField(fields, "signature");
        return version4.guarded(client, id, () -> {
            Signer signer =
                    version4.signer(id, Optional.ofNullable(fields.get(SignatureV4Verifier.SECURITY_TOKEN)), secret -> {
                        if (!SignatureV4.matches(SignatureV2.sign(secret, policy), signature)) {
                            throw SignatureV4Verifier.mismatch(id, policy, signature);
                        }
                    });
            return signer.principal();
        });
    }

    private void checkAcceptsVersion2() {
        if (!acceptsVersion2) {
            throw SignatureV4Verifier.unsupportedVersion();
        }
    }
}
