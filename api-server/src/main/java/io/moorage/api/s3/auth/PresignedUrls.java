package io.moorage.api.s3.auth;

import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.http.Headers;
import io.moorage.protocol.PercentCoding;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Signs links for downloads (Amazon S3 API reference, "Using query parameters"). */
@NullMarked
public final class PresignedUrls {
    private PresignedUrls() {}

    /**
     * Returns a link for GET.
     *
     * @param server its path is not signed, because the proxy that serves below that path removes it
     * @param path percent-encoded
     */
    public static String forDownload(
            URI server, String path, String keyId, String secret, Instant now, Duration lifetime) {
        // Browsers send the host in lower case, and without user, password and the scheme's own port.
        String host = server.getRawAuthority()
                .replaceFirst(".*@", "")
                .toLowerCase(Locale.ROOT)
                .replaceFirst(server.getScheme().equals("https") ? ":443$" : ":80$", "");
        String time = SignatureV4.timestamp(now);
        SignatureV4.Scope scope = new SignatureV4.Scope(time.substring(0, 8), "us-east-1", "s3");
        String query = "X-Amz-Algorithm=" + SignatureV4.ALGORITHM + "&X-Amz-Credential="
                + PercentCoding.encode(keyId + "/" + scope) + "&X-Amz-Date=" + time + "&X-Amz-Expires="
                + lifetime.toSeconds() + "&X-Amz-SignedHeaders=host";
        String request = SignatureV4.canonicalRequest(
                "GET", path, query, Headers.of("host", host), List.of("host"), Payload.UNSIGNED_HEADER);
        String signature =
                SignatureV4.sign(SignatureV4.signingKey(secret, scope), SignatureV4.stringToSign(time, scope, request));
        return server.getScheme() + "://" + host + server.getRawPath() + path + "?" + query + "&X-Amz-Signature="
                + signature;
    }
}
