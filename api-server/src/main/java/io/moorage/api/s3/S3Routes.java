package io.moorage.api.s3;

import static io.moorage.api.s3.S3Routes.Check.ADMIN;
import static io.moorage.api.s3.S3Routes.Check.EACH_KEY;
import static io.moorage.api.s3.S3Routes.Check.FORM;
import static io.moorage.api.s3.S3Routes.Check.NONE;
import static io.moorage.api.s3.S3Routes.Check.READ;
import static io.moorage.api.s3.S3Routes.Check.SIGNED_IN;
import static io.moorage.api.s3.S3Routes.Check.WRITE;
import static io.moorage.api.s3.bucket.BucketSettings.Setting.CORS;
import static io.moorage.api.s3.bucket.BucketSettings.Setting.ENCRYPTION;
import static io.moorage.api.s3.bucket.BucketSettings.Setting.LIFECYCLE;
import static io.moorage.api.s3.bucket.BucketSettings.Setting.PUBLIC_ACCESS_BLOCK;
import static io.moorage.api.s3.bucket.BucketSettings.Setting.TAGGING;
import static io.moorage.api.s3.bucket.BucketSettings.Setting.WEBSITE;
import static io.moorage.api.s3.http.S3Target.Level.BUCKET;
import static io.moorage.api.s3.http.S3Target.Level.OBJECT;
import static io.moorage.api.s3.http.S3Target.Level.SERVICE;

import io.moorage.api.errors.Problem;
import io.moorage.api.history.SnapshotPath;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.Bucket.Handler;
import io.moorage.api.s3.bucket.BucketOperations;
import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.api.s3.bucket.BucketSettings;
import io.moorage.api.s3.bucket.CorsConfiguration;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.http.S3Target.Level;
import io.moorage.api.s3.multipart.MultipartUploads;
import io.moorage.api.s3.multipart.UploadCompletion;
import io.moorage.api.s3.multipart.UploadLists;
import io.moorage.api.s3.multipart.UploadParts;
import io.moorage.api.s3.notification.BucketNotifications;
import io.moorage.api.s3.object.FormUploads;
import io.moorage.api.s3.object.ObjectAttributes;
import io.moorage.api.s3.object.ObjectCopies;
import io.moorage.api.s3.object.ObjectDeletes;
import io.moorage.api.s3.object.ObjectListings;
import io.moorage.api.s3.object.ObjectReads;
import io.moorage.api.s3.object.ObjectRenames;
import io.moorage.api.s3.object.ObjectSettings;
import io.moorage.api.s3.object.ObjectWrites;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.client.CallOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The routing table of S3: which request is which operation, what its caller must be allowed, and who serves it.
 *
 * <p>S3 selects operations by method, by what the path names (service, bucket or object), and by a query parameter, the
 * sub-resource: {@code PUT /bucket/key?tagging} is PutObjectTagging. To find what serves a request, look for its line
 * in the constructor. Thread-safe.
 */
final class S3Routes {
    /** What the caller must be allowed before the handler is called. */
    enum Check {
        /** Nothing: preflight requests carry no credentials. The bucket need not exist. */
        NONE,
        /** The request must be signed. The handler checks the rest. The bucket need not exist. */
        SIGNED_IN,
        /** Nothing yet: credentials are in the form, which the handler reads and checks. */
        FORM,
        /** Nothing yet: the handler checks each key of the body. */
        EACH_KEY,
        /** The bucket's policy or a grant with READ_ONLY. */
        READ,
        /** The bucket's policy or a grant with READ_WRITE. */
        WRITE,
        /** The bucket's policy or a grant with ADMIN. */
        ADMIN
    }

