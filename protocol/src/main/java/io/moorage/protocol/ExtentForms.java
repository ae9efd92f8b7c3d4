package io.moorage.protocol;

import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;

/** Reads the form of an extent, see form.proto. */
public final class ExtentForms {
    private ExtentForms() {}

    /** Whether the stored bytes are compressed or encrypted. */
    public static boolean isEncoded(Extent extent) {
        return extent.getForm().getEncodedLength() != 0;
    }

    /** Whether a key of the cluster wraps the key of the extent. */
    public static boolean hasWrappedKey(Extent extent) {
        return !extent.getForm().getKeyName().isEmpty();
    }

    /** Whether the extent can be found by its content. */
    public static boolean isChunk(Extent extent) {
        return !extent.getForm().getChunkHash().isEmpty();
    }

    /** Whether a command names the extent only by its hash. */
    public static boolean isChunkReference(Extent extent) {
        return isChunk(extent) && !extent.getInline() && extent.getIdLow() == 0;
    }

    /** Describes an extent as extent files and data groups know it: without its key, and as a whole if it is encoded. */
    public static Extent stored(Extent extent) {
        Extent.Builder stored = extent.toBuilder().clearForm();
        if (isEncoded(extent)) {
            ExtentForm form = extent.getForm();
            stored.clearOffset()
                    .setLength(form.getEncodedLength())
                    .setStoredLength(form.getEncodedLength())
                    .setCrc32C(form.getEncodedCrc32C());
        }
        return stored.build();
    }
}
