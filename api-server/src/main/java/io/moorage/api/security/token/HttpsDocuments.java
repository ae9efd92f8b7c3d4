package io.moorage.api.security.token;

import io.moorage.protocol.Reasons;
import io.moorage.protocol.tls.CaCertificates;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.net.ssl.HttpsURLConnection;
import org.jspecify.annotations.NullMarked;

/**
 * Gets the small documents of an issuer. Only by HTTPS and without following redirects, so that neither an attacker on the network nor
 * an open redirect at the issuer decides which keys this server trusts, or which addresses it connects to. Thread-safe.
 */
@NullMarked
final class HttpsDocuments implements TokenVerifier.Documents {
    private static final int CONNECT_TIMEOUT_MS = 3000;
    private static final int READ_TIMEOUT_MS = 3000;
    private static final int MAX_BYTES = 256 * 1024;

    private final String caCertificates;

    /** Trusts the CA certificates in a PEM text, or those of the JDK if it is empty. */
    HttpsDocuments(String caCertificates) {
        this.caCertificates = caCertificates;
    }

    @Override
    public String get(String url) throws IOException {
        return get(url, "");
    }

    /** Gets a document with a header Authorization, unless that is empty. */
    String get(String url, String authorization) throws IOException {
        HttpsURLConnection connection = open(url, authorization);
        try {
            if (connection.getResponseCode() / 100 != 2) {
                throw new IOException("HTTP " + connection.getResponseCode() + " for " + url);
            }
            return read(connection.getInputStream());
        } finally {
            connection.disconnect();
        }
    }

    /** Posts a form. Returns the document of a refusal too, because it has the reason (RFC 6749, section 5.2). */
    String post(String url, String form, String authorization) throws IOException {
        HttpsURLConnection connection = open(url, authorization);
        try {
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", "application/x-www-form-urlencoded");
            try (OutputStream body = connection.getOutputStream()) {
                body.write(form.getBytes(StandardCharsets.UTF_8));
            }
            InputStream answer =
                    connection.getResponseCode() < 400 ? connection.getInputStream() : connection.getErrorStream();
            if (answer == null) {
                throw new IOException("HTTP " + connection.getResponseCode() + " for " + url);
            }
            return read(answer);
        } finally {
            connection.disconnect();
        }
    }

    private HttpsURLConnection open(String url, String authorization) throws IOException {
        if (!url.startsWith("https://")) {
            throw new IOException("'" + url + "' must be an https URL");
        }
        HttpsURLConnection connection = (HttpsURLConnection) new URL(url).openConnection();
        connection.setConnectTimeout(CONNECT_TIMEOUT_MS);
        connection.setReadTimeout(READ_TIMEOUT_MS);
        connection.setInstanceFollowRedirects(false);
        if (!authorization.isEmpty()) {
            // The JDK would quote a malformed value in its exception.
            if (!authorization.matches("[ -~]+")) {
                throw new IOException("the credentials for " + url + " do not fit into a header");
            }
            connection.setRequestProperty("Authorization", authorization);
        }
        if (!caCertificates.isEmpty()) {
            try {
                connection.setSSLSocketFactory(
                        CaCertificates.context(caCertificates).getSocketFactory());
            } catch (GeneralSecurityException e) {
                throw new IOException("the issuer's CA certificates cannot be used: " + Reasons.of(e), e);
            }
        }
        return connection;
    }

    private static String read(InputStream answer) throws IOException {
        try (answer) {
            byte[] bytes = answer.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("the document has more than " + MAX_BYTES + " bytes");
            }
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }
}
