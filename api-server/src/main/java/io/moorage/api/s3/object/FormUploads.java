package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.PostPolicy;
import io.moorage.api.s3.auth.SignatureV4Verifier;
import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.body.PostForm;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Exchange;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.security.Principal;
import io.moorage.client.PutOptions;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Precondition;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * PostObject: uploads by HTML forms (Amazon S3 API reference, "POST Object"). The fields before the file hold the key,
 * the signed policy and what a PutObject has in its headers. Thread-safe.
 */
public final class FormUploads {
    /** Fields that mean the same as the header of that name in a PutObject. */
    private static final Set<String> HEADER_FIELDS = Set.of(
            "cache-control",
            "content-type",
            "content-disposition",
            "content-encoding",
            "content-language",
            "content-md5",
            "expires",
            "x-amz-storage-class",
            "x-amz-website-redirect-location",
            "x-amz-sdk-checksum-algorithm",
            "x-amz-tagging");

    private static final List<String> HEADER_FIELD_PREFIXES =
            List.of("x-amz-meta-", "x-amz-checksum-", "x-amz-server-side-encryption");

    private final SignatureV4Verifier verifier;
    private final Authorization authorization;
    private final ObjectEncryption encryption;

    public FormUploads(SignatureV4Verifier verifier, Authorization authorization, ObjectEncryption encryption) {
        this.verifier = verifier;
        this.authorization = authorization;
        this.encryption = encryption;
    }

    public void post(S3Exchange exchange, Bucket bucket) throws IOException {
        PostForm form = PostForm.open(
                exchange.rawBody(), exchange.header("Content-Type").orElse(""));
        Map<String, String> fields = new TreeMap<>(form.fields());
        Principal principal = verifier.verifyForm(fields, exchange.http().client());
        if (fields.getOrDefault("key", "").isEmpty()) {
            throw new S3Exception(S3ErrorCode.USER_KEY_MUST_BE_SPECIFIED);
        }
        String key = fields.get("key").replace("${filename}", form.fileName());
        S3Target.checkKeyLength(key);
        if (key.endsWith("/")) {
            throw S3Exception.notImplemented(
                    "A key that ends with '/' is a directory, which has no content: remove the" + " last '/'.");
        }
        Optional<PostPolicy> policy = Optional.ofNullable(fields.get("policy")).map(PostPolicy::parse);
        fields.put("bucket", bucket.name());
        policy.ifPresent(signed -> signed.check(fields, Instant.now()));
        Headers headers = headers(fields);
        S3Exchange upload = exchange.withForm(principal, key, headers);
        authorization.checkPut(upload, bucket, key);
        respond(upload, bucket, fields, new StoredObject(put(upload, bucket, form, headers, policy)));
    }

    private Entry put(S3Exchange exchange, Bucket bucket, PostForm form, Headers headers, Optional<PostPolicy> policy)
            throws IOException {
        NewObject object = NewObject.of(headers);
        UploadedContent content = new UploadedContent(
                UploadBody.open(form, headers, Payload.UNSIGNED, Optional.empty()),
                encryption.forObject(headers, bucket.defaultEncryption(), bucket::storeFormat));
        PutOptions options = new PutOptions(
                        exchange.key(),
                        object.contentType(),
                        object.metadata(),
                        Precondition.getDefaultInstance(),
                        () -> {
                            // The size is known only now; throwing here discards the upload.
                            policy.ifPresent(signed ->
                                    signed.checkLength(content.bodyDigests().size()));
                            return content.digests();
                        },
                        () -> content.attributes(object.attributes(content.facts())),
                        ObjectLockConfiguration.lockOfNewVersion(exchange.headers(), bucket))
                .withKeyName(UploadedContent.keyName(content.encryptor()));
        Entry entry = bucket.store()
                .put(options, content.stored(), -1, bucket.options())
                .getEntry();
        content.encryptor().ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        return entry;
    }

    private static Headers headers(Map<String, String> fields) {
        List<String> pairs = new ArrayList<>();
        fields.forEach((name, value) -> {
            if (HEADER_FIELDS.contains(name) || HEADER_FIELD_PREFIXES.stream().anyMatch(name::startsWith)) {
                pairs.addAll(List.of(name, value));
            } else if (name.equals("acl")) {
                pairs.addAll(List.of("x-amz-acl", value));
            }
        });
        return Headers.of(pairs.toArray(String[]::new));
    }

    /** Redirects or responds as the fields success_action_redirect and success_action_status say. */
    private static void respond(S3Exchange exchange, Bucket bucket, Map<String, String> fields, StoredObject object) {
        exchange.setHeader("ETag", object.quotedEtag());
        object.setVersionHeader(exchange, bucket);
        exchange.setHeader("Location", exchange.objectUrl());
        String redirect = fields.getOrDefault("success_action_redirect", fields.getOrDefault("redirect", ""));
        if (redirect.matches("https?://[\\x21-\\x7e]+")) {
            exchange.setHeader(
                    "Location",
                    redirect + (redirect.contains("?") ? "&" : "?") + "bucket=" + bucket.name() + "&key="
                            + PercentCoding.encode(exchange.key()) + "&etag="
                            + PercentCoding.encode(object.quotedEtag()));
            exchange.respond(303);
            return;
        }
        switch (fields.getOrDefault("success_action_status", "204")) {
            case "200" -> exchange.respond(200);
            case "201" ->
                exchange.respond(
                        201, document(exchange.objectUrl(), bucket.name(), exchange.key(), object.quotedEtag()));
            default -> exchange.respond(204);
        }
    }

    /** The PostResponse document, which has no namespace. */
    static XmlDocument document(String location, String bucket, String key, String quotedEtag) {
        return xml -> xml.element("PostResponse", () -> {
            xml.text("Location", location);
            xml.text("Bucket", bucket);
            xml.text("Key", key);
            xml.text("ETag", quotedEtag);
        });
    }
}
