package io.moorage.api.s3;

import com.google.common.base.Suppliers;
import io.javalin.Javalin;
import io.javalin.config.JavalinConfig;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.admin.control.ControlPlane;
import io.moorage.api.cluster.HealthApi;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.feed.Notifications;
import io.moorage.api.files.ObjectFields;
import io.moorage.api.http.AuditLog;
import io.moorage.api.http.ClientAddresses;
import io.moorage.api.http.Listener;
import io.moorage.api.http.RequestMemory;
import io.moorage.api.limits.RateLimiter;
import io.moorage.api.s3.auth.S3Signatures;
import io.moorage.api.s3.auth.SignatureV4Verifier;
import io.moorage.api.s3.auth.SignedPaths;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.BucketOperations;
import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.api.s3.bucket.BucketSettings;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.notification.BucketNotifications;
import io.moorage.api.s3.notification.ImportedNotifications;
import io.moorage.api.s3.object.CarriedFields;
import io.moorage.api.s3.object.FormUploads;
import io.moorage.api.s3.object.ObjectDeletes;
import io.moorage.api.s3.object.ObjectReads;
import io.moorage.api.s3.sts.SecurityTokenService;
import io.moorage.api.s3.website.Websites;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.users.Users;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.client.form.ClusterKeys;
import io.moorage.protocol.tls.ServerEngines;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** The S3 API on a port of its own, and below /s3 and /aws-s3 of the API server. */
public final class S3Server implements AutoCloseable {
    /** Paths below which S3 is served on the port of the JSON APIs. */
    public static final List<String> MOUNTS = List.of("/s3", "/aws-s3");

    private final S3Routes routes;
    private final S3FrontEnd frontEnd;
    private final ObjectDeletes deletes;
    private final ObjectFields objectFields;
    /** Null if S3 has no port of its own. */
    private final Javalin server;

    private volatile Supplier<ClusterKeys> clusterKeys;

    /** @param tls null: plain HTTP */
    public S3Server(
            ApiConfig config,
            ControlPlane plane,
            VolumeSettings settings,
            BucketRegistry registry,
            Policies policies,
            Users users,
            Notifications notifications,
            ImportedNotifications imported,
            SignatureV4Verifier verifier,
            SecurityTokenService sts,
            ServerEngines tls,
            MeterRegistry metrics,
            AtomicBoolean accessLog,
            AuditLog audit,
            RateLimiter limiter,
            ClientAddresses clients,
            RequestMemory memory) {
        Authorization authorization = new Authorization(registry);
        clusterKeys = Suppliers.memoize(config::readEncryptionKeys);
        ObjectEncryption encryption = new ObjectEncryption(() -> clusterKeys.get());
        objectFields = new CarriedFields(registry, encryption);
        AccessControlLists acls = new AccessControlLists(users, settings);
        S3Signatures signatures = new S3Signatures(
                verifier,
                new SignedPaths(
                        MOUNTS,
                        config.server().port(),
                        config.s3().port(),
                        name -> registry.find(name).isPresent()),
                config.s3().signatureV2());
        deletes = new ObjectDeletes(authorization);
        routes = new S3Routes(
                registry,
                authorization,
                new BucketOperations(
                        config.s3(), plane, settings, registry, authorization, acls, notifications::forgetDeleted),
                deletes,
                new FormUploads(signatures, authorization, encryption, acls),
                new BucketSettings(settings, encryption),
                encryption,
                acls,
                new BucketNotifications(notifications, imported));
        frontEnd = new S3FrontEnd(
                routes,
                signatures,
                registry,
                policies,
                new Websites(registry, authorization, policies, new ObjectReads(encryption)),
                new HealthApi(plane, policies, List::of),
                sts,
                config,
                metrics,
                accessLog,
                audit,
                limiter,
                clients,
                memory);
        server = config.s3().port() < 0
                ? null
                : Listener.create(
                        config, config.s3().host(), config.s3().port(), tls, javalin -> frontEnd.register(javalin, ""));
    }

    /** Returns the rules by which the REST API shows and stores the fields of objects. */
    public ObjectFields objectFields() {
        return objectFields;
    }

    /** Sets where the keys for SSE-S3 come from, in place of the files that the configuration names. */
    public void setClusterKeys(Supplier<ClusterKeys> source) {
        clusterKeys = source;
    }

    /** Returns how many tasks of the port for S3 wait for a thread. */
    public int queuedTasks() {
        return server == null ? 0 : Listener.queuedTasks(server);
    }

    /** Serves S3 below /s3 and /aws-s3 of another server. */
    public void mount(JavalinConfig javalin) {
        MOUNTS.forEach(mount -> frontEnd.register(javalin, mount));
    }

    /** Returns the request lines of all operations that need credentials, such as {@code PUT /{bucket}/{key}?tagging}. */
    public List<String> requestLines() {
        return routes.all().stream()
                .filter(S3Routes.Route::isSigned)
                .map(S3Routes.Route::requestLine)
                .toList();
    }

    public void start() {
        if (server != null) {
            server.start();
        }
    }

    /** Returns the server of the port for S3, if there is one. The caller stops it before {@link #close}. */
    public Optional<Javalin> listener() {
        return Optional.ofNullable(server);
    }

    @Override
    public void close() {
        deletes.close();
    }
}
