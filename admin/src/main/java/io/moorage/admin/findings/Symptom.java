package io.moorage.admin.findings;

import io.moorage.protocol.Reason;
import io.moorage.protocol.UrlSecrets;
import org.jspecify.annotations.NullMarked;

/**
 * An observed trouble. Together with the severity, remedy and runbook of its kind, it is a finding.
 *
 * @param reason equals the reason of the condition that shows the trouble, if there is one. It is text, because a later operator
 *     may write one that {@link Reason} lacks
 * @param resource KIND/NAME, or {@link #CLUSTER}
 */
@NullMarked
public record Symptom(FindingKind kind, String reason, String resource, String message) {
    /** Stands for the StorageCluster, whose name most observers do not know. */
    public static final String CLUSTER = "StorageCluster";

    public Symptom {
        message = UrlSecrets.hide(message);
    }

    /** Returns the resource of a volume. */
    public static String volume(String name) {
        return "Volume/" + name;
    }

    /** Returns this symptom with a more exact reason. */
    public Symptom because(Reason exactReason) {
        return new Symptom(kind, exactReason.toString(), resource, message);
    }
}
