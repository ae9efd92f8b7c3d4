package io.moorage.crds;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The StorageUser by which pods mount a claim. The CSI driver creates it, and the operator does so again for a Volume that is brought back. */
@NullMarked
public final class ClaimUsers {
    private ClaimUsers() {}

    /** Returns a user with the name of the Volume and a grant for it alone. Kubernetes deletes it with the Volume. */
    public static StorageUser of(Volume volume, String driver) {
        String name = volume.getMetadata().getName();
        StorageUser user = new StorageUser();
        user.setMetadata(new ObjectMetaBuilder()
                .withNamespace(volume.getMetadata().getNamespace())
                .withName(name)
                .addToLabels(VolumeMarks.CSI_DRIVER, driver)
                .withOwnerReferences(new OwnerReferenceBuilder()
                        .withApiVersion(volume.getApiVersion())
                        .withKind(volume.getKind())
                        .withName(name)
                        .withUid(volume.getMetadata().getUid())
                        .build())
                .build());
        user.setSpec(StorageUserSpecBuilder.builder()
                .clusterRef(volume.getSpec().clusterRef())
                .grants(List.of(new StorageUser.Grant(name, null, StorageUser.Access.READ_WRITE)))
                .build());
        return user;
    }
}
