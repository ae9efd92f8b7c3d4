package io.moorage.mount.control;

import org.jspecify.annotations.NullMarked;

/**
 * The ids and state that are fixed at mount time. With them, a new daemon serves the mount without first asking the cluster.
 *
 * @param incarnation random hexadecimal digits; names the mount between holder and daemon, and its subdirectory of the state directory
 * @param device MAJOR:MINOR in /proc/self/mountinfo
 * @param rootId file id of the mounted directory
 * @param stateVersion the version of an earlier state; 0 for the present one
 * @param readOnlyReason why the cluster refuses writes; empty if it accepts them
 * @param volumeEpoch tells the volume from a later one of its name; 0 if the cluster does not say
 */
@NullMarked
public record MountFacts(
        String incarnation, String device, long rootId, long stateVersion, String readOnlyReason, long volumeEpoch) {
    public MountFacts {
        if (!incarnation.matches("[0-9a-f]{32}")) {
            throw new IllegalArgumentException("the incarnation '" + incarnation + "' is not 32 hexadecimal digits");
        }
    }
}
