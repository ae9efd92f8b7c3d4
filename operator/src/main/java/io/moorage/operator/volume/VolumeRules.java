package io.moorage.operator.volume;

import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.DefaultRetention;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.crds.VolumeSpec;
import io.moorage.protocol.v1.RetentionMode;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The rules for new versions that the storage nodes apply, whichever API writes: default retention and default encryption. */
@NullMarked
public final class VolumeRules {
    private static final int DAYS_PER_YEAR = 365;

    private VolumeRules() {}

    /** Gives the spec for the storage nodes the rules of a Volume resource. */
    public static void set(io.moorage.protocol.v1.VolumeSpec.Builder stored, VolumeSpec spec) {
        stored.clearDefaultRetention().clearDefaultEncryption();
        DefaultRetention retention =
                spec.objectLock() == null ? null : spec.objectLock().defaultRetention();
        if (retention != null) {
            stored.getDefaultRetentionBuilder()
                    .setMode(RetentionMode.valueOf(
                            "RETENTION_MODE_" + retention.mode().name()))
                    .setDays(retention.days() != null ? retention.days() : retention.years() * DAYS_PER_YEAR);
        }
        DefaultEncryption encryption = spec.s3() == null ? null : spec.s3().encryption();
        if (encryption != null) {
            stored.getDefaultEncryptionBuilder()
                    .setKms(encryption.algorithm() == EncryptionAlgorithm.KMS)
                    .setKeyName(Objects.requireNonNullElse(encryption.keyId(), ""));
        }
    }
}