    /**
     * A line of the table.
     *
     * @param method HTTP method; "COPY" is a PUT with x-amz-copy-source
     * @param subresource query parameter that selects the operation; empty: none
     * @param operation name of AWS, also used in metrics and the access log
     * @param permission null if the check needs none
     * @param handler null: not implemented
     */
    record Route(
            String method,
            Level level,
            String subresource,
            String operation,
            Check check,
            Permission permission,
            Handler handler) {

        /** The request line, such as {@code PUT /{bucket}/{key}?tagging}. */
        String requestLine() {
            String path = switch (level) {
                case SERVICE -> "/";
                case BUCKET -> "/{bucket}";
                case OBJECT -> "/{bucket}/{key}";
            };
            return method + " " + path + (subresource.isEmpty() ? "" : "?" + subresource);
        }

        /** Whether the signature is in headers or query string. */
        boolean isSigned() {
            return check != Check.NONE && check != Check.FORM;
        }
    }

    private static final Set<String> FINDING_BUCKET = Set.of("HeadBucket", "GetBucketLocation");

    /** By {@link #selector}. */
    private final Map<String, Route> routes = new LinkedHashMap<>();

    private final Map<Level, Set<String>> subresources =
            Map.of(SERVICE, new HashSet<>(), BUCKET, new HashSet<>(), OBJECT, new HashSet<>());

    private final Authorization authorization;

