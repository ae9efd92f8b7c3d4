package io.moorage.operator.volume;

import com.google.protobuf.ByteString;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec.ChangeFeed;
import io.moorage.crds.VolumeSpec.CompressionOptions;
import io.moorage.crds.VolumeSpec.Isolation;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.ImportFences;
import io.moorage.operator.common.StoredLabels;
import io.moorage.protocol.AesGcm;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.text.DurationText;
import io.moorage.protocol.text.Plurals;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.VersioningState;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Maps the spec of a Volume resource to the spec that storage nodes keep. */
@NullMarked
final class SpecMapping {
    private SpecMapping() {}

    static String describe(io.moorage.protocol.v1.VolumeSpec spec) {
        return (spec.getQuotaBytes() == 0 ? "unlimited bytes" : ByteSize.formatQuantity(spec.getQuotaBytes()))
                + ", "
                + (spec.getQuotaEntries() == 0 ? "unlimited entries" : spec.getQuotaEntries() + " entries")
                + ", " + Plurals.count(spec.getReplicas(), "replica") + ", "
                + spec.getConsistency()
                        .name()
                        .substring("CONSISTENCY_".length())
                        .toLowerCase(Locale.ROOT)
                + ", "
                + spec.getVersioning()
                        .name()
                        .substring("VERSIONING_STATE_".length())
                        .toLowerCase(Locale.ROOT)
                + (spec.getErasureCode().isEmpty() ? "" : ", erasure code " + spec.getErasureCode())
                + (spec.getMountable() ? ", mountable" : "")
                + (spec.hasDefaultRetention()
                        ? ", default retention of " + spec.getDefaultRetention().getDays() + " d"
                        : "")
                + (spec.hasDefaultEncryption() ? ", default encryption" : "")
                + (spec.getHistoryWindowMs() == 0
                        ? ""
                        : ", history window of " + DurationText.format(Duration.ofMillis(spec.getHistoryWindowMs())));
    }

    static io.moorage.protocol.v1.VolumeSpec desiredSpec(Volume volume, StorageCluster cluster) {
        return desiredSpec(
                io.moorage.protocol.v1.VolumeSpec.newBuilder()
                        .setName(volume.getMetadata().getName())
                        .build(),
                volume,
                cluster);
    }

    /** The current spec on the storage nodes, with the fields that the Volume resource decides. Keeps its labels. */
    static io.moorage.protocol.v1.VolumeSpec desiredSpec(
            io.moorage.protocol.v1.VolumeSpec current, Volume volume, StorageCluster cluster) {
        Long entries = volume.getSpec().maxEntries();
        io.moorage.protocol.v1.VolumeSpec.Builder spec = current.toBuilder()
                .setQuotaBytes(PromisedSpace.bytes(volume.getSpec().size()))
                .setQuotaEntries(entries == null ? 0 : entries)
                .setConsistency(
                        switch (volume.getSpec().consistency()) {
                            case STRONG -> Consistency.CONSISTENCY_STRONG;
                            case QUORUM -> Consistency.CONSISTENCY_QUORUM;
                            case EVENTUAL -> Consistency.CONSISTENCY_EVENTUAL;
                        })
                .setVersioning(
                        switch (volume.getSpec().versioning()) {
                            case DISABLED -> VersioningState.VERSIONING_STATE_UNVERSIONED;
                            case ENABLED -> VersioningState.VERSIONING_STATE_ENABLED;
                            case SUSPENDED -> VersioningState.VERSIONING_STATE_SUSPENDED;
                        });
        String window = volume.getSpec().historyWindow();
        // A Volume that brings back a deleted one may lack the field, and must not discard its history.
        if (window != null) {
            spec.setHistoryWindowMs(GoDuration.parse(window).toMillis());
        }
        // A Volume that brings back a deleted one cannot undo this either.
        spec.setMountable(
                current.getMountable() || Boolean.TRUE.equals(volume.getSpec().mountable()));
        spec.setDedicated(volume.getSpec().isolation() == Isolation.DEDICATED);
        if (volume.getSpec().replicas() <= DesiredNodes.of(cluster)) {
            spec.setReplicas(volume.getSpec().replicas());
        }
        spec.setErasureCode(VolumeCoding.code(volume, cluster, current.getErasureCode()));
        setForm(spec, volume);
        VolumeRules.set(spec, volume.getSpec());
        spec.setImportFence(ImportFences.of(volume));
        ChangeFeed changes = volume.getSpec().changes();
        io.moorage.protocol.v1.VolumeSpec marked = StoredLabels.set(
                (changes == null ? spec.clearChanges() : spec.setChanges(retention(changes))).build(),
                VolumeMarks.CLAIMED_BY,
                Optional.ofNullable(CustomResources.annotations(volume).get(VolumeMarks.CLAIMED_BY)));
        return SavedSettings.save(
                StoredLabels.setPolicy(marked, volume.getSpec().deletionPolicy()), volume, cluster);
    }

    /** Sets compression and deduplication. Draws the key for chunks once. */
    private static void setForm(io.moorage.protocol.v1.VolumeSpec.Builder spec, Volume volume) {
        CompressionOptions options = Objects.requireNonNullElse(
                volume.getSpec().compressionOptions(), new CompressionOptions(null, null, null));
        Codec codec = Codec.valueOf("CODEC_" + volume.getSpec().compression().name());
        FormPolicy.Builder form = spec.getForm().toBuilder()
                .setCodec(codec)
                .setLevel(codec == Codec.CODEC_ZSTD ? Objects.requireNonNullElse(options.level(), 1) : 0)
                .setMinBytes(PromisedSpace.bytes(options.minSize()))
                .clearExcludedMediaTypes()
                .setDeduplicate(volume.getSpec().deduplication());
        options.excludedMediaTypes().stream()
                .filter(type -> type.length() <= StoreLimits.MAX_CONTENT_TYPE_BYTES)
                .forEach(type -> form.addExcludedMediaTypes(type.toLowerCase(Locale.ROOT)));
        if (form.getDeduplicate() && form.getChunkKey().isEmpty()) {
            form.setChunkKey(ByteString.copyFrom(AesGcm.randomBytes(32)));
        }
        if (!form.build().equals(spec.getForm())) {
            spec.setForm(form);
        }
    }

    private static ChangeRetention retention(ChangeFeed changes) {
        Long count = changes.maxCount();
        return ChangeRetention.newBuilder()
                .setOff(count != null && count == 0)
                .setMaxCount(count == null ? 0 : count)
                .setMaxValueBytes(PromisedSpace.bytes(changes.maxValueSize()))
                .build();
    }
}
