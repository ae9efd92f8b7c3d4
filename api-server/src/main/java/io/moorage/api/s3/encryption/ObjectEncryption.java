package io.moorage.api.s3.encryption;

import io.moorage.api.s3.encryption.EncryptionInfo.Kind;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.EntryReader;
import io.moorage.client.form.ClusterKeys;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Encrypts new objects and parts, and decrypts stored ones for requests that bring the right key. A request that asks
 * for encryption fails if it cannot be had. Thread-safe.
 *
 * <p>For SSE-S3 and SSE-KMS this class only chooses the cluster's key, and the client library encrypts the extents. It seals objects itself
 * for SSE-C, and in groups whose store format is too old.
 */
public final class ObjectEncryption {
    private static final String SSE = "x-amz-server-side-encryption";
    private static final String AES256 = "AES256";
    private static final String KMS = "aws:kms";
    private static final String KEY_ID = SSE + "-aws-kms-key-id";
    private static final Set<String> HEADERS = Set.of(SSE, KEY_ID, SSE + "-bucket-key-enabled");

    private final Supplier<ClusterKeys> clusterKeys;

    public ObjectEncryption(ClusterKeys clusterKeys) {
        this(() -> clusterKeys);
    }

    public ObjectEncryption(Supplier<ClusterKeys> clusterKeys) {
        this.clusterKeys = clusterKeys;
    }

    /**
     * Encrypts the bytes of one object or part while they are stored.
     *
     * @param info what the entry keeps of its encryption; sizes are added with {@link #attribute}
     * @param key null unless the object is sealed
     * @param responseHeaders tell the client how the object was encrypted
     */
    public record Encryptor(EncryptionInfo info, ObjectKey key, Map<String, String> responseHeaders) {

        public InputStream encrypt(InputStream plain) {
            return info.isSealed() ? new EncryptedStream.Encrypting(plain, key) : plain;
        }

        /** Returns the cluster's key with which the client library must encrypt; "" if the object is sealed. */
        public String keyName() {
            return info.isSealed() ? "" : info.keyId();
        }

        /** @param plainSize in bytes; negative: unknown, as is the result then */
        public long encryptedSize(long plainSize) {
            return plainSize < 0 || !info.isSealed() ? plainSize : EncryptedStream.encryptedSize(plainSize);
        }

        /** @param sizes plain sizes of the streams that were encrypted, in order */
        public MetadataItem attribute(List<Long> sizes) {
            return info.withSizes(sizes).attribute();
        }

        /**
         * With a client's key the ETag must not be the MD5 of the plain bytes (Amazon S3 API reference, "Object":
         * ETag).
         */
        public boolean hidesMd5() {
            return info.kind() == Kind.CUSTOMER;
        }
    }

    /**
     * How a bucket encrypts objects whose requests do not say it.
     *
     * @param setting null: it does not
     */
    public record BucketDefault(DefaultEncryption setting, boolean isVolumeEncrypted) {
        public BucketDefault {
            setting = setting == null && isVolumeEncrypted
                    ? new DefaultEncryption(EncryptionAlgorithm.AES256, null, false)
                    : setting;
        }

        /** Whether the encryption of the volume is all that the default asks for. */
        boolean usesKeyOfVolume() {
            return isVolumeEncrypted && setting.keyId() == null;
        }

        /** Returns the response headers for objects that have no encryption of their own. */
        public Map<String, String> responseHeaders(Headers request) {
            boolean hasCustomerKey =
                    request.first(CustomerKey.OBJECT_PREFIX + "algorithm").isPresent();
            return isVolumeEncrypted && !hasCustomerKey ? Map.of(SSE, name(setting.algorithm())) : Map.of();
        }
    }

    /** Derives a secret for one purpose from the cluster's first key; empty if there is no key. */
    public Optional<byte[]> deriveSecret(String purpose) {
        ClusterKeys keys = clusterKeys.get();
        return keys.current().flatMap(keys::find).map(key -> Hashes.hmacSha256(key, purpose));
    }

    /** Returns the name of an algorithm in headers and documents. */
    public static String name(EncryptionAlgorithm algorithm) {
        return algorithm == EncryptionAlgorithm.KMS ? KMS : AES256;
    }

    /** @throws S3Exception if the key of a bucket's default does not exist */
    public void checkKey(BucketDefault wanted) {
        if (!wanted.usesKeyOfVolume()) {
            keyName(Optional.ofNullable(wanted.setting().keyId()));
        }
    }

    /** Finds a key of the cluster. @param keyId its name, or an ARN or alias that ends with it; empty: the first key */
    private String keyName(Optional<String> keyId) {
        String first = clusterKeys
                .get()
                .current()
                .orElseThrow(
                        () -> S3Exception.notImplemented(
                                "Server-side encryption with a key of the cluster needs one; `moorage status` says if the default key is lost."
                                        + " Otherwise set s3.encryption-keys-file of the API server, use an encrypted volume, or encrypt with a key of your own (SSE-C)."));
        String name = keyId.map(id -> id.substring(id.lastIndexOf('/') + 1)).orElse(first);
        if (clusterKeys.get().find(name).isEmpty()) {
            throw new S3Exception(
                    S3ErrorCode.KMS_NOT_FOUND,
                    "The cluster has no key '" + name + "': add it to s3.encryption-keys-file, or omit the key id.");
        }
        return name;
    }