    S3Routes(
            BucketRegistry registry,
            Authorization authorization,
            BucketOperations buckets,
            ObjectDeletes deletes,
            FormUploads forms,
            BucketSettings settings,
            ObjectEncryption encryption,
            AccessControlLists acls,
            BucketNotifications notifications) {

        this.authorization = authorization;
        ObjectListings listings = new ObjectListings();
        ObjectReads reads = new ObjectReads(encryption);
        ObjectSettings objects = new ObjectSettings(acls);
        MultipartUploads uploads = new MultipartUploads(encryption, acls);
        UploadParts parts = new UploadParts(authorization, encryption);
        UploadLists lists = new UploadLists();
        Handler preflight = (exchange, bucket) -> CorsConfiguration.preflight(exchange, registry);

        // spotless:off
        //      method     ?sub-resource        operation                         IAM action                              check      handler
        service("GET",     "",                  "ListBuckets",                    "s3:ListAllMyBuckets",                  SIGNED_IN, (exchange, bucket) -> buckets.list(exchange));
        service("OPTIONS", "",                  "OptionsBucket",                  "",                                     NONE,      preflight);

        bucket("PUT",      "",                  "CreateBucket",                   "s3:CreateBucket",                      SIGNED_IN, (exchange, bucket) -> buckets.create(exchange));
        bucket("DELETE",   "",                  "DeleteBucket",                   "s3:DeleteBucket",                      ADMIN,     buckets::delete);
        bucket("HEAD",     "",                  "HeadBucket",                     "s3:ListBucket",                        READ,      buckets::head);
        bucket("GET",      "",                  "ListObjects",                    "s3:ListBucket",                        READ,      listings::list);
        bucket("GET",      "list-type",         "ListObjectsV2",                  "s3:ListBucket",                        READ,      listings::listV2);
        bucket("GET",      "versions",          "ListObjectVersions",             "s3:ListBucketVersions",                READ,      listings::listVersions);
        bucket("GET",      "uploads",           "ListMultipartUploads",           "s3:ListBucketMultipartUploads",        READ,      lists::uploads);
        bucket("POST",     "delete",            "DeleteObjects",                  "s3:DeleteObject[Version]",             EACH_KEY,  deletes::deleteAll);
        bucket("POST",     "",                  "PostObject",                     "s3:PutObject",                         FORM,      forms::post);
        bucket("OPTIONS",  "",                  "OptionsBucket",                  "",                                     NONE,      preflight);
        bucket("GET",      "location",          "GetBucketLocation",              "s3:GetBucketLocation",                 READ,      buckets::location);
        bucket("GET",      "versioning",        "GetBucketVersioning",            "s3:GetBucketVersioning",               READ,      settings::getVersioning);
        bucket("PUT",      "versioning",        "PutBucketVersioning",            "s3:PutBucketVersioning",               ADMIN,     settings::putVersioning);
        bucket("GET",      "tagging",           "GetBucketTagging",               "s3:GetBucketTagging",                  ADMIN,     settings.get(TAGGING));
        bucket("PUT",      "tagging",           "PutBucketTagging",               "s3:PutBucketTagging",                  ADMIN,     settings::putTagging);
        bucket("DELETE",   "tagging",           "DeleteBucketTagging",            "s3:PutBucketTagging",                  ADMIN,     settings.delete(TAGGING));
        bucket("GET",      "cors",              "GetBucketCors",                  "s3:GetBucketCORS",                     ADMIN,     settings.get(CORS));
        bucket("PUT",      "cors",              "PutBucketCors",                  "s3:PutBucketCORS",                     ADMIN,     settings::putCors);
        bucket("DELETE",   "cors",              "DeleteBucketCors",               "s3:PutBucketCORS",                     ADMIN,     settings.delete(CORS));
        bucket("GET",      "policy",            "GetBucketPolicy",                "s3:GetBucketPolicy",                   ADMIN,     settings::getPolicy);
        bucket("PUT",      "policy",            "PutBucketPolicy",                "s3:PutBucketPolicy",                   ADMIN,     settings::putPolicy);
        bucket("DELETE",   "policy",            "DeleteBucketPolicy",             "s3:DeleteBucketPolicy",                ADMIN,     settings::deletePolicy);
        bucket("GET",      "policyStatus",      "GetBucketPolicyStatus",          "s3:GetBucketPolicyStatus",             ADMIN,     settings::getPolicyStatus);
        bucket("GET",      "acl",               "GetBucketAcl",                   "s3:GetBucketAcl",                      ADMIN,     acls::getOfBucket);
        bucket("PUT",      "acl",               "PutBucketAcl",                   "s3:PutBucketAcl",                      ADMIN,     acls::putOfBucket);
        bucket("GET",      "lifecycle",         "GetBucketLifecycle",             "s3:GetLifecycleConfiguration",         ADMIN,     settings::getLifecycle);
        bucket("PUT",      "lifecycle",         "PutBucketLifecycle",             "s3:PutLifecycleConfiguration",         ADMIN,     settings::putLifecycle);
        bucket("DELETE",   "lifecycle",         "DeleteBucketLifecycle",          "s3:PutLifecycleConfiguration",         ADMIN,     settings.delete(LIFECYCLE));
        bucket("GET",      "object-lock",       "GetObjectLockConfiguration",     "s3:GetBucketObjectLockConfiguration",  ADMIN,     settings::getObjectLock);
        bucket("PUT",      "object-lock",       "PutObjectLockConfiguration",     "s3:PutBucketObjectLockConfiguration",  ADMIN,     settings::putObjectLock);
        bucket("GET",      "encryption",        "GetBucketEncryption",            "s3:GetEncryptionConfiguration",        ADMIN,     settings.get(ENCRYPTION));
        bucket("PUT",      "encryption",        "PutBucketEncryption",            "s3:PutEncryptionConfiguration",        ADMIN,     settings::putEncryption);
        bucket("DELETE",   "encryption",        "DeleteBucketEncryption",         "s3:PutEncryptionConfiguration",        ADMIN,     settings.delete(ENCRYPTION));
        bucket("GET",      "publicAccessBlock", "GetPublicAccessBlock",           "s3:GetBucketPublicAccessBlock",        ADMIN,     settings.get(PUBLIC_ACCESS_BLOCK));
        bucket("PUT",      "publicAccessBlock", "PutPublicAccessBlock",           "s3:PutBucketPublicAccessBlock",        ADMIN,     settings::putPublicAccessBlock);
        bucket("DELETE",   "publicAccessBlock", "DeletePublicAccessBlock",        "s3:PutBucketPublicAccessBlock",        ADMIN,     settings.delete(PUBLIC_ACCESS_BLOCK));
        bucket("GET",      "ownershipControls", "GetBucketOwnershipControls",     "s3:GetBucketOwnershipControls",        ADMIN,     acls::getOwnership);
        bucket("PUT",      "ownershipControls", "PutBucketOwnershipControls",     "s3:PutBucketOwnershipControls",        ADMIN,     acls::putOwnership);
        bucket("DELETE",   "ownershipControls", "DeleteBucketOwnershipControls",  "s3:PutBucketOwnershipControls",        ADMIN,     acls::deleteOwnership);
        bucket("GET",      "requestPayment",    "GetBucketRequestPayment",        "s3:GetBucketRequestPayment",           ADMIN,     settings::getRequestPayment);
        bucket("PUT",      "requestPayment",    "PutBucketRequestPayment",        "s3:PutBucketRequestPayment",           ADMIN,     BucketSettings.putDefault("RequestPaymentConfiguration", Map.of("Payer", "BucketOwner")));
        bucket("GET",      "logging",           "GetBucketLogging",               "s3:GetBucketLogging",                  ADMIN,     BucketSettings.unset("BucketLoggingStatus"));
        bucket("PUT",      "logging",           "PutBucketLogging",               "s3:PutBucketLogging",                  ADMIN,     BucketSettings.putDefault("BucketLoggingStatus", Map.of()));
        bucket("GET",      "notification",      "GetBucketNotification",          "s3:GetBucketNotification",             ADMIN,     notifications::get);
        bucket("PUT",      "notification",      "PutBucketNotification",          "s3:PutBucketNotification",             ADMIN,     notifications::put);
        bucket("GET",      "accelerate",        "GetBucketAccelerate",            "s3:GetAccelerateConfiguration",        ADMIN,     BucketSettings.unset("AccelerateConfiguration"));
        bucket("PUT",      "accelerate",        "PutBucketAccelerate",            "s3:PutAccelerateConfiguration",        ADMIN,     BucketSettings.putDefault("AccelerateConfiguration", Map.of("Status", "Suspended")));
        bucket("GET",      "website",           "GetBucketWebsite",               "s3:GetBucketWebsite",                  ADMIN,     settings.get(WEBSITE));
        bucket("PUT",      "website",           "PutBucketWebsite",               "s3:PutBucketWebsite",                  ADMIN,     settings::putWebsite);
        bucket("DELETE",   "website",           "DeleteBucketWebsite",            "s3:DeleteBucketWebsite",               ADMIN,     settings.delete(WEBSITE));
        bucket("GET",      "replication",       "GetBucketReplication",           "s3:GetReplicationConfiguration",       ADMIN,     settings::getReplication);
        bucket("PUT",      "replication",       "PutBucketReplication",           "s3:PutReplicationConfiguration",       ADMIN,     settings::putReplication);
        bucket("DELETE",   "replication",       "DeleteBucketReplication",        "s3:PutReplicationConfiguration",       ADMIN,     settings::deleteReplication);

        object("GET",      "",                  "GetObject",                      "s3:GetObject[Version]",                READ,      reads::get);
        object("HEAD",     "",                  "HeadObject",                     "s3:GetObject[Version]",                READ,      reads::head);
        object("PUT",      "",                  "PutObject",                      "s3:PutObject",                         WRITE,     new ObjectWrites(encryption, acls)::put);
        object("COPY",     "",                  "CopyObject",                     "s3:PutObject",                         WRITE,     new ObjectCopies(authorization, encryption, acls)::copy);
        object("DELETE",   "",                  "DeleteObject",                   "s3:DeleteObject[Version]",             WRITE,     deletes::delete);
        object("OPTIONS",  "",                  "OptionsObject",                  "",                                     NONE,      preflight);
        object("PUT",      "renameObject",      "RenameObject",                   "s3:PutObject",                         WRITE,     new ObjectRenames(authorization)::rename);
        object("GET",      "attributes",        "GetObjectAttributes",            "s3:GetObject[Version]Attributes",      READ,      new ObjectAttributes(encryption)::get);
        object("GET",      "tagging",           "GetObjectTagging",               "s3:GetObject[Version]Tagging",         READ,      objects::getTagging);
        object("PUT",      "tagging",           "PutObjectTagging",               "s3:PutObject[Version]Tagging",         WRITE,     objects::putTagging);
        object("DELETE",   "tagging",           "DeleteObjectTagging",            "s3:DeleteObject[Version]Tagging",      WRITE,     objects::deleteTagging);
        object("GET",      "acl",               "GetObjectAcl",                   "s3:GetObject[Version]Acl",             READ,      objects::getAcl);
        object("PUT",      "acl",               "PutObjectAcl",                   "s3:PutObject[Version]Acl",             WRITE,     objects::putAcl);
        object("GET",      "retention",         "GetObjectRetention",             "s3:GetObjectRetention",                READ,      objects::getRetention);
        object("PUT",      "retention",         "PutObjectRetention",             "s3:PutObjectRetention",                WRITE,     objects::putRetention);
        object("GET",      "legal-hold",        "GetObjectLegalHold",             "s3:GetObjectLegalHold",                READ,      objects::getLegalHold);
        object("PUT",      "legal-hold",        "PutObjectLegalHold",             "s3:PutObjectLegalHold",                WRITE,     objects::putLegalHold);
        object("POST",     "restore",           "RestoreObject",                  "s3:RestoreObject",                     WRITE,     objects::restore);
        object("POST",     "uploads",           "CreateMultipartUpload",          "s3:PutObject",                         WRITE,     uploads::create);
        object("PUT",      "uploadId",          "UploadPart",                     "s3:PutObject",                         WRITE,     parts::put);
        object("COPY",     "uploadId",          "UploadPartCopy",                 "s3:PutObject",                         WRITE,     parts::copy);
        object("GET",      "uploadId",          "ListParts",                      "s3:ListMultipartUploadParts",          READ,      lists::parts);
        object("POST",     "uploadId",          "CompleteMultipartUpload",        "s3:PutObject",                         WRITE,     new UploadCompletion(encryption)::complete);
        object("DELETE",   "uploadId",          "AbortMultipartUpload",           "s3:AbortMultipartUpload",              WRITE,     uploads::abort);
        // spotless:on

        for (String feature : List.of("Analytics", "Inventory", "Metrics", "Intelligent-Tiering")) {
            String name = "Bucket" + feature.replace("-", "");
            notImplemented(
                    BUCKET,
                    feature.toLowerCase(Locale.ROOT),
                    "GET Get" + name,
                    "PUT Put" + name,
                    "DELETE Delete" + name);
        }
        notImplemented(
                BUCKET,
                "metadataConfiguration",
                "GET GetBucketMetadata",
                "POST CreateBucketMetadata",
                "DELETE DeleteBucketMetadata");
        notImplemented(
                BUCKET,
                "metadataTable",
                "GET GetBucketMetadataTable",
                "POST CreateBucketMetadataTable",
                "DELETE DeleteBucketMetadataTable");
        notImplemented(BUCKET, "metadataInventoryTable", "PUT UpdateBucketMetadataInventoryTable");
        notImplemented(BUCKET, "metadataJournalTable", "PUT UpdateBucketMetadataJournalTable");
        notImplemented(BUCKET, "abac", "GET GetBucketAbac", "PUT PutBucketAbac");
        notImplemented(BUCKET, "session", "GET CreateSession");
        notImplemented(OBJECT, "encryption", "PUT UpdateObjectEncryption");
        notImplemented(OBJECT, "select", "POST SelectObjectContent");
        notImplemented(OBJECT, "torrent", "GET GetObjectTorrent");
        notImplemented(
                OBJECT,
                "annotation",
                "GET GetObjectAnnotation",
                "PUT PutObjectAnnotation",
                "DELETE DeleteObjectAnnotation");
    }

