package io.moorage.sdk;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.internal.ClientSettings;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.RetryingClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The client of one cluster. Create one for the application, and share it between threads.
 *
 * <pre>{@code
 * try (MoorageApi moorage = MoorageApi.fromSecret(Path.of("/etc/moorage"))) {
 *     FilesClient photos = moorage.files("photos");
 *     photos.put("2026/a.jpg", Path.of("a.jpg"));
 * }
 * }</pre>
 *
 * <p>Calls are retried while the cluster is unavailable, for 60 s by default. A retried write of files or keys takes effect once.
 */
@NullMarked
public final class MoorageApi implements AutoCloseable {
    private final RetryingClient http;

    /** Creates a client for the other modules of Moorage. Applications use {@link #builder}. */
    public MoorageApi(RetryingClient http) {
        this.http = http;
    }

    /** Uses the Secret of a StorageUser that is mounted as a directory, and follows its changes. */
    public static MoorageApi fromSecret(Path directory) {
        return builder().secret(directory).build();
    }

    /** Uses an access key. */
    public static MoorageApi connect(String url, String accessKeyId, String secretAccessKey) {
        return builder().url(url).accessKey(accessKeyId, secretAccessKey).build();
    }

    public static Builder builder() {
        return new Builder();
    }

    public FilesClient files(String volume) {
        return new FilesClient(http, VolumeView.of(volume));
    }

    public KeysClient keys(String volume) {
        return new KeysClient(http, VolumeView.of(volume));
    }

    public SnapshotsClient snapshots(String volume) {
        return new SnapshotsClient(http, VolumeView.of(volume));
    }

    public VolumesClient volumes() {
        return new VolumesClient(http);
    }

    public UsersClient users() {
        return new UsersClient(http);
    }

    public ClusterClient cluster() {
        return new ClusterClient(http);
    }

    /**
     * Returns a view with the same connections that retries for another time; with zero, it tries each request once. Closing the view ends
     * only its own calls.
     */
    public MoorageApi retryingFor(Duration time) {
        return new MoorageApi(http.retryingFor(time));
    }

    /** Returns the client below this one, for operations that have no method here. */
    public ApiClient http() {
        return http;
    }

    /** Closes the connections, and ends the running calls. Close locks and leases first. */
    @Override
    public void close() {
        http.close();
    }

    /** Needs exactly one of a Secret, an access key and a token. Without a Secret it also needs a URL. */
    public static final class Builder {
        private final List<UnaryOperator<Endpoint>> credentials = new ArrayList<>();
        private @Nullable Path secret;
        private @Nullable String url;
        private @Nullable Path authority;
        private boolean allowsHttp;
        private boolean hasFixedToken;
        private Duration retryTime = ClientSettings.DEFAULT.retryTime();

        private Builder() {}

        /** Names the API server. It replaces the one in a Secret. */
        public Builder url(String value) {
            url = value;
            return this;
        }

        /** Takes URL, access key and CA from a directory with the entries of a StorageUser's Secret. */
        public Builder secret(Path directory) {
            secret = directory;
            credentials.add(server -> CredentialFiles.withKeyOf(directory, server));
            return this;
        }

        public Builder accessKey(String id, String secretAccessKey) {
            credentials.add(server -> server.withKey(id, secretAccessKey));
            return this;
        }

        /** Signs in with a token of the OpenID Connect issuer or of a ServiceAccount. */
        public Builder token(String token) {
            credentials.add(server -> server.withToken(token));
            hasFixedToken = true;
            return this;
        }

        /** Signs in with the token in a file, and follows its changes. */
        public Builder tokenFile(Path file) {
            credentials.add(
                    server -> server.withToken(CredentialFiles.read(file)).withRemedy("they are from " + file));
            return this;
        }

        /** Trusts only the CA certificates in a PEM file, and follows its changes. */
        public Builder trust(Path file) {
            authority = file;
            return this;
        }

        /** Allows plain HTTP to other machines, although it transmits the credentials unencrypted. */
        public Builder allowHttp() {
            allowsHttp = true;
            return this;
        }

        /** Sets how long a call is retried while the cluster is unavailable, and waits for a server that is silent. */
        public Builder retryFor(Duration time) {
            retryTime = time;
            return this;
        }

        /**
         * Reads the files, but sends no request.
         *
         * @throws ApiException.Invalid if a setting is missing or wrong
         */
        public MoorageApi build() {
            if (credentials.size() != 1) {
                throw ApiErrors.invalid("the builder has " + credentials.size()
                        + " credentials; call exactly one of secret, accessKey, token and tokenFile");
            }
            Plan plan = new Plan(url, secret, authority, allowsHttp, credentials.get(0));
            return new MoorageApi(new RetryingClient(
                    new CredentialFiles(plan::read, System::nanoTime),
                    ClientSettings.DEFAULT.withRetryTime(retryTime).withFixedToken(hasFixedToken)));
        }
    }

    private record Plan(
            @Nullable String url,
            @Nullable Path secret,
            @Nullable Path authority,
            boolean allowsHttp,
            UnaryOperator<Endpoint> signIn) {
        Endpoint read() {
            Endpoint server;
            if (url != null) {
                server = Endpoint.of(url);
            } else if (secret != null) {
                server = Endpoint.of(CredentialFiles.read(secret.resolve("restEndpoint")));
            } else {
                throw ApiErrors.invalid("the builder has no URL; call url or secret");
            }
            if (!server.isEncrypted() && !server.isLoopback() && !allowsHttp) {
                throw ApiErrors.invalid(
                        server
                                + " would transmit the credentials unencrypted; use https://, or call allowHttp if you trust the whole network");
            }
            server = signIn.apply(server);
            return authority == null ? server : server.trusting(CredentialFiles.read(authority));
        }
    }
}
