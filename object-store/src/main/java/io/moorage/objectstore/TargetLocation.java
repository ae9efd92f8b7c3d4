package io.moorage.objectstore;

import com.google.common.base.Strings;
import com.google.common.collect.Maps;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.v1.StoreLocation;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Where a repository is, and how to get there.
 *
 * @param url one of {@link #URL_FORMS}
 * @param endpoint URL of an object store that is not Amazon's, Google's or Microsoft's
 * @param region of the bucket
 * @param credentials for an object store
 * @param addressing empty: in the path if there is an endpoint, else in the host name
 * @param mayUseIdentity whether the workload identity of this process replaces missing credentials
 * @param renewal gives the newest credentials to an open target; empty if they do not change
 */
public record TargetLocation(
        String url,
        Optional<String> endpoint,
        Optional<String> region,
        Map<Credential, String> credentials,
        Optional<Addressing> addressing,
        boolean mayUseIdentity,
        Optional<Supplier<Map<Credential, String>>> renewal) {
    public static final String URL_FORMS =
            "s3://bucket/prefix, gs://bucket/prefix, azblob://container/prefix or file:///directory";

    /** Where a request of the S3 API names the bucket. */
    public enum Addressing {
        PATH,
        VIRTUAL_HOST
    }

    /** With the default addressing. Only gs:// may use the identity. */
    public TargetLocation(
            String url, Optional<String> endpoint, Optional<String> region, Map<Credential, String> credentials) {
        this(url, endpoint, region, credentials, Optional.empty(), url.startsWith("gs:"), Optional.empty());
    }

    /** Converts a location that the operator hands to a mover. Only gs:// may use the identity. */
    public static TargetLocation of(StoreLocation location) {
        Map<String, String> data = Maps.transformValues(
                location.getCredentialsMap(), value -> Base64.getEncoder().encodeToString(value.toByteArray()));
        return new TargetLocation(
                        location.getUrl(),
                        given(location.getEndpoint()),
                        given(location.getRegion()),
                        credentialsOf(data))
                .withAddressing(given(location.getAddressing()).map(Addressing::valueOf));
    }

    private static Optional<String> given(String value) {
        return Optional.of(value).filter(text -> !text.isEmpty());
    }

    public TargetLocation withAddressing(Optional<Addressing> style) {
        return new TargetLocation(url, endpoint, region, credentials, style, mayUseIdentity, renewal);
    }

    /** Allow it only if the user who chose this location controls this process, or has one of the {@link IdentityGrants}. */
    public TargetLocation withIdentity(boolean isAllowed) {
        return new TargetLocation(url, endpoint, region, credentials, addressing, isAllowed, renewal);
    }

    /** Makes an open target ask for the newest credentials before each request. The supplier must be thread-safe and fast. */
    public TargetLocation withRenewal(Supplier<Map<Credential, String>> newest) {
        return new TargetLocation(url, endpoint, region, credentials, addressing, mayUseIdentity, Optional.of(newest));
    }

    /** Returns this location with other credentials, which are not renewed. */
    TargetLocation withFixed(Map<Credential, String> others) {
        return new TargetLocation(url, endpoint, region, others, addressing, mayUseIdentity, Optional.empty());
    }

    /** A value that is needed to connect to an object store. */
    public enum Credential {
        ACCESS_KEY_ID("accessKeyId", "AWS_ACCESS_KEY_ID"),
        SECRET_ACCESS_KEY("secretAccessKey", "AWS_SECRET_ACCESS_KEY"),
        SESSION_TOKEN("sessionToken", "AWS_SESSION_TOKEN"),
        ACCOUNT_NAME("accountName", "AZURE_STORAGE_ACCOUNT"),
        ACCOUNT_KEY("accountKey", "AZURE_STORAGE_KEY"),
        SAS_TOKEN("sasToken", "AZURE_STORAGE_SAS_TOKEN"),
        /** The JSON key of a Google service account. The variable names a file. */
        SERVICE_ACCOUNT_KEY("serviceAccountKey", "GOOGLE_APPLICATION_CREDENTIALS"),
        /** A downscoped Google token that the operator lends to a mover. Users do not supply it, so it has no variable. */
        LENT_ACCESS_TOKEN("lentAccessToken", ""),
        /** The only trusted CAs, in PEM; by default those of the JDK. The variable names a file. */
        CA_CERTIFICATES("ca.crt", "AWS_CA_BUNDLE");

        private final String entry;
        private final String variable;

        Credential(String entry, String variable) {
            this.entry = entry;
            this.variable = variable;
        }

        /** Returns its name in a Secret. */
        public String entry() {
            return entry;
        }

        /** Returns its name in the environment of the command line. */
        public String variable() {
            return variable;
        }

        /** Whether users supply it for the object store of a repository's URL. */
        public boolean appliesTo(String url) {
            if (this == LENT_ACCESS_TOKEN) {
                return false;
            }
            if (this == SERVICE_ACCOUNT_KEY) {
                return url.startsWith("gs:");
            }
            return !url.startsWith("file:")
                    && (this == CA_CERTIFICATES || variable.startsWith("AZURE") == url.startsWith("azblob:"));
        }
    }

    /** Returns the credentials in the data of a Secret. @param data values in base64; may be null */
    public static Map<Credential, String> credentialsOf(Map<String, String> data) {
        Map<Credential, String> credentials = new EnumMap<>(Credential.class);
        for (Credential credential : Credential.values()) {
            Optional.ofNullable(data)
                    .map(entries -> entries.get(credential.entry))
                    .map(value -> UserText.value(Base64.getDecoder().decode(value)))
                    .filter(value -> !value.isEmpty())
                    .ifPresent(value -> credentials.put(credential, value));
        }
        return credentials;
    }

    /** @throws RepositoryException if the URL is not one of a repository, or credentials are missing */
    public Target open() throws RepositoryException {
        if (renewal.isPresent()) {
            return new RenewingTarget(this, renewal.get());
        }
        try {
            URI uri = URI.create(url);
            String prefix = prefix();
            boolean isS3 = url.startsWith("s3:")
                    || (url.startsWith("gs:") && credentials.containsKey(Credential.ACCESS_KEY_ID));
            if (addressing.isPresent() && !isS3) {
                throw new RepositoryException(
                        url + " does not use the S3 API, so it has no addressing style; leave that out");
            }
            if (url.startsWith("file:///") && !prefix.isEmpty()) {
                return new DirectoryTarget(Path.of(uri.getPath()));
            }
            if (url.matches("gs://[^/].*") && !isS3) {
                return new GoogleTarget(this, uri.getAuthority(), prefix);
            }
            if (url.matches("(s3|gs)://[^/].*")) {
                return new BucketTarget(this, uri.getAuthority(), prefix);
            }
            if (url.matches("azblob://[^/].*")) {
                return new AzureTarget(this, uri.getAuthority(), prefix);
            }
        } catch (IllegalArgumentException e) {
            throw new RepositoryException(
                    "cannot open '" + url + "': " + e.getMessage() + "; check the URL and the endpoint", e);
        } catch (GeneralSecurityException e) {
            throw new RepositoryException(
                    "the CA certificates of the object store cannot be read: " + e.getMessage(), e);
        }
        throw new RepositoryException("'" + url + "' is not " + URL_FORMS);
    }

    /** Returns a client of the object store of an s3:// location. It keeps the present credentials. The caller closes it. */
    public S3Client openS3() throws RepositoryException {
        return ((BucketTarget) withFixed(credentials).open()).client();
    }

    /** Whether this is an object store that would be reached with a workload identity, because it has no key or token. */
    public boolean needsIdentity() {
        if (url.startsWith("s3:")) {
            return hasNone(Credential.ACCESS_KEY_ID, Credential.SECRET_ACCESS_KEY);
        }
        if (url.startsWith("gs:")) {
            // A Google token must not go to an endpoint that a resource names.
            return endpoint.isEmpty()
                    && hasNone(Credential.ACCESS_KEY_ID, Credential.SERVICE_ACCOUNT_KEY, Credential.LENT_ACCESS_TOKEN);
        }
        return url.startsWith("azblob:") && hasNone(Credential.ACCOUNT_KEY, Credential.SAS_TOKEN);
    }

    private boolean hasNone(Credential... kinds) {
        return Stream.of(kinds).noneMatch(credentials::containsKey);
    }

    /** Returns the name of the bucket or container; empty if the URL has none. */
    String bucket() {
        return Strings.nullToEmpty(URI.create(url).getAuthority());
    }

    /** Returns the prefix of all names in the bucket: empty, or with "/" at its end. */
    String prefix() {
        String path = Strings.nullToEmpty(URI.create(url).getPath()).replaceAll("^/+|/+$", "");
        return path.isEmpty() ? "" : path + "/";
    }

    Optional<String> find(Credential credential) {
        return Optional.ofNullable(credentials.get(credential));
    }

    String require(Credential credential) throws RepositoryException {
        return find(credential).orElseThrow(() -> new RepositoryException(lacks(credential)));
    }

    private String lacks(Credential credential) {
        return url + " needs credentials: add the entry '" + credential.entry
                + "' to the Secret of credentialsSecretRef, or set " + credential.variable + " for the command line";
    }

    /** Returns the workload identity, in place of a missing credential. */
    <T> T requireIdentity(Credential missing, Supplier<Optional<T>> identity) throws RepositoryException {
        Optional<T> found = mayUseIdentity ? identity.get() : Optional.empty();
        return found.orElseThrow(() -> new RepositoryException(lacks(missing)
                + ". This process has no workload identity for it. To work without a key, " + Loan.REMEDY
                + " (API servers: spec.api.serviceAccountAnnotations), or have an administrator list this namespace, URL and"
                + " endpoint in the Helm value workloadIdentity.grants"));
    }

    /** Returns a client that trusts the CAs of this location, or those of the JDK. */
    BoundedClient httpClient() throws GeneralSecurityException {
        Optional<String> pem = find(Credential.CA_CERTIFICATES);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, pem.isEmpty() ? null : CaCertificates.trustManagers(pem.get()), null);
        return BoundedClient.trusting(tls);
    }

    /** Returns the URL, without credentials. */
    @Override
    public String toString() {
        return url;
    }
}