    private void service(
            String method, String subresource, String operation, String action, Check check, Handler handler) {
        add(method, SERVICE, subresource, operation, action, check, handler);
    }

    private void bucket(
            String method, String subresource, String operation, String action, Check check, Handler handler) {
        add(method, BUCKET, subresource, operation, action, check, handler);
    }

    private void object(
            String method, String subresource, String operation, String action, Check check, Handler handler) {
        add(method, OBJECT, subresource, operation, action, check, handler);
    }

    /** @param methodsAndOperations each "METHOD Operation" */
    private void notImplemented(Level level, String subresource, String... methodsAndOperations) {
        for (String entry : methodsAndOperations) {
            String[] words = entry.split(" ");
            add(words[0], level, subresource, words[1], "", ADMIN, null);
        }
    }

    private void add(
            String method,
            Level level,
            String subresource,
            String operation,
            String action,
            Check check,
            Handler handler) {
        Permission permission = switch (check) {
            case READ -> new Permission(action, AccessGrant.Access.READ_ONLY);
            case WRITE -> new Permission(action, AccessGrant.Access.READ_WRITE);
            case ADMIN -> new Permission(action, AccessGrant.Access.ADMIN);
            case NONE, SIGNED_IN, FORM, EACH_KEY -> null;
        };
        Route route = new Route(method, level, subresource, operation, check, permission, handler);
        if (routes.put(selector(method, level, subresource), route) != null) {
            throw new IllegalStateException("two routes for " + method + " " + level + " ?" + subresource);
        }
        if (!subresource.isEmpty()) {
            subresources.get(level).add(subresource);
        }
    }

