package io.moorage.operator.user;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.ImportedKeys;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.Origin;
import io.moorage.operator.user.KeySecret.AccessKeyPair;
import io.moorage.protocol.config.UserText;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Reads the access key that {@code spec.importKeyFrom} of a StorageUser names. */
@NullMarked
final class KeyImport {
    /** The key cannot be used. The message says what to do. */
    static final class UnusableImportException extends Exception {
        private static final long serialVersionUID = 1L;

        UnusableImportException(String message) {
            super("spec.importKeyFrom: " + message);
        }
    }

    private static final Pattern OUTER_LINE_ENDS = Pattern.compile("\\A\\n+|(?<!\\n)\\n+\\z");

    private KeyImport() {}

    /** Whether the latest rotation that was requested ends all former keys at once. */
    static boolean isRevoked(StorageUser user) {
        return CustomResources.annotations(user)
                .getOrDefault(Moorage.ROTATE_ANNOTATION, "")
                .startsWith(Moorage.REVOKE_PREFIX);
    }

    /** Returns empty if the user's key is to be random: nothing is imported, or a rotation has replaced the imported key. */
    static Optional<AccessKeyPair> read(StorageUser user, KubernetesClient kubernetes) throws UnusableImportException {
        Reference source = user.getSpec().importKeyFrom();
        // A restored user has no status, but keeps its annotations.
        boolean wasRotated = Origin.isRestored(user)
                && !CustomResources.annotations(user)
                        .getOrDefault(Moorage.ROTATE_ANNOTATION, "")
                        .isEmpty();
        if (source == null
                || wasRotated
                || isRevoked(user)
                || (user.getStatus() != null && user.getStatus().rotation() != null)) {
            return Optional.empty();
        }
        String namespace = user.getMetadata().getNamespace();
        Secret secret = kubernetes
                .secrets()
                .inNamespace(namespace)
                .withName(source.name())
                .get();
        if (secret == null) {
            throw new UnusableImportException("Secret " + source.name() + " does not exist; create it with the entries "
                    + ImportedKeys.ID + " and " + ImportedKeys.SECRET + ", or remove the field to get a random key");
        }
        AccessKeyPair keys = new AccessKeyPair(UserText.value(entry(secret, ImportedKeys.ID)), secretKey(secret));
        Optional<String> problem = ImportedKeys.findProblem(keys.id(), keys.secret());
        if (problem.isPresent()) {
            throw new UnusableImportException("in Secret " + source.name() + ", " + problem.get());
        }
        for (StorageUser other : kubernetes
                .resources(StorageUser.class)
                .inNamespace(namespace)
                .list()
                .getItems()) {
            if (!other.getMetadata().getName().equals(user.getMetadata().getName())
                    && user.getSpec().clusterRef().equals(other.getSpec().clusterRef())
                    && other.getStatus() != null
                    && (keys.id().equals(other.getStatus().currentKeyId())
                            || other.getStatus().formerKeys().stream()
                                    .anyMatch(former -> keys.id().equals(former.accessKeyId())))) {
                throw new UnusableImportException(
                        "StorageUser " + other.getMetadata().getName() + " has the access key " + keys.id()
                                + " already; delete that user, or import another key");
            }
        }
        return Optional.of(keys);
    }

    /** Blanks at the ends belong to the secret. In a text that ends with a line end, an editor may as well have left them. */
    private static String secretKey(Secret secret) throws UnusableImportException {
        String text = entry(secret, ImportedKeys.SECRET);
        String line = OUTER_LINE_ENDS.matcher(text).replaceAll("");
        if (!line.equals(text) && !line.equals(UserText.value(line))) {
            throw new UnusableImportException(
                    "in Secret " + secret.getMetadata().getName() + ", " + ImportedKeys.SECRET
                            + " has both blanks and a line end around it; remove the blanks, or the line end if they belong to the key");
        }
        return line;
    }

    private static String entry(Secret secret, String name) {
        String data = secret.getData() == null ? null : secret.getData().get(name);
        return data == null
                ? ""
                : UserText.decodeLeniently(Base64.getMimeDecoder().decode(data));
    }
}