    /**
     * Chooses the encryption of a new object.
     *
     * @return empty: the object needs no encryption of its own
     * @throws S3Exception if the headers are malformed, contradict each other, or ask for an unsupported key or
     *     algorithm
     */
    public Optional<Encryptor> forObject(Headers headers, BucketDefault bucket) {
        Optional<CustomerKey> customer = CustomerKey.ofObject(headers);
        Optional<String> algorithm = algorithm(headers);
        if (customer.isPresent()) {
            if (algorithm.isPresent()) {
                throw S3Exception.invalidArgument(
                        "Server Side Encryption with Customer provided key is incompatible with the encryption method"
                                + " specified",
                        SSE,
                        algorithm.get());
            }
            return Optional.of(sealing(customer.get()));
        }
        Optional<String> usual = Optional.ofNullable(bucket.setting()).map(setting -> name(setting.algorithm()));
        Optional<String> keyId = headers.first(KEY_ID);
        if (keyId.isEmpty() && (algorithm.isEmpty() || algorithm.equals(usual))) {
            if (usual.isEmpty() || bucket.usesKeyOfVolume()) {
                return Optional.empty();
            }
            keyId = Optional.ofNullable(bucket.setting().keyId());
        }
        Kind kind = algorithm.or(() -> usual).orElseThrow().equals(KMS) ? Kind.KMS : Kind.CLUSTER;
        String name = keyName(keyId);
        EncryptionInfo info = new EncryptionInfo(kind, name, new byte[0], List.of());
        return Optional.of(new Encryptor(info, null, responseHeaders(info, Optional.empty())));
    }

    /**
     * Chooses the encryption of an object that must not be plain: the default of its bucket, or else a key of the cluster.
     *
     * @param kmsKeyId empty: SSE-S3
     * @return empty: the volume encrypts the object
     * @throws S3Exception if the cluster lacks the key
     */
    public Optional<Encryptor> atLeast(Optional<String> kmsKeyId, BucketDefault bucket) {
        Map<String, String> request = bucket.setting() != null
                ? Map.of()
                : kmsKeyId.map(id -> Map.of(SSE, KMS, KEY_ID, id)).orElse(Map.of(SSE, AES256));
        return forObject(Headers.of().with(request), bucket);
    }

    private static Encryptor sealing(CustomerKey customer) {
        ObjectKey key = ObjectKey.random();
        EncryptionInfo info = new EncryptionInfo(Kind.CUSTOMER, "", key.wrap(customer.bytes()), List.of());
        return new Encryptor(info, key, responseHeaders(info, Optional.of(customer)));
    }

    /** Refuses the headers that choose an encryption in a request that reads. @throws S3Exception InvalidArgument */
    public static void checkRead(Headers headers) {
        for (String name : List.of(SSE, KEY_ID)) {
            headers.first(name).ifPresent(value -> {
                throw S3Exception.invalidArgument(name + " header is not supported for this operation.", name, value);
            });
        }
    }

    /** The requested algorithm: AES256 or aws:kms. */
    private static Optional<String> algorithm(Headers headers) {
        for (String name : headers.names()) {
            String lower = name.toLowerCase(Locale.ROOT);
            if (lower.startsWith(SSE) && !HEADERS.contains(lower) && !lower.startsWith(CustomerKey.OBJECT_PREFIX)) {
                throw S3Exception.notImplemented("The header " + lower + " is not implemented; omit it.");
            }
        }
        Optional<String> algorithm = headers.first(SSE);
        Optional<String> keyId = headers.first(KEY_ID);
        if (keyId.isPresent()
                && algorithm.filter(value -> value.startsWith(KMS)).isEmpty()) {
            throw S3Exception.invalidArgument("A key id needs the header " + SSE + ": " + KMS, KEY_ID, keyId.get());
        }
        algorithm.ifPresent(value -> {
            if (value.startsWith("aws:") && !value.equals(KMS)) {
                throw S3Exception.notImplemented(SSE + " '" + value + "' is not implemented; use AES256 or aws:kms.");
            }
            if (!value.equals(AES256) && !value.equals(KMS)) {
                throw S3Exception.invalidArgument(
                        "The encryption method specified is not supported; use AES256 or aws:kms", SSE, value);
            }
        });
        return algorithm;
    }