    Collection<Route> all() {
        return Collections.unmodifiableCollection(routes.values());
    }

    /**
     * Finds the route of a request. Ignores unknown query parameters, as AWS does.
     *
     * @throws S3Exception InvalidArgument if the query names two sub-resources; MethodNotAllowed if there is no route
     */
    Route resolve(RequestHead head, S3Target target) {
        String subresource = subresource(head, target.level());
        String method = head.method();
        Route route = null;
        if (method.equals("PUT") && head.headers().has("x-amz-copy-source")) {
            route = routes.get(selector("COPY", target.level(), subresource));
        }
        if (route == null) {
            route = routes.get(selector(method, target.level(), subresource));
        }
        if (route == null && (method.equals("HEAD") || method.equals("OPTIONS"))) {
            // These methods have no sub-resources: they are about the bucket or object itself.
            route = routes.get(selector(method, target.level(), ""));
        }
        if (route == null) {
            String resource = subresource.isEmpty() ? target.level().name() : subresource.toUpperCase(Locale.ROOT);
            throw new S3Exception(S3ErrorCode.METHOD_NOT_ALLOWED)
                    .with("Method", method)
                    .with("ResourceType", resource);
        }
        return route;
    }

    /** A text, because without the optimizing compiler a record takes several times as long to look up. */
    private static String selector(String method, Level level, String subresource) {
        return method + " " + level.name() + " " + subresource;
    }

