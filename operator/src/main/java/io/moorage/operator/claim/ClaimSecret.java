package io.moorage.operator.claim;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.ApiStatus;
import io.moorage.crds.StorageUser;
import io.moorage.operator.cluster.resources.ServerSideApply;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.Names;
import io.moorage.protocol.errors.Reason;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Writes the Secret of a claim into the claim's namespace, where the operator can read no Secret.
 *
 * <p>The operator may only create and replace Secrets there. An admission policy of the chart confines both to Secrets whose label {@link
 * #LABEL} is their own name, before and after the change. The right to patch would be a right to read: a JSON patch can copy a value into
 * a label, and the error about that label comes before admission.
 *
 * <p>A replacement normally names the UID of the Secret, so that it cannot hit another one. If the UID is unknown, as after a restore, only
 * the policy protects a team's own Secret. So this class first checks that the policy is in force.
 */
@NullMarked
final class ClaimSecret {
    static final String LABEL = "moorage.io/bucket-claim";

    /** Velero restores Secrets before claims, so a restored pod would read the key of the original claim. */
    private static final String NOT_IN_BACKUPS = "velero.io/exclude-from-backup";

    /** Where pods mount the CA certificate and the token. */
    private static final String DIRECTORY = "/var/run/moorage/";

    private static final String TRUSTED = "ca.crt";
    private static final String REGION = "us-east-1";
    static final int HTTP_INVALID = 422;

    /** Part of each refusal of the chart's policy. */
    private static final String POLICY_MESSAGE = "only the Secrets of BucketClaims";

    private final KubernetesClient kubernetes;
    private final Secret desired;

    /** @param ofUser the Secret of the claim's StorageUser */
    ClaimSecret(
            KubernetesClient kubernetes, BucketClaim claim, StorageCluster cluster, StorageUser user, Secret ofUser) {
        this.kubernetes = kubernetes;
        String name = claim.getMetadata().getName();
        desired = new SecretBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(claim.getMetadata().getNamespace())
                .withLabels(Map.of(LABEL, name, Names.MANAGED_BY, Names.OPERATOR, NOT_IN_BACKUPS, "true"))
                .withOwnerReferences(new OwnerReferenceBuilder()
                        .withApiVersion(claim.getApiVersion())
                        .withKind(claim.getKind())
                        .withName(name)
                        .withUid(claim.getMetadata().getUid())
                        .withController(true)
                        .build())
                .endMetadata()
                .withType("Opaque")
                .withData(entries(claim, cluster, user, ofUser.getData()))
                .build();
    }

    /** Returns the URL of S3 from outside of Kubernetes. */
    static Optional<String> outsideAddress(StorageCluster cluster) {
        return Optional.ofNullable(cluster.getStatus())
                .map(StorageClusterStatus::api)
                .map(ApiStatus::externalS3Endpoint);
    }

    private static Map<String, String> entries(
            BucketClaim claim, StorageCluster cluster, StorageUser user, Map<String, String> ofUser) {
        Map<String, String> entries = new TreeMap<>();
        StorageUser.Grant grant = user.getSpec().grants().get(0);
        entries.put("BUCKET_NAME", encode(grant.volume()));
        Optional.ofNullable(grant.prefix()).ifPresent(prefix -> entries.put("BUCKET_PREFIX", encode(prefix)));
        entries.put("AWS_ENDPOINT_URL", ofUser.getOrDefault("endpoint", ""));
        entries.put("MOORAGE_API", ofUser.getOrDefault("restEndpoint", ""));
        outsideAddress(cluster).ifPresent(url -> entries.put("PUBLIC_ENDPOINT_URL", encode(url)));
        entries.put("AWS_REGION", encode(REGION));
        entries.put("AWS_DEFAULT_REGION", encode(REGION));
        if (claim.getSpec().serviceAccounts().isEmpty()) {
            entries.put("AWS_ACCESS_KEY_ID", ofUser.getOrDefault("accessKeyId", ""));
            entries.put("AWS_SECRET_ACCESS_KEY", ofUser.getOrDefault("secretAccessKey", ""));
        } else {
            entries.put(
                    "AWS_ROLE_ARN",
                    encode("arn:aws:iam::000000000000:role/"
                            + user.getMetadata().getName()));
            entries.put("AWS_WEB_IDENTITY_TOKEN_FILE", encode(DIRECTORY + "token"));
            // Some libraries ignore AWS_ENDPOINT_URL when they sign in, and would send the token to Amazon.
            entries.put("AWS_ENDPOINT_URL_STS", ofUser.getOrDefault("endpoint", ""));
        }
        // The entry is empty if clients trust a public CA. A pod that mounts it could not start without it.
        entries.put(TRUSTED, ofUser.getOrDefault(TRUSTED, ""));
        if (ofUser.containsKey(TRUSTED)) {
            for (String variable : List.of("AWS_CA_BUNDLE", "MOORAGE_CA_FILE", "NODE_EXTRA_CA_CERTS")) {
                entries.put(variable, encode(DIRECTORY + TRUSTED));
            }
        }
        return entries;
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    /**
     * Creates or replaces the Secret, and returns its UID.
     *
     * @param uid of the Secret that was written last
     * @param mayRead whether the operator has its full rights in the namespace, so that no policy applies
     */
    String write(Optional<String> uid, boolean mayRead) throws ClaimRefusedException {
        if (!mayRead && uid.isPresent()) {
            Optional<String> replaced = replace(uid.get());
            if (replaced.isPresent()) {
                return replaced.get();
            }
        }
        Secret present = mayRead ? kubernetes.resource(desired).get() : null;
        if (present != null) {
            if (!name().equals(CustomResources.labels(present).get(LABEL))) {
                throw notOurs();
            }
            return replace(present.getMetadata().getUid()).orElseThrow(this::changed);
        }
        try {
            return kubernetes.resource(desired).create().getMetadata().getUid();
        } catch (KubernetesClientException e) {
            if (e.getCode() == HTTP_FORBIDDEN) {
                // Kubernetes checks the quota before it finds that the Secret exists.
                Optional<String> replaced = !mayRead && isPolicyInForce() ? replace("") : Optional.empty();
                return replaced.orElseThrow(() -> notCreated(e));
            }
            if (e.getCode() != HTTP_CONFLICT || mayRead) {
                throw e;
            }
        }
        if (!isPolicyInForce()) {
            throw notOurs();
        }
        return replace("").orElseThrow(this::changed);
    }

    /** Replaces the Secret with this UID, or with any if it is "". Returns empty if there is no such Secret. */
    private Optional<String> replace(String uid) throws ClaimRefusedException {
        Secret next = desired.edit()
                .editMetadata()
                .withUid(uid.isEmpty() ? null : uid)
                .endMetadata()
                .build();
        String path = "/api/v1/namespaces/" + desired.getMetadata().getNamespace() + "/secrets/" + name();
        try {
            // The client's update() would read the Secret first.
            return Optional.ofNullable(kubernetes.raw(path, "PUT", next))
                    .map(json -> kubernetes.getKubernetesSerialization().unmarshal(json, Secret.class))
                    .map(written -> written.getMetadata().getUid());
        } catch (KubernetesClientException e) {
            if (e.getCode() == HTTP_NOT_FOUND || e.getCode() == HTTP_CONFLICT) {
                return Optional.empty();
            }
            // A Secret that is immutable, or has another type, is invalid before the policy sees it.
            if (isRefusedByPolicy(e) || e.getCode() == HTTP_INVALID) {
                throw notOurs();
            }
            throw e;
        }
    }

    /** Asks Kubernetes whether it would create a Secret without the label. */
    private boolean isPolicyInForce() {
        Secret unlabelled = new SecretBuilder()
                .withNewMetadata()
                .withName(name())
                .withNamespace(desired.getMetadata().getNamespace())
                .endMetadata()
                .build();
        try {
            kubernetes.resource(unlabelled).dryRun().create();
            return false;
        } catch (KubernetesClientException e) {
            return isRefusedByPolicy(e);
        }
    }

    private static boolean isRefusedByPolicy(KubernetesClientException e) {
        return e.getCode() == HTTP_FORBIDDEN && String.valueOf(e.getMessage()).contains(POLICY_MESSAGE);
    }

    private String name() {
        return desired.getMetadata().getName();
    }

    private IllegalStateException changed() {
        return new IllegalStateException("Secret " + name() + " was deleted while the operator replaced it");
    }

    private ClaimRefusedException notCreated(KubernetesClientException refusal) {
        return new ClaimRefusedException(
                Reason.REJECTED_BY_KUBERNETES,
                "Kubernetes refuses to create Secret " + name() + ": " + ServerSideApply.describe(refusal)
                        + "; make room in the namespace's ResourceQuota if that is the cause, or ask an administrator");
    }

    private ClaimRefusedException notOurs() {
        return new ClaimRefusedException(
                Reason.SECRET_NOT_OURS,
                "Secret " + name() + " exists, and the operator may not replace it; delete the Secret, or give the"
                        + " claim another name");
    }
}
