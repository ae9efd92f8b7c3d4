package io.moorage.operator.common;

import com.google.common.hash.Hashing;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import org.jspecify.annotations.NullMarked;

/** The fencing tokens of imports. A token follows from the Import's name, so that a new Import of that name continues the former one. */
@NullMarked
public final class ImportFences {
    private ImportFences() {}

    /** Never returns 0. */
    public static long of(String importName) {
        return Hashing.sha256().hashUnencodedChars(importName).asLong() | 1;
    }

    /** Returns 0 unless an import fills the Volume. */
    public static long of(Volume volume) {
        String name = CustomResources.annotations(volume).get(VolumeMarks.IMPORT);
        return name == null ? 0 : of(name);
    }
}