    private String subresource(RequestHead head, Level level) {
        List<String> named = new ArrayList<>();
        for (Query.Parameter parameter : head.query().parameters()) {
            if (subresources.get(level).contains(parameter.name()) && !named.contains(parameter.name())) {
                named.add(parameter.name());
            }
        }
        if (named.size() > 1) {
            throw S3Exception.invalidArgument(
                    "Conflicting query string parameters: " + String.join(", ", named), "ResourceType", named.get(0));
        }
        if (named.isEmpty()) {
            // A part without its upload is an UploadPart that the handler refuses. "complete" is an old name of
            // completion.
            boolean part = head.method().equals("PUT") && head.query().has("partNumber");
            boolean complete = head.method().equals("POST") && head.query().has("complete");
            return level == OBJECT && (part || complete) ? "uploadId" : "";
        }
        boolean listV1 = named.get(0).equals("list-type")
                && !head.query().first("list-type").orElse("").equals("2");
        return listV1 ? "" : named.get(0);
    }

    /** Checks the caller and calls the handler. @throws S3Exception NoSuchBucket, AccessDenied, NotImplemented */
    void dispatch(Route route, S3Exchange exchange) throws IOException {
        if (route.permission() != null && route.permission().action().equals("s3:PutObject")) {
            S3Target.checkNewKey(exchange.key());
        }
        Bucket bucket = null;
        if (route.check() == Check.SIGNED_IN) {
            authorization.checkSignedIn(exchange);
        } else if (route.check() != Check.NONE) {
            String name = exchange.target().bucket();
            bucket = switch (route.check()) {
                case FORM -> authorization.requireForForm(name);
                case EACH_KEY -> authorization.requireForEachKey(exchange, name);
                default ->
                    route.handler() == null
                            ? authorization.requireForEachKey(exchange, name)
                            : authorization.require(exchange, name);
            };
            if (route.handler() == null) {
                throw S3Exception.notImplemented(route.operation() + " is not implemented.");
            }
            if (route.check() == Check.WRITE
                    && (bucket.hasPolicy()
                            || exchange.principal().hasOwnPolicies()
                            || exchange.principal().sessionPolicy().isPresent())) {
                impliedOptions(route, exchange, bucket).ifPresent(exchange::implyOptions);
            }
            if (route.check() == Check.READ && readSnapshot(route, exchange, bucket)) {
                return;
            }
            if (FINDING_BUCKET.contains(route.operation())) {
                authorization.checkFinds(exchange, bucket, route.permission());
            } else if (route.permission() != null) {
                authorization.check(exchange, bucket, route.permission());
            }
            if (route.level() == OBJECT) {
                bucket.defaultEncryption().responseHeaders(exchange.headers()).forEach(exchange::setHeader);
            }
        }
        try {
            route.handler().handle(exchange, bucket == null ? null : bucket.with(options(exchange)));
        } catch (S3Exception e) {
            if (e.code() == S3ErrorCode.NO_SUCH_KEY && bucket != null && !bucket.isMountable()) {
                // AWS's answer for a key above its limit. In a mountable volume such a path is an ordinary one.
                S3Target.checkNewKey(exchange.key());
            }
            throw e;
        }
    }

