package io.moorage.operator.user;

import com.google.common.primitives.Ints;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.moorage.crds.StorageUser;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.DerivedNames;
import io.moorage.operator.common.Names;
import io.moorage.protocol.GeneratedKeys;
import io.moorage.protocol.Hashes;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Base64;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The content of the Secret that holds a user's access keys. The Secret is the source of truth for the keys; the user's
 * status is derived from it. Immutable.
 *
 * @param rotation value of the user's annotation moorage.io/rotate for which the keys were created; "" if there was
 *     none
 * @param created when the keys were created
 * @param former the keys that rotations have replaced, the newest first. The names of the first one's entries and annotations have no
 *     suffix, and those of the others end in 2, 3 and so on
 * @param revoked when keys were last revoked; the epoch if never
 */
record KeySecret(AccessKeyPair keys, String rotation, Instant created, List<FormerPair> former, Instant revoked) {
    static final String USER_LABEL = Names.USER_LABEL;

    private static final String ID = "accessKeyId";
    private static final String SECRET = "secretAccessKey";
    private static final String FORMER_ID = "formerAccessKeyId";
    private static final String FORMER_SECRET = "formerSecretAccessKey";
    private static final String ENDPOINT = "endpoint";
    private static final String REST_ENDPOINT = "restEndpoint";
    /** Entry with the CA certificates, in the Secret and in the ConfigMap that they come from. */
    static final String TRUSTED = "ca.crt";

    private static final String FINGERPRINT = "moorage.io/fingerprint";
    private static final String FORMER_FINGERPRINT = "moorage.io/former-fingerprint";
    private static final String ROTATION = "moorage.io/rotation";
    private static final String CREATED = "moorage.io/rotation-time";
    private static final String REVOKED = "moorage.io/revocation-time";
    private static final String FORMER_UNTIL = "moorage.io/former-expiration-time";

    /**
     * The number of former keys; one if it is absent. After a restore, the restoring tool owns the entries too, and so an apply cannot
     * remove those of a revoked key.
     */
    private static final String FORMER_COUNT = "moorage.io/former-count";

    /** A replaced access key, and when it stops working. */
    record FormerPair(AccessKeyPair keys, Instant until) {}

    /**
     * An access key and its secret, of the lengths that S3 clients expect. Immutable.
     *
     * @param id 20 characters
     * @param secret 40 characters
     */
    record AccessKeyPair(String id, String secret) {
        static AccessKeyPair random() {
            return new AccessKeyPair(GeneratedKeys.newId(), GeneratedKeys.newSecret());
        }

        /** Hash that shows whether the keys were changed, without revealing them. */
        String fingerprint() {
            return HexFormat.of().formatHex(Hashes.sha256(id + ":" + secret));
        }

        /** The id without the secret, for messages. */
        @Override
        public String toString() {
            return id;
        }
    }

    /** Reads a Secret. Empty if it holds no keys, or keys that the operator did not create. */
    static Optional<KeySecret> read(Secret secret) {
        Map<String, String> annotations = CustomResources.annotations(secret);
        Optional<AccessKeyPair> keys = readKeys(secret, ID, SECRET, annotations.get(FINGERPRINT));
        if (keys.isEmpty()) {
            return Optional.empty();
        }
        int count = Objects.requireNonNullElse(Ints.tryParse(annotations.getOrDefault(FORMER_COUNT, "")), 1);
        List<FormerPair> former = IntStream.range(0, Math.min(count, StorageUser.MAX_FORMER_KEYS))
                .mapToObj(index -> readFormer(secret, suffix(index)))
                .flatMap(Optional::stream)
                .toList();
        return Optional.of(new KeySecret(
                keys.get(),
                annotations.getOrDefault(ROTATION, ""),
                instant(annotations.get(CREATED)).orElse(Instant.EPOCH),
                former,
                instant(annotations.get(REVOKED)).orElse(Instant.EPOCH)));
    }

    private static Optional<FormerPair> readFormer(Secret secret, String suffix) {
        Map<String, String> annotations = CustomResources.annotations(secret);
        return readKeys(
                        secret,
                        FORMER_ID + suffix,
                        FORMER_SECRET + suffix,
                        annotations.get(FORMER_FINGERPRINT + suffix))
                .flatMap(keys ->
                        instant(annotations.get(FORMER_UNTIL + suffix)).map(until -> new FormerPair(keys, until)));
    }

    private static String suffix(int index) {
        return index == 0 ? "" : Integer.toString(index + 1);
    }

    KeySecret withFormer(List<FormerPair> others) {
        return new KeySecret(keys, rotation, created, others, revoked);
    }

    /** Returns when the next of the former keys stops working. */
    Optional<Instant> nextEnd() {
        return former.stream().map(FormerPair::until).min(Comparator.naturalOrder());
    }

