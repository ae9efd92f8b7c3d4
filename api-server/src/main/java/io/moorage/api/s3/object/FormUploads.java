package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.PostPolicy;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.auth.S3Signatures;
import io.moorage.api.s3.body.ChecksumFields;
import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.body.PostForm;
import io.moorage.api.s3.body.S3Options;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.bucket.AccessControlLists;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Principal;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.v1.ObjectLock;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * PostObject: uploads by HTML forms (Amazon S3 API reference, "POST Object"). The fields before the file hold the key,
 * the signed policy and what a PutObject has in its headers. Thread-safe.
 */
public final class FormUploads {
    private final S3Signatures signatures;
    private final Authorization authorization;
    private final ObjectEncryption encryption;
    private final AccessControlLists acls;

    public FormUploads(
            S3Signatures signatures,
            Authorization authorization,
            ObjectEncryption encryption,
            AccessControlLists acls) {
        this.signatures = signatures;
        this.authorization = authorization;
        this.encryption = encryption;
        this.acls = acls;
    }

    public void post(S3Exchange exchange, Bucket bucket) throws IOException {
        PostForm form = PostForm.open(
                exchange.rawBody(), exchange.header("Content-Type").orElse(""));
        Principal principal =
                signatures.verifyForm(form.fields(), exchange.http().client());
        // The policy of the form may refuse its signer.
        exchange.http().audit().setSigner(principal.signIn());
        Map<String, String> fields = new TreeMap<>(form.fields());
        fields.replaceAll((name, value) -> value.replace(PostPolicy.FILE_NAME, form.fileName()));
        String key = fields.getOrDefault("key", "");
        if (key.isEmpty()) {
            throw new S3Exception(S3ErrorCode.USER_KEY_MUST_BE_SPECIFIED);
        }
        S3Target.checkKeyLength(key);
        S3Target.checkNewKey(key);
        Optional<PostPolicy> policy = Optional.ofNullable(fields.get("policy")).map(PostPolicy::parse);
        fields.put("bucket", bucket.name());
        policy.ifPresent(signed -> signed.withFileName(form.fileName()).check(fields, Instant.now()));
        S3Exchange upload = exchange.withForm(principal, key, options(fields));
        upload.refuseKeysInClear();
        authorization.check(upload, bucket, Permission.WRITE);
        respond(
                upload,
                bucket,
                fields,
                put(upload, bucket.with(bucket.options().withUser(principal.share(bucket.name()))), form, policy));
    }

    private static Headers options(Map<String, String> fields) throws IOException {
        Headers options = S3Options.ofForm(fields);
        String tagging = fields.getOrDefault("tagging", "");
        return tagging.isEmpty()
                ? options
                : options.with(Map.of(
                        "x-amz-tagging",
                        Tags.read(
                                        new ByteArrayInputStream(tagging.getBytes(StandardCharsets.UTF_8)),
                                        Tags.MAX_OF_OBJECT)
                                .toHeader()));
    }

    private StoredObject put(S3Exchange exchange, Bucket bucket, PostForm form, Optional<PostPolicy> policy)
            throws IOException {
        Headers options = exchange.headers();
        NewObject object = NewObject.of(options)
                .with(acls.ofNewObject(exchange, bucket).attributes(bucket))
                .with(List.of(StoredObject.item(StoredObject.ORIGIN, "Post")));
        UploadBody body = UploadBody.open(
                form,
                options,
                Payload.UNSIGNED,
                options.first("x-amz-checksum-algorithm").map(ChecksumFields::algorithm));
        body.limitTo(Math.min(
                ObjectWrites.MAX_BYTES, policy.map(PostPolicy::maxLength).orElse(Long.MAX_VALUE)));
        UploadedContent content = new UploadedContent(body, encryption.forObject(options, bucket.defaultEncryption()));
        ObjectLock lock = ObjectLockConfiguration.lockOfNewVersion(options, bucket);
        WriteTarget target = WriteTarget.of(exchange, bucket, true);
        StoredObject stored = target.write(() -> ObjectWrites.putFile(target, object, content, lock, () -> {
            // The size is known only now.
            policy.ifPresent(signed -> signed.checkLength(content.bodyDigests().size()));
            return content.digests();
        }));
        content.encryptor().ifPresent(used -> used.responseHeaders().forEach(exchange::setHeader));
        content.bodyDigests().checksum().ifPresent(exchange::setChecksum);
        return stored;
    }

    /** Redirects or responds as the fields success_action_redirect and success_action_status say. */
    private static void respond(S3Exchange exchange, Bucket bucket, Map<String, String> fields, StoredObject object) {
        exchange.setHeader("ETag", object.quotedEtag());
        object.setHeadersOfWrite(exchange, bucket);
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
            xml.echo("Key", key);
            xml.text("ETag", quotedEtag);
        });
    }
}
