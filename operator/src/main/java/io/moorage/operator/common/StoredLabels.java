package io.moorage.operator.common;

import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** Labels of volumes on the storage nodes: what the operator has to know when Kubernetes does not have the Volume any more. */
public final class StoredLabels {
    /** Value {@link #DELETE}; absent for deletionPolicy Retain. */
    private static final String DELETION_POLICY = "moorage.io/deletion-policy";

    private static final String DELETE = "Delete";
    /** When the operator noticed that there is no Volume; absent while there is one. */
    private static final String DELETED_SINCE = "moorage.io/deleted-since";

    private StoredLabels() {}

    public static Optional<String> get(VolumeSpec spec, String name) {
        return spec.getLabelsList().stream()
                .filter(label -> label.getName().equals(name))
                .map(MetadataItem::getValue)
                .findFirst();
    }

    /** Adds, replaces or removes a label. Keeps the order by name, which the storage nodes require. */
    public static VolumeSpec set(VolumeSpec spec, String name, Optional<String> value) {
        Stream<MetadataItem> others =
                spec.getLabelsList().stream().filter(label -> !label.getName().equals(name));
        Stream<MetadataItem> added = value.stream()
                .map(text ->
                        MetadataItem.newBuilder().setName(name).setValue(text).build());
        return spec.toBuilder()
                .clearLabels()
                .addAllLabels(Stream.concat(others, added)
                        .sorted(Comparator.comparing(MetadataItem::getName))
                        .toList())
                .build();
    }

    /** For a volume that has a Volume resource with this policy. */
    public static VolumeSpec setPolicy(VolumeSpec spec, DeletionPolicy policy) {
        Optional<String> value = policy == DeletionPolicy.DELETE ? Optional.of(DELETE) : Optional.empty();
        return set(set(spec, DELETION_POLICY, value), DELETED_SINCE, Optional.empty());
    }

    public static boolean hasDeletePolicy(VolumeSpec spec) {
        return get(spec, DELETION_POLICY).filter(DELETE::equals).isPresent();
    }

    public static VolumeSpec setDeletedSince(VolumeSpec spec, Instant since) {
        return set(spec, DELETED_SINCE, Optional.of(since.toString()));
    }

    public static Optional<Instant> deletedSince(VolumeSpec spec) {
        return get(spec, DELETED_SINCE).map(Instant::parse);
    }
}
