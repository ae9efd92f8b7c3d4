package io.moorage.client.rpc;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.GroupKeys;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.v1.Answer;
import io.moorage.protocol.v1.AwaitRequest;
import io.moorage.protocol.v1.AwaitResponse;
import io.moorage.protocol.v1.Call;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ErrorDetail;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.ExportResponse;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.ListRequest;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ListVersionsRequest;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReadConcern;
import io.moorage.protocol.v1.ReadContentsRequest;
import io.moorage.protocol.v1.ReadContentsResponse;
import io.moorage.protocol.v1.ReadHistoryRequest;
import io.moorage.protocol.v1.ReadHistoryResponse;
import io.moorage.protocol.v1.ReadLeaseRequest;
import io.moorage.protocol.v1.ReadLeaseResponse;
import io.moorage.protocol.v1.ReadLogRequest;
import io.moorage.protocol.v1.ReadLogResponse;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.RefusalDetail;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StatRequest;
import io.moorage.protocol.v1.StatResponse;
import io.moorage.protocol.v1.SubmitRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Calls to the replicas of a group. Thread-safe; calls block until they succeed, fail permanently, or their deadline
 * passes.
 *
 * <p><b>Routing.</b> Commands and strong or quorum reads go to the leader, eventual reads to a random member. A node
 * that is not the leader names the leader, which is tried at once. A leader that does not answer is forgotten, and
 * {@link GroupDirectory} queries the nodes for its successor. It does so after half a second without an answer, too:
 * another leader may have been elected because the present one hangs.
 *
 * <p><b>Retries.</b> Transient errors are retried with {@link Backoff} until the deadline. An attempt lasts at most 5
 * s, so that a node that hangs does not use up the deadline.
 *
 * <p><b>Exactly once.</b> A command carries an id from {@link ClientSession}. If an attempt may have been applied and a
 * later one fails, the exception says so ({@link MoorageException#mayHaveTakenEffect}).
 *
 * <p><b>Migrations.</b> A call about a volume that has left its group follows it, see {@link Redirects}.
 *
 * <p><b>Read your writes.</b> The client remembers the latest version of each group that it has seen. Eventual reads
 * wait for it, so that they never go back in time.
 */
public final class GroupCalls implements AutoCloseable {
    private static final long ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long SHORT_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MAX_RENUMBERINGS = 5;

    /** How far a healthy follower can be behind its leader. */
    private static final long FOLLOWER_LAG_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** When this client last saw a newer version of each group. */
    private final Map<GroupId, Long> changedNanos = new ConcurrentHashMap<>();

    private final NodeCalls calls;
    private final GroupDirectory directory;
    private final Redirects redirects;
    private final Map<GroupId, ClientSession> sessions = new ConcurrentHashMap<>();
    /** Latest version seen of each group. */
    private final Map<GroupId, AtomicLong> seen = new ConcurrentHashMap<>();

    public GroupCalls(NodeChannels channels, GroupDirectory directory) {
        this.calls = new NodeCalls(channels);
        this.directory = directory;
        this.redirects = directory.redirects();
    }

    /**
     * Applies a command to a volume once.
     *
     * @param command all but its volume
     * @param options their consistency defaults to the volume's
     * @throws MoorageException also if the group refuses the command
     */
    public Result submit(VolumeRef volume, Command.Builder command, CallOptions options) {
        return submit(
                volume.group(),
                command.setVolumeId(volume.id()).setFence(options.fence()).build(),
                options.withDefaultConsistency(volume.consistency()));
    }

    /**
     * Applies a command once.
     *
     * @param command the command of a mount may bring its own request id
     * @throws MoorageException also if the group refuses the command
     */
    public Result submit(GroupId group, Command command, CallOptions options) {
        if (command.hasMount() && command.hasRequest()) {
            return submit(group, command, ClientSession.resume(command.getRequest()), options);
        }
        if (options.request().isPresent()) {
            return submit(group, command, ClientSession.resume(options.request().get()), options);
        }
        // A group to which the volume has migrated has a copy of this session.
        try (ClientSession.Request request = session(group).begin()) {
            return submit(group, command, request, options);
        }
    }

    Result submit(GroupId group, Command command, ClientSession.Request request, CallOptions options) {
        for (int renumbered = 0; ; renumbered++) {
            try {
                return CommandTraits.of(command).mayFollowRedirect()
                        ? redirects.follow(
                                group,
                                command.getVolumeId(),
                                options.deadline(),
                                at -> apply(at, command, request, options))
                        : apply(group, command, request, options);
            } catch (MoorageException e) {
                // A group forgets the number of a request that thousands of others have overtaken, as under a heavy
                // load.
                if (e.code() != ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN
                        || request.isUncertain()
                        || !request.isOf(session(group))
                        || renumbered == MAX_RENUMBERINGS) {
                    throw e;
                }
                request.renumber();
            }
        }
    }

    ClientSession session(GroupId group) {
        return sessions.computeIfAbsent(group, id -> new ClientSession());
    }

    static Call.Builder submission(GroupId group, Command command, ClientSession.Request request) {
        return Call.newBuilder()
                .setSubmit(SubmitRequest.newBuilder()
                        .setGroupId(group.toBytes())
                        .setCommand(command.toBuilder().setRequest(request.nextAttempt())));
    }

    /** Starts one attempt of each call at the leader, as {@link NodeCalls#callAll} does; none if no leader is known. */
    List<Supplier<Answer>> attemptAll(GroupId group, List<Call.Builder> batch) {
        return leader(group)
                .filter(leader -> !directory.isOutdated(group, leader))
                .map(leader -> calls.callAll(
                        leader.getServiceAddress(), batch, ATTEMPT_NANOS, () -> isReplaced(group, leader)))
                .orElse(List.of());
    }

    private Result apply(GroupId group, Command command, ClientSession.Request request, CallOptions options) {
        Supplier<Call.Builder> call = () -> submission(group, command, request);
        Result result =
                onLeader(group, options, request::uncertain, call).getSubmit().getResult();
        sawVersion(group, result.getVersion());
        Failure failure = result.getFailure();
        if (failure.hasAskGroupId()) {
            // A replayed redirect stands for the result of an attempt that was applied before the volume left.
            throw new Redirects.Redirect(failure.getAskGroupId(), failure.getMessage(), result.getReplayed());
        }
        if (result.hasFailure()) {
            // The group does not remember every refusal of a mount, so a delayed attempt may still succeed.
            boolean isUnknown = failure.getCode() == ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN
                    || command.hasMount() && request.isUncertain();
            throw failure(
                    ErrorDetail.newBuilder()
                            .setCode(failure.getCode())
                            .setMessage(failure.getMessage())
                            .setRefusal(failure.getRefusal())
                            .setHorizon(failure.getCurrentVersion())
                            .build(),
                    isUnknown,
                    null);
        }
        return result;
    }

    /**
     * Reads the entry of a key.
     *
     * @param request all but its group and concern
     * @param options with a consistency other than UNSPECIFIED, like all methods that read
     */
    public StatResponse stat(GroupId group, StatRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getVolumeId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setStat(request.setGroupId(at).setConcern(concern)),
                Answer::getStat,
                StatResponse::getAppliedVersion);
    }

    /** Reads the inline contents of keys. @param request all but its group and concern */
    public ReadContentsResponse readContents(GroupId group, ReadContentsRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getVolumeId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setReadContents(request.setGroupId(at).setConcern(concern)),
                Answer::getReadContents,
                ReadContentsResponse::getAppliedVersion);
    }

    /** Reads a page of keys. @param request all but its group and concern */
    public ListResponse list(GroupId group, ListRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getVolumeId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setList(request.setGroupId(at).setConcern(concern)),
                Answer::getList,
                ListResponse::getAppliedVersion);
    }

    /** Reads files of a mountable volume. @param request all but its group and concern */
    public ReadTreeResponse readTree(GroupId group, ReadTreeRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getVolumeId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setReadTree(request.setGroupId(at).setConcern(concern)),
                Answer::getReadTree,
                ReadTreeResponse::getAppliedVersion);
    }

    /** Reads a page of versions. @param request all but its group and concern */
    public ListVersionsResponse listVersions(GroupId group, ListVersionsRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getVolumeId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setListVersions(request.setGroupId(at).setConcern(concern)),
                Answer::getListVersions,
                ListVersionsResponse::getAppliedVersion);
    }

    /** Reads the group's volumes. @param request all but its group and concern */
    public ListVolumesResponse listVolumes(GroupId group, ListVolumesRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setListVolumes(request.setGroupId(at).setConcern(concern)),
                Answer::getListVolumes,
                ListVolumesResponse::getAppliedVersion);
    }

    /** Asks about earlier states of a volume. @param request all but its group and concern */
    public ReadHistoryResponse readHistory(GroupId group, ReadHistoryRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getVolumeId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setReadHistory(request.setGroupId(at).setConcern(concern)),
                Answer::getReadHistory,
                ReadHistoryResponse::getAppliedVersion);
    }

    /** Reads a lease and its keys. @param request all but its group and concern */
    public ReadLeaseResponse lease(GroupId group, ReadLeaseRequest.Builder request, CallOptions options) {
        return read(
                group,
                request.getVolumeId(),
                options,
                (at, concern) ->
                        Call.newBuilder().setReadLease(request.setGroupId(at).setConcern(concern)),
                Answer::getReadLease,
                ReadLeaseResponse::getAppliedVersion);
    }

    /** Reads the next records of a volume that migrates, linearizably. @param request all but its group */
    public ExportResponse export(GroupId group, ExportRequest.Builder request) {
        request.setGroupId(group.toBytes());
        return onLeader(
                        group,
                        CallOptions.DEFAULT,
                        null,
                        () -> Call.newBuilder().setExport(request))
                .getExport();
    }

    /** Returns what this client knows of volumes that have migrated. */
    public Redirects redirects() {
        return redirects;
    }

    /** Reads committed commands from the leader's log. @param request all but its group */
    public ReadLogResponse readLog(GroupId group, ReadLogRequest.Builder request, CallOptions options) {
        request.setGroupId(group.toBytes());
        return onLeader(group, options, null, () -> Call.newBuilder().setReadLog(request))
                .getReadLog();
    }

    /**
     * Waits until the leader has applied a version.
     *
     * @throws MoorageException UNAVAILABLE if that takes longer than the deadline
     */
    public AwaitResponse await(GroupId group, long version, CallOptions options) {
        AwaitRequest request = AwaitRequest.newBuilder()
                .setGroupId(group.toBytes())
                .setVersion(version)
                .build();
        return onLeader(group, options, null, () -> Call.newBuilder().setAwait(request))
                .getAwait();
    }

    private ReadConcern concern(GroupId group, CallOptions options) {
        boolean eventual = options.consistency() == Consistency.CONSISTENCY_EVENTUAL;
        // A replica that has not reached an earlier state yet would answer with a still earlier one.
        long known = Math.max(seen(group), options.asOfVersion());
        return ReadConcern.newBuilder()
                .setConsistency(options.consistency())
                .setMinVersion(eventual ? Math.max(options.minVersion(), known) : options.minVersion())
                .setAsOfVersion(options.asOfVersion())
                .build();
    }

    private <T> T read(
            GroupId home,
            long volume,
            CallOptions options,
            BiFunction<ByteString, ReadConcern, Call.Builder> request,
            Function<Answer, T> response,
            ToLongFunction<T> appliedVersion) {
        return redirects.follow(home, volume, options.deadline(), group -> {
            Call.Builder call = request.apply(group.toBytes(), concern(group, options));
            Answer answer = options.consistency() == Consistency.CONSISTENCY_EVENTUAL
                    ? onAnyReplica(group, options, call)
                    : onLeader(group, options, null, () -> call);
            T result = response.apply(answer);
            sawVersion(group, appliedVersion.applyAsLong(result));
            return result;
        });
    }

    /** Returns the latest version of the group that this client has seen; 0 if none. */
    public long seen(GroupId group) {
        AtomicLong version = seen.get(group);
        return version == null ? 0 : version.get();
    }

    void sawVersion(GroupId group, long version) {
        if (seen.computeIfAbsent(group, id -> new AtomicLong()).getAndAccumulate(version, Math::max) < version) {
            changedNanos.put(group, System.nanoTime());
        }
    }

    /**
     * @param onUncertain runs when an attempt may have been applied; null for reads
     * @param call builds the call for each attempt
     */
    private Answer onLeader(GroupId group, CallOptions options, Runnable onUncertain, Supplier<Call.Builder> call) {
        Backoff backoff = new Backoff(options.deadline());
        boolean uncertain = false;
        ErrorDetail reason = null;
        while (true) {
            Optional<Member> leader = leader(group);
            long retryAfterMs = 0;
            if (leader.isPresent()) {
                long leftNanos = backoff.leftNanos();
                try {
                    return attempt(group, leader.get(), call.get(), backoff, () -> isReplaced(group, leader.get()));
                } catch (CallFailure e) {
                    ErrorDetail last = e.detail();
                    reason = reason(reason, e, leftNanos);
                    Redirects.check(last, uncertain);
                    if (onUncertain != null && !last.getNotApplied()) {
                        uncertain = true;
                        onUncertain.run();
                    }
                    if (!CallFailure.isTransient(last.getCode())) {
                        throw failure(last, uncertain, e);
                    }
                    retryAfterMs = last.getRetryAfterMs();
                    if (last.getCode() == ErrorCode.ERROR_CODE_NOT_LEADER
                            && !last.getLeaderNodeId().isEmpty()
                            && !last.getLeaderNodeId().equals(leader.get().getNodeId())) {
                        directory.leaderIs(group, last.getLeaderNodeId());
                    } else if (last.getCode() != ErrorCode.ERROR_CODE_SLOW_DOWN
                            && !(e.timedOut() && mayBeHealthy(options, backoff))) {
                        directory.leaderLost(group, leader.get().getNodeId());
                    }
                    if (backoff.leftNanos() > 0 && hasOtherLeader(group, leader.get())) {
                        continue;
                    }
                }
            }
            if (!uncertain) {
                directory.checkUnlockable(group);
            }
            if (!backoff.pause(retryAfterMs)) {
                throw unavailable(group, reason, uncertain);
            }
            if (leader(group).isEmpty()) {
                directory.findLeaders();
            }
        }
    }

    private Optional<Member> leader(GroupId group) {
        return directory.route(group).flatMap(GroupDirectory.Route::leaderMember);
    }

    private boolean hasOtherLeader(GroupId group, Member than) {
        return leader(group)
                .filter(leader -> !leader.getNodeId().equals(than.getNodeId()))
                .isPresent();
    }

    /** Asks the nodes whether another one leads by now: one that hangs cannot say so. */
    private boolean isReplaced(GroupId group, Member leader) {
        directory.findLeaders();
        return hasOtherLeader(group, leader);
    }

    /**
     * Whether a timeout need not mean that the leader is down: strong reads wait for other replicas, or time was short.
     */
    private static boolean mayBeHealthy(CallOptions options, Backoff backoff) {
        return options.consistency() == Consistency.CONSISTENCY_STRONG || backoff.leftNanos() <= 0;
    }

    private Answer onAnyReplica(GroupId group, CallOptions options, Call.Builder call) {
        Backoff backoff = new Backoff(options.deadline());
        ErrorDetail reason = null;
        while (true) {
            List<Member> members = new ArrayList<>(
                    directory.route(group).map(GroupDirectory.Route::members).orElse(List.of()));
            Collections.shuffle(members);
            Long changed = changedNanos.get(group);
            if (changed != null && System.nanoTime() - changed < FOLLOWER_LAG_NANOS) {
                // A follower would keep the read waiting until it has the version that this client has seen.
                leader(group).ifPresent(leader -> members.sort(Comparator.comparing(member -> !member.equals(leader))));
            }
            for (Member member : members) {
                long leftNanos = backoff.leftNanos();
                try {
                    return attempt(group, member, call, backoff, () -> false);
                } catch (CallFailure e) {
                    ErrorDetail last = e.detail();
                    reason = reason(reason, e, leftNanos);
                    Redirects.check(last, false);
                    if (!CallFailure.isTransient(last.getCode())) {
                        throw failure(last, false, e);
                    }
                }
            }
            directory.checkUnlockable(group);
            if (!backoff.pause(0)) {
                throw unavailable(group, reason, false);
            }
            directory.refresh();
        }
    }

    /** Returns what to report after a failed attempt. The timeout of one that had almost no time left must not hide an earlier cause. */
    private static ErrorDetail reason(ErrorDetail earlier, CallFailure failure, long leftNanos) {
        return earlier != null && failure.timedOut() && leftNanos < SHORT_ATTEMPT_NANOS ? earlier : failure.detail();
    }

    private Answer attempt(GroupId group, Member member, Call.Builder call, Backoff backoff, BooleanSupplier isFutile) {
        if (directory.isOutdated(group, member)) {
            throw new CallFailure(ErrorDetail.newBuilder()
                    .setCode(ErrorCode.ERROR_CODE_UNAVAILABLE)
                    .setMessage("its member " + member.getNodeId()
                            + " runs an older version; finish the upgrade of all storage nodes, and try again")
                    .setNotApplied(true)
                    .build());
        }
        long nanos = Math.max(1_000_000, Math.min(ATTEMPT_NANOS, backoff.leftNanos()));
        return calls.call(member.getServiceAddress(), call, nanos, isFutile);
    }

    static MoorageException failure(ErrorDetail detail, boolean uncertain, Throwable cause) {
        RefusalDetail refusal = detail.getRefusal();
        return new MoorageException(
                        detail.getCode(),
                        StoreMessages.word(refusal, detail.getMessage()),
                        detail.getHorizon(),
                        uncertain,
                        Duration.ofMillis(detail.getRetryAfterMs()),
                        cause)
                .because(refusal);
    }

    private MoorageException unavailable(GroupId group, ErrorDetail last, boolean uncertain) {
        if (last != null && last.getCode() == ErrorCode.ERROR_CODE_SLOW_DOWN) {
            return failure(last, uncertain, null);
        }
        String nodes = directory.unreachable();
        String reason = directory
                        .locked(group)
                        .map(GroupKeys::lockReason)
                        .or(() -> directory.fullDisk(group))
                        .orElse(last == null ? "it has no leader that a majority follows" : last.getMessage())
                + (nodes.isEmpty() ? "" : "; these nodes do not answer: " + nodes);
        return new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "group " + group + " is not available: " + reason,
                        0,
                        uncertain,
                        Duration.ofSeconds(2),
                        null)
                .because(last == null ? RefusalDetail.getDefaultInstance() : last.getRefusal());
    }

    @Override
    public void close() {
        calls.close();
    }
}
