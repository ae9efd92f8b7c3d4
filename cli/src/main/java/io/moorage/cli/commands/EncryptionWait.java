package io.moorage.cli.commands;

import com.google.common.collect.Comparators;
import io.moorage.cli.commands.ProgressWait.State;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.protocol.errors.Reason;
import io.moorage.sdk.ClusterClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Waits until all data of a volume is encrypted with the key that its spec names. */
@NullMarked
final class EncryptionWait {
    /** Reasons of the condition EncryptionReady that only the user can remove. */
    private static final Set<Reason> OBSTACLES = Set.of(Reason.KEY_UNAVAILABLE, Reason.SHARES_KEY);

    /** The operator may not have seen a new Secret yet. */
    private static final Duration OBSTACLE_PATIENCE = Duration.ofSeconds(10);

    /** Replicas report no progress while they rewrite their files. */
    private static final Duration REWRITE_PATIENCE = Duration.ofMinutes(15);

    /** By the reason of the condition EncryptionReady: the kind of job that does the work. */
    private static final Map<Reason, String> JOB_KINDS =
            Map.of(Reason.MIGRATING, "migration", Reason.REWRITING, "rewrite");

    private static final Duration JOB_TIMEOUT = Duration.ofSeconds(2);

    private final Session session;
    private final String name;
    private final Duration timeout;
    private boolean mayListJobs = true;

    EncryptionWait(Session session, String name, Duration timeout) {
        this.timeout = timeout;
        this.session = session;
        this.name = name;
    }

    /** Returns the volume once its field "encryption" is ready and meets {@code isWanted}. */
    VolumeInfo await(VolumeInfo first, Predicate<VolumeInfo.Encryption> isWanted) throws IOException {
        MoorageApi client = session.client();
        ClusterClient jobs = client.cluster().probing(JOB_TIMEOUT);
        return ProgressWait.await(
                session,
                "volume " + name + " is not encrypted as requested",
                VolumeCommands.checkAgain(session, name),
                first,
                () -> client.volumes().get(name),
                volume -> assess(volume, isWanted, jobs));
    }

    private State assess(VolumeInfo volume, Predicate<VolumeInfo.Encryption> isWanted, ClusterClient jobs) {
        VolumeInfo.Encryption encryption = Objects.requireNonNullElse(
                volume.encryption(),
                new VolumeInfo.Encryption(null, 0, false, "", "the operator has not reported yet"));
        boolean isDone = encryption.ready() && isWanted.test(encryption);
        String message = encryption.message();
        Reason reason = Reason.of(encryption.reason());
        if (OBSTACLES.contains(reason)) {
            return new State(isDone, message, Comparators.min(timeout, OBSTACLE_PATIENCE), ExitCode.CONFLICT);
        }
        // The reason of a volume that is being restored includes a rate, which also changes while the work stands
        // still.
        Optional<ListedJob> restore =
                VolumeCommands.reason(volume).isEmpty() ? Optional.empty() : findJob(jobs, "restore");
        String problem = restore.isPresent() ? "it is being restored" : VolumeCommands.reason(volume);
        boolean isWorking = !encryption.reason().isEmpty()
                && volume.status().replicas().stream()
                        .noneMatch(replica -> replica.state().equals("unreachable"));
        return new State(
                isDone,
                problem.isEmpty() ? message : message + "; " + problem,
                isWorking ? Comparators.max(timeout, REWRITE_PATIENCE) : timeout,
                ExitCode.UNAVAILABLE,
                restore.or(() -> findJob(jobs, JOB_KINDS.get(reason))));
    }

    /** The job only adds figures to the output, so no failure to read it ends the wait. */
    private Optional<ListedJob> findJob(ClusterClient client, @Nullable String kind) {
        if (kind == null || !mayListJobs) {
            return Optional.empty();
        }

        try {
            return ListedJob.allOf(client.jobs(name, kind, false)).stream().findFirst();
        } catch (ApiException e) {
            // A missing right stays missing, and each refusal would be a line in the audit log.
            mayListJobs = e instanceof ApiException.Unavailable;
            return Optional.empty();
        }
    }
}
