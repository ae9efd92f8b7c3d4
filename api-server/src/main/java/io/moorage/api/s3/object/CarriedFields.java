package io.moorage.api.s3.object;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.moorage.api.errors.Problem;
import io.moorage.api.files.ObjectFields;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.api.s3.bucket.Tags;
import io.moorage.api.s3.encryption.EncryptionInfo;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.client.PutOptions;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.sdk.model.S3Fields;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Shows an object's stored headers, tags and encryption to the REST API, and takes them from it, so that a copy into another volume keeps them. S3's
 * own rules decide which values are valid, and who may read them.
 */
@NullMarked
public final class CarriedFields implements ObjectFields {
    private static final String HEADER = "X-Moorage-S3";
    private static final Permission READ_TAGS = new Permission("s3:GetObjectTagging", Access.READ_ONLY);

    /** The attribute that holds each header, by the header's name in lower case. */
    private static final Map<String, String> ATTRIBUTES = new TreeMap<>();

    static {
        StoredObject.STORED_HEADERS.forEach(
                (header, attribute) -> ATTRIBUTES.put(header.toLowerCase(Locale.ROOT), attribute));
        ATTRIBUTES.put("x-amz-website-redirect-location", StoredObject.REDIRECT);
    }

    private final BucketRegistry buckets;
    private final ObjectEncryption encryption;

    public CarriedFields(BucketRegistry buckets, ObjectEncryption encryption) {
        this.buckets = buckets;
        this.encryption = encryption;
    }

    @Override
    public @Nullable S3Fields shown(Entry entry, Authorizer authorizer, String volume, String key) {
        S3Fields all = entry.getAttributesCount() == 0 ? S3Fields.NONE : of(new StoredObject(entry));
        boolean isEncrypted = all.encrypted() || (!key.endsWith("/") && isEncrypted(volume));
        if (all.equals(S3Fields.NONE)) {
            return isEncrypted ? new S3Fields(Map.of(), List.of(), Map.of(), false, true) : null;
        }
        Scope scope = Scope.object(volume, key, () -> Optional.of(entry));
        if (!authorizer.allows(Permission.READ, scope)) {
            return new S3Fields(Map.of(), List.of(), Map.of(), true, isEncrypted);
        }
        boolean showsTags = all.tags().isEmpty() || authorizer.allows(READ_TAGS, scope);
        return new S3Fields(
                all.headers(),
                all.latin1(),
                showsTags ? all.tags() : Map.of(),
                !showsTags,
                isEncrypted,
                all.kmsKeyId());
    }

    private boolean isEncrypted(String volume) {
        return buckets.find(volume)
                .filter(bucket -> bucket.defaultEncryption().isVolumeEncrypted())
                .isPresent();
    }

    private static S3Fields of(StoredObject object) {
        Map<String, String> headers = new TreeMap<>();
        ATTRIBUTES.forEach(
                (header, attribute) -> object.attribute(attribute).ifPresent(value -> headers.put(header, value)));
        List<String> latin1 = object.attribute(StoredObject.LATIN1)
                .map(Splitter.on(',')::splitToList)
                .orElse(List.of());
        Optional<EncryptionInfo> encrypted = EncryptionInfo.of(object.entry());
        return new S3Fields(
                headers,
                latin1,
                object.tags().tags(),
                false,
                encrypted.isPresent(),
                encrypted.flatMap(EncryptionInfo::kmsKeyId).orElse(null));
    }

    @Override
    public List<MetadataItem> attributes(HttpExchange exchange) {
        return asHeaders(exchange)
                .map(headers -> NewObject.of(headers).attributesWithTags())
                .orElse(List.of());
    }

    /** Like a bucket's default, this encryption is no header for policies, because the default may take its place. */
    @Override
    public PutOptions withEncryption(HttpExchange exchange, String volume, PutOptions options, LongSupplier size) {
        Optional<S3Fields> asked = read(exchange, fields -> fields).filter(S3Fields::encrypted);
        if (asked.isEmpty()) {
            return options;
        }
        // The right comes first, so that a refusal reveals nothing about the volume or the keys.
        exchange.authorizer().check(Permission.WRITE, Scope.key(volume, options.key()));
        return choose(volume, asked.get())
                .map(chosen -> options.withKeyName(chosen.keyName())
                        .withAttributesAtEnd(() -> UploadedContent.attributes(
                                Optional.of(chosen),
                                List.of(size.getAsLong()),
                                options.attributes().get())))
                .orElse(options);
    }

