package io.moorage.cli.cluster;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.ClientSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Tells the user at once that the supervisor of a local cluster has ended, also in the middle of a command. The API server only sees a
 * Kubernetes API that does not answer, and asks for retries that cannot succeed.
 *
 * <p>Requests that change resources fail. All others need only the storage nodes, so they continue after one warning. Thread-safe.
 */
@NullMarked
public final class SupervisorCheck implements ClientSettings.Guard {
    /** Paths whose changes are changes of Volumes, StorageUsers or the StorageCluster. */
    private static final Pattern RESOURCES =
            Pattern.compile("/storage/(volumes(/[^/?]+)?|(nodes|users)(/[^?]*)?)(\\?.*)?");

    private final LocalCluster cluster;
    private final String moorage;
    private final Consumer<String> warn;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** @param moorage the command with the options that select this cluster */
    public SupervisorCheck(LocalCluster cluster, String moorage, Consumer<String> warn) {
        this.cluster = cluster;
        this.moorage = moorage;
        this.warn = warn;
    }

    /** Returns what it means that the supervisor has ended, and the remedy. */
    public static String describe(String moorage) {
        return "the supervisor is not running, so volumes, users and nodes cannot be changed, and nothing is restarted;"
                + " start it with `" + moorage + " up` (`" + moorage + " logs supervisor` shows why it ended)";
    }

    @Override
    public void check(ApiRequest request, boolean mayHaveTakenEffect) {
        boolean needsSupervisor = !request.method().equals("GET")
                && RESOURCES.matcher(request.path()).matches();
        if (!needsSupervisor) {
            warnIfEnded();
        } else if (hasEnded()) {
            throw Failure.of(
                    ExitCode.UNAVAILABLE,
                    describe(moorage) + (mayHaveTakenEffect ? "; the change may take effect then" : ""));
        }
    }

    /** Warns once if the supervisor has ended while other processes of the cluster run. */
    public void warnIfEnded() {
        if (!hasWarned.get() && hasEnded() && hasWarned.compareAndSet(false, true)) {
            warn.accept(describe(moorage));
        }
    }

    private boolean hasEnded() {
        try {
            return !cluster.supervisor().isRunning() && cluster.isAnythingRunning();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
