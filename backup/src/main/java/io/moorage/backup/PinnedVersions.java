package io.moorage.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lists what a backup of a pinned state has: for each key its noncurrent versions, oldest first, and then its current entry.
 *
 * <p>Versions can only be listed as they are now. So the pinned state decides which entry is current, and the present listing adds the
 * versions that are older. A version that was deleted permanently since the pin is absent. Not thread-safe.
 */
@NullMarked
final class PinnedVersions {
    private final VolumeListing current;

    /** Null if the volume has no versioning. */
    private final @Nullable VersionListing all;

    private final long pinnedVersion;

    PinnedVersions(VolumeStore store, CallOptions pinned, boolean hasVersions) {
        this.current = new VolumeListing(store, "", pinned);
        this.all = hasVersions ? new VersionListing(store, "", pinned.withAsOfVersion(0)) : null;
        this.pinnedVersion = pinned.asOfVersion() == 0 ? Long.MAX_VALUE : pinned.asOfVersion();
    }

    /** Returns the present version; empty after the last one, or if the step has reached its limit before one was found. */
    Optional<ListedVersion> peek(StepLimit limit) {
        Entry head = current.peek().orElse(null);
        while (all != null) {
            if (!all.prepare(limit)) {
                return Optional.empty();
            }
            Entry version = all.peek().orElse(null);
            if (version == null
                    || (head != null && StoreLimits.KEY_ORDER.compare(head.getKey(), version.getKey()) < 0)) {
                break;
            }
            long newest =
                    head != null && head.getKey().equals(version.getKey()) ? head.getVersion() - 1 : pinnedVersion;
            if (version.getVersion() <= newest) {
                return Optional.of(new ListedVersion(version, false));
            }
            // The current entry counts when it is returned.
            if (head == null || version.getVersion() != head.getVersion()) {
                limit.count(0);
            }
            all.advance();
        }
        return Optional.ofNullable(head).map(entry -> new ListedVersion(entry, true));
    }

    /** Advances past the result of {@link #peek}. */
    void advance(ListedVersion listed) {
        if (all == null || listed.isCurrent()) {
            current.next();
        } else {
            all.advance();
        }
    }

    boolean hasMore() {
        return current.peek().isPresent() || (all != null && all.mayHaveMore());
    }
}
