package io.moorage.mount.csi;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.grpc.Status;
import io.moorage.mount.control.MountSettings;
import org.jspecify.annotations.NullMarked;

/** Keeps what mounts of this machine have lost until a pod of the same namespace and source gets it as an event. Thread-safe. */
@NullMarked
final class UntoldLosses {
    private record Claim(String source, String namespace) {
        static Claim of(MountSettings mount) {
            return new Claim(mount.source(), PublishSettings.namespaceOf(mount));
        }
    }

    private final Cache<Claim, String> messages =
            Caffeine.newBuilder().maximumSize(1000).build();

    void add(MountSettings mount, String message) {
        messages.put(Claim.of(mount), message);
    }

    /** Fails once for each loss, which the kubelet turns into an event. Its next attempt passes. */
    void report(MountSettings mount) {
        String message = messages.asMap().remove(Claim.of(mount));
        if (message != null) {
            throw CsiCalls.failure(
                    Status.DATA_LOSS,
                    "an earlier mount on this machine has lost changes that were not synced: " + message);
        }
    }
}