    /**
     * The Secret to apply.
     *
     * @param endpoint URL of S3, for the user's clients
     * @param restEndpoint URL of the REST API, which mounts use
     * @param trusted CA certificates by which clients recognize the API servers; empty for those of the client's system
     */
    Secret toSecret(StorageUser user, String endpoint, String restEndpoint, String trusted) {
        Map<String, String> data = new TreeMap<>();
        data.put(ID, encode(keys.id()));
        data.put(SECRET, encode(keys.secret()));
        data.put(ENDPOINT, encode(endpoint));
        data.put(REST_ENDPOINT, encode(restEndpoint));
        if (!trusted.isEmpty()) {
            data.put(TRUSTED, encode(trusted));
        }
        Map<String, String> annotations = new TreeMap<>();
        annotations.put(FINGERPRINT, keys.fingerprint());
        annotations.put(ROTATION, rotation);
        annotations.put(CREATED, created.toString());
        if (revoked.isAfter(Instant.EPOCH)) {
            annotations.put(REVOKED, revoked.toString());
        }
        annotations.put(FORMER_COUNT, Integer.toString(former.size()));
        for (int index = 0; index < former.size(); index++) {
            AccessKeyPair pair = former.get(index).keys();
            data.put(FORMER_ID + suffix(index), encode(pair.id()));
            data.put(FORMER_SECRET + suffix(index), encode(pair.secret()));
            annotations.put(FORMER_FINGERPRINT + suffix(index), pair.fingerprint());
            annotations.put(
                    FORMER_UNTIL + suffix(index), former.get(index).until().toString());
        }
        return new SecretBuilder()
                .withNewMetadata()
                .withName(Names.secret(user))
                .withNamespace(user.getMetadata().getNamespace())
                .withLabels(Map.of(
                        USER_LABEL,
                        label(user),
                        Names.CLUSTER_LABEL,
                        user.getSpec().clusterRef().name(),
                        Names.MANAGED_BY,
                        Names.OPERATOR))
                .withAnnotations(annotations)
                .withOwnerReferences(new OwnerReferenceBuilder()
                        .withApiVersion(user.getApiVersion())
                        .withKind(user.getKind())
                        .withName(user.getMetadata().getName())
                        .withUid(user.getMetadata().getUid())
                        .withController(true)
                        .withBlockOwnerDeletion(true)
                        .build())
                .endMetadata()
                .withType("Opaque")
                .withData(data)
                .build();
    }

    private static String label(StorageUser user) {
        return DerivedNames.labelValue(user.getMetadata().getName());
    }

    /**
     * Whether the operator wrote a Secret for this user. A restore drops the owner; then the labels must name this user and its cluster, and
     * the keys must match their fingerprint. A Secret of a deleted namesake is not adopted: its keys end with it.
     */
    static boolean belongsTo(Secret secret, StorageUser user) {
        Map<String, String> labels = CustomResources.labels(secret);
        return secret.hasOwnerReferenceFor(user)
                || secret.getMetadata().getOwnerReferences().isEmpty()
                        && Names.OPERATOR.equals(labels.get(Names.MANAGED_BY))
                        && label(user).equals(labels.get(USER_LABEL))
                        && user.getSpec().clusterRef().name().equals(labels.get(Names.CLUSTER_LABEL))
                        && read(secret).isPresent();
    }

    /** Whether a Secret has everything that is to be applied. Ignores what others added to it. */
    static boolean isApplied(Secret actual, Secret desired) {
        Map<String, String> data = actual.getData() == null ? Map.of() : actual.getData();
        boolean isOutdated = Stream.of(FORMER_SECRET, TRUSTED)
                .anyMatch(entry -> data.containsKey(entry) && !desired.getData().containsKey(entry));
        return !isOutdated
                // The garbage collector cannot look up an owner in a version that is not served.
                && actual.getMetadata().getOwnerReferences().stream()
                        .anyMatch(owner ->
                                HasMetadata.getApiVersion(StorageUser.class).equals(owner.getApiVersion()))
                && data.entrySet().containsAll(desired.getData().entrySet())
                && CustomResources.labels(actual)
                        .entrySet()
                        .containsAll(CustomResources.labels(desired).entrySet())
                && CustomResources.annotations(actual)
                        .entrySet()
                        .containsAll(CustomResources.annotations(desired).entrySet());
    }

    private static Optional<AccessKeyPair> readKeys(Secret secret, String id, String key, String fingerprint) {
        if (secret.getData() == null
                || fingerprint == null
                || !secret.getData().containsKey(id)
                || !secret.getData().containsKey(key)) {
            return Optional.empty();
        }
        try {
            AccessKeyPair keys = new AccessKeyPair(
                    decode(secret.getData().get(id)), decode(secret.getData().get(key)));
            return keys.fingerprint().equals(fingerprint) ? Optional.of(keys) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static Optional<Instant> instant(String text) {
        try {
            return Optional.ofNullable(text).map(Instant::parse);
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String decode(String text) {
        return new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8);
    }
}