    /** Returns the options that policies must see although they are not in the headers: in the body, or given when an upload began. */
    private static Optional<Map<String, String>> impliedOptions(Route route, S3Exchange exchange, Bucket bucket)
            throws IOException {
        return route.subresource().equals("uploadId")
                ? MultipartUploads.optionsOfUpload(exchange, bucket)
                : ObjectSettings.optionsInBody(route.operation(), exchange);
    }

    /** Serves a listing or the read of an object below .snapshot/NAME/. @return false if the request is about the present state */
    private boolean readSnapshot(Route route, S3Exchange exchange, Bucket bucket) throws IOException {
        boolean isListing = route.operation().startsWith("ListObjects");
        String path = isListing ? exchange.query("prefix").orElse("") : exchange.key();
        if (!SnapshotPath.isReserved(path) || route.subresource().equals("uploadId")) {
            return false;
        }
        Optional<SnapshotPath> found = bucket.with(options(exchange))
                .snapshotPath(exchange, path)
                .filter(each -> isListing || !each.key().isEmpty());
        if (found.isPresent()) {
            S3Exchange inner = exchange.inSnapshot(found.get().key());
            authorization.check(inner, bucket, route.permission());
            // A listing answers with the prefix that the client sent.
            route.handler()
                    .handle(
                            isListing ? exchange : inner,
                            bucket.with(found.get().call()));
        }
        return found.isPresent();
    }

    /** X-Consistency and X-Deadline-Ms apply as in REST. */
    private static CallOptions options(S3Exchange exchange) {
        try {
            return exchange.http().headerOptions();
        } catch (Problem e) {
            throw new S3Exception(S3ErrorCode.INVALID_ARGUMENT, e.getMessage());
        }
    }
}