    private Optional<Encryptor> choose(String volume, S3Fields asked) {
        String refusal = HEADER + " asks for encryption, and nothing was stored: ";
        Bucket bucket = buckets.find(volume)
                .orElseThrow(
                        () -> new Problem(404, "volume-not-found", refusal + "there is no volume '" + volume + "'"));
        try {
            bucket.checkMayInheritEncryption();
            return encryption.atLeast(Optional.ofNullable(asked.kmsKeyId()), bucket.defaultEncryption());
        } catch (S3Exception e) {
            throw Problem.invalid(refusal + e.getMessage());
        }
    }

    @Override
    public String contentType(HttpExchange exchange) {
        return asHeaders(exchange)
                .flatMap(headers -> headers.first("Content-Type"))
                .orElseGet(() -> exchange.header("Content-Type"));
    }

    /** Returns the headers of the PutObject that would store the same fields as this request; empty if it stores none. */
    public static Optional<Headers> asHeaders(HttpExchange exchange) {
        return read(exchange, CarriedFields::asHeaders);
    }

    private static <T> Optional<T> read(HttpExchange exchange, Function<S3Fields, T> convert) {
        String value = exchange.context().header(HEADER);
        if (value == null || !exchange.context().req().getMethod().equals("PUT")) {
            return Optional.empty();
        }
        try {
            if (!CharMatcher.ascii().matchesAllOf(value)) {
                throw new IllegalArgumentException("it has characters that are not ASCII");
            }
            S3Fields fields = Documents.readJson(
                    PercentCoding.decode(value).getBytes(StandardCharsets.UTF_8), S3Fields.class, "it");
            if (fields == null || fields.incomplete()) {
                throw new IllegalArgumentException("it must be an object, and 'incomplete' cannot be stored");
            }
            if (fields.kmsKeyId() != null && !fields.encrypted()) {
                throw new IllegalArgumentException("'kmsKeyId' needs 'encrypted': true");
            }
            return Optional.of(convert.apply(fields));
        } catch (IOException | IllegalArgumentException | S3Exception e) {
            throw Problem.invalid(HEADER + " must be percent-encoded JSON, such as"
                    + " {\"headers\":{\"cache-control\":\"no-store\"},\"tags\":{\"team\":\"web\"}}: " + e.getMessage());
        }
    }

    private static Headers asHeaders(S3Fields fields) {
        Map<String, String> headers = withValues("headers", fields.headers());
        headers.forEach((name, text) -> {
            if (!isStored(name)) {
                throw new IllegalArgumentException("the header '" + name + "' is none of " + ATTRIBUTES.keySet());
            }
            Headers.checkField(name, text);
        });
        List<String> latin1 = Objects.requireNonNullElse(fields.latin1(), List.of());
        for (String name : latin1) {
            if (name == null
                    || !isStored(name)
                    || !StandardCharsets.ISO_8859_1.newEncoder().canEncode(headers.getOrDefault(name, ""))) {
                throw new IllegalArgumentException("latin1 has '" + name + "', which is no stored header in Latin-1");
            }
        }
        Tags tags = new Tags(withValues("tags", fields.tags()));
        if (tags.size() > 0) {
            // Parsing checks the limits.
            headers.put("x-amz-tagging", Tags.parseHeader(tags.toHeader()).toHeader());
        }
        return Headers.of().with(headers).withLatin1(Set.copyOf(latin1));
    }

    private static boolean isStored(String header) {
        return ATTRIBUTES.containsKey(header) || header.equals("content-type");
    }

    private static Map<String, String> withValues(String field, @Nullable Map<String, String> given) {
        Map<String, String> copy = given == null ? new TreeMap<>() : new TreeMap<>(given);
        if (copy.containsValue(null)) {
            throw new IllegalArgumentException("a value of '" + field + "' is null; give a text");
        }
        return copy;
    }
}
