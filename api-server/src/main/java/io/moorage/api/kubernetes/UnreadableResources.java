package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.client.MoorageException;
import io.moorage.crds.MoorageResource;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.protocol.v1.ErrorCode;
import org.jspecify.annotations.NullMarked;

/** Keeps requests from acting on the defaults that stand in for the fields of an unreadable {@link MoorageResource}. */
@NullMarked
final class UnreadableResources {
    /** A policy that is not valid denies everything. */
    private static final String DENY_ALL = "{";

    private UnreadableResources() {}

    /** Returns the resource, or refuses the request. The message omits the value, because the sender may have no rights. */
    static <R extends HasMetadata> R requireReadable(R resource) {
        if (resource instanceof MoorageResource<?, ?> ours && ours.unreadable().isPresent()) {
            String name = resource.getMetadata().getName();
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNSAFE,
                    resource.getKind() + " " + name + " cannot be used until an administrator corrects its "
                            + ours.unreadable().get().field() + ", which cannot be read; see `kubectl describe "
                            + ours.getCRDName() + " " + name + "`");
        }
        return resource;
    }

    /** Returns the spec for listings. That of an unreadable volume has no lifecycle rules, and allows nothing. */
    static VolumeSpec listedSpec(Volume volume) {
        VolumeSpec spec = volume.getSpec();
        return volume.unreadable().isEmpty()
                ? spec
                : VolumeSpecBuilder.builder()
                        .clusterRef(spec.clusterRef())
                        .s3(spec.s3())
                        .policy(DENY_ALL)
                        .build();
    }
}
