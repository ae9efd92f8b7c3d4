package io.moorage.mount.csi;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.protocol.Hashes;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The id of a Volume or Snapshot that the controller has created: {@code NAMESPACE/NAME}. The handle of a PersistentVolume for an existing
 * volume has no namespace, so the controller cannot delete, enlarge or copy that volume.
 */
@NullMarked
record ResourceHandle(String namespace, String name) {
    private static final String LABEL = "[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?";
    private static final Pattern DNS_LABEL = Pattern.compile(LABEL);
    private static final Pattern HANDLE = Pattern.compile("(" + LABEL + ")/(" + LABEL + ")");
    private static final int HASH_BYTES = 20;

    /** Returns empty for any other id. */
    static Optional<ResourceHandle> parse(String id) {
        Matcher parts = HANDLE.matcher(id);
        return parts.matches() ? Optional.of(new ResourceHandle(parts.group(1), parts.group(2))) : Optional.empty();
    }

    static ResourceHandle of(HasMetadata resource) {
        return new ResourceHandle(
                resource.getMetadata().getNamespace(), resource.getMetadata().getName());
    }

    /** Keeps the names that the sidecars choose, such as pvc-UID. The CSI allows any text, which becomes a hash. */
    static ResourceHandle forName(String namespace, String name) {
        return new ResourceHandle(
                namespace,
                isLabel(name) ? name : "csi-" + HexFormat.of().formatHex(Hashes.sha256(name), 0, HASH_BYTES));
    }

    static boolean isLabel(String text) {
        return DNS_LABEL.matcher(text).matches();
    }

    @Override
    public String toString() {
        return namespace + "/" + name;
    }
}