    /**
     * Chooses the encryption of a part, which is that of its upload.
     *
     * @param upload empty: the upload is not encrypted
     * @throws S3Exception InvalidRequest if the part's key is missing, needless or another one
     */
    public Optional<Encryptor> forPart(Optional<EncryptionInfo> upload, Headers headers) {
        Optional<CustomerKey> customer = CustomerKey.ofObject(headers);
        if (customer.isPresent()
                && upload.filter(info -> info.kind() == Kind.CUSTOMER).isEmpty()) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The multipart upload was not initiated with a customer provided key: omit the encryption"
                            + " parameters.");
        }
        return upload.map(info -> {
            if (info.kind() == Kind.CUSTOMER && customer.isEmpty()) {
                throw new S3Exception(
                        S3ErrorCode.INVALID_REQUEST,
                        "The multipart upload initiate requested encryption. Subsequent part requests must include the"
                                + " appropriate encryption parameters.");
            }
            if (!info.isSealed()) {
                return new Encryptor(info, null, responseHeaders(info, customer));
            }
            ObjectKey key = unwrap(info, customer)
                    .orElseThrow(() -> new S3Exception(
                            S3ErrorCode.INVALID_REQUEST,
                            "The provided encryption parameters did not match the ones used originally."));
            return new Encryptor(info, key, responseHeaders(info, customer));
        });
    }

    /** @param customer key of the request */
    public static Map<String, String> responseHeaders(EncryptionInfo info, Optional<CustomerKey> customer) {
        return switch (info.kind()) {
            case CLUSTER -> Map.of(SSE, AES256);
            case KMS -> Map.of(SSE, KMS, KEY_ID, info.keyId());
            case CUSTOMER -> customer.map(CustomerKey::responseHeaders).orElse(Map.of());
        };
    }

    /**
     * Checks that a request may read an entry.
     *
     * @param customer key of the request
     * @return how the entry is encrypted; empty: it is not
     * @throws S3Exception InvalidRequest if the key is missing or needless, AccessDenied if it is another one
     */
    public Optional<EncryptionInfo> check(Entry entry, Optional<CustomerKey> customer) {
        return unlock(entry, customer).map(Unlocked::info);
    }

    /** Returns a reader of the plain bytes. @throws S3Exception as {@link #check} */
    public EntryReader decrypt(EntryReader reader, Optional<CustomerKey> customer) {
        return unlock(reader.entry(), customer)
                .filter(unlocked -> unlocked.info().isSealed())
                .<EntryReader>map(unlocked -> new EncryptedStream.DecryptingReader(
                        reader, unlocked.key(), unlocked.info().sizes()))
                .orElse(reader);
    }

    /** @param key null unless the object is sealed */
    private record Unlocked(EncryptionInfo info, ObjectKey key) {}

    private Optional<Unlocked> unlock(Entry entry, Optional<CustomerKey> customer) {
        Optional<EncryptionInfo> encryption = EncryptionInfo.of(entry);
        boolean needsKey =
                encryption.filter(info -> info.kind() == Kind.CUSTOMER).isPresent();
        if (customer.isPresent() && !needsKey) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST, "The encryption parameters are not applicable to this object.");
        }
        if (customer.isEmpty() && needsKey) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The object was stored using a form of Server Side Encryption. The correct parameters must be"
                            + " provided to retrieve the object.");
        }
        return encryption.map(info -> {
            if (!info.isSealed()) {
                // Fails while the status can still say why.
                clusterKey(info);
                return new Unlocked(info, null);
            }
            ObjectKey key = unwrap(info, customer)
                    .orElseThrow(() -> S3Exception.denied(
                            "the encryption key is not that of the object",
                            "Access Denied: the provided encryption key is not the key of this object."));
            if (info.encryptedSize() != entry.getSize()) {
                throw new S3Exception(
                        S3ErrorCode.INTERNAL_ERROR,
                        "The object was encrypted by S3 and then changed through another API; it can no longer be"
                                + " read.");
            }
            return new Unlocked(info, key);
        });
    }

    private Optional<ObjectKey> unwrap(EncryptionInfo info, Optional<CustomerKey> customer) {
        return ObjectKey.unwrap(
                info.wrappedKey(),
                info.kind() == Kind.CUSTOMER ? customer.orElseThrow().bytes() : clusterKey(info));
    }

    private byte[] clusterKey(EncryptionInfo info) {
        return clusterKeys
                .get()
                .find(info.keyId())
                .orElseThrow(
                        () -> new S3Exception(
                                S3ErrorCode.SERVICE_UNAVAILABLE,
                                "The object is encrypted with the cluster's key '" + info.keyId()
                                        + "', which this server lacks: put it back into its Secret, or into s3.encryption-keys-file."));
    }

    /**
     * Whether a copy can share the stored bytes of its source: neither is encrypted, or both in the same way with the same key.
     *
     * @param source how the source is encrypted, from {@link #check}
     * @param headers of the copy request
     * @param copy how the copy is to be encrypted
     */
    public boolean canShareBytes(Optional<EncryptionInfo> source, Headers headers, Optional<Encryptor> copy) {
        if (source.isEmpty() || copy.isEmpty()) {
            return source.isEmpty() && copy.isEmpty();
        }
        if (source.get().kind() != copy.get().info().kind()
                || source.get().isSealed() != copy.get().info().isSealed()) {
            return false;
        }
        return source.get().kind() != Kind.CUSTOMER
                ? source.get().keyId().equals(copy.get().info().keyId())
                : CustomerKey.ofObject(headers).equals(CustomerKey.ofCopySource(headers));
    }
}
