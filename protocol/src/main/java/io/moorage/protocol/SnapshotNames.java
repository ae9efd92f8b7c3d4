package io.moorage.protocol;

import java.util.regex.Pattern;

/**
 * The names of snapshots and of their pins. The pin of a Snapshot resource is named {@code snapshot/NAME/UID}. The pin of any other
 * snapshot has the name of the snapshot.
 */
public final class SnapshotNames {
    public static final String RESOURCE_PREFIX = "snapshot/";

    private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?");

    /** The directory in which REST and S3 show the snapshots of a volume. */
    public static final String DIRECTORY = ".snapshot/";

    private SnapshotNames() {}

    /** Whether a new snapshot may have this name. It may look like a date: see {@link PointInTime#isTimeOrName}. */
    public static boolean isValid(String name) {
        return NAME.matcher(name).matches();
    }

    /** Whether the operator created this pin for a Snapshot resource. */
    public static boolean isOfResource(String pinName) {
        return pinName.startsWith(RESOURCE_PREFIX);
    }

    /** Returns the name of the snapshot that a pin belongs to. */
    public static String ofPin(String pinName) {
        return isOfResource(pinName) ? pinName.split("/", -1)[1] : pinName;
    }
}
