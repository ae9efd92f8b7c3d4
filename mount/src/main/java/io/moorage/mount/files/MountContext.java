package io.moorage.mount.files;

import io.moorage.mount.budget.DaemonBudget;
import io.moorage.mount.control.MountFacts;
import io.moorage.mount.control.MountSettings;
import io.moorage.mount.remote.ChangeIds;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.MountClock;
import io.moorage.mount.remote.MountLease;
import io.moorage.mount.remote.Waiter;
import io.moorage.mount.state.MountCounters;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * What the parts of one mount share.
 *
 * @param directory the mount's own part of the state directory
 * @param background waits until the daemon has finished with the mount
 * @param expireAttributes makes the kernel ask for the attributes of a file id again
 */
@NullMarked
public record MountContext(
        MountSettings settings,
        MountFacts facts,
        Path directory,
        DaemonBudget budget,
        MountCounters counters,
        MountClient client,
        ChangeIds ids,
        MountLease lease,
        Waiter background,
        LongConsumer expireAttributes,
        Consumer<String> warnings) {
    public MountClock clock() {
        return budget.clock();
    }

    public boolean isReadOnly() {
        return settings.readOnly() || !facts.readOnlyReason().isEmpty();
    }

    /** Whether an earlier state is mounted, which never changes. */
    public boolean isImmutable() {
        return facts.stateVersion() != 0;
    }

    /** Whether locks hold across mounts. They need a session, and that needs the right to write. */
    public boolean hasClusterLocks() {
        return !settings.kernelLocks()
                && !settings.isExclusive()
                && facts.readOnlyReason().isEmpty();
    }
}
