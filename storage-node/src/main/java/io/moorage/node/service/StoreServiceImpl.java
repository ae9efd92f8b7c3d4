package io.moorage.node.service;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.moorage.node.disk.DiskSpace;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.replica.NameLeases;
import io.moorage.node.replica.Replica;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.LostInlineGuard;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.ValuePages;
import io.moorage.node.store.command.CommandValidator;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.history.HistoryReader;
import io.moorage.node.store.state.EntryCursor.EntryPage;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.memory.WaitingAnswers;
import io.moorage.protocol.v1.Answer;
import io.moorage.protocol.v1.AnswerBatch;
import io.moorage.protocol.v1.Barrier;
import io.moorage.protocol.v1.Call;
import io.moorage.protocol.v1.CallBatch;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListRequest;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ListVersionsRequest;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.NameLease;
import io.moorage.protocol.v1.ReadConcern;
import io.moorage.protocol.v1.ReadContentsRequest;
import io.moorage.protocol.v1.ReadContentsResponse;
import io.moorage.protocol.v1.ReadHistoryRequest;
import io.moorage.protocol.v1.ReadHistoryResponse;
import io.moorage.protocol.v1.ReadLeaseRequest;
import io.moorage.protocol.v1.ReadLeaseResponse;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StatRequest;
import io.moorage.protocol.v1.StatResponse;
import io.moorage.protocol.v1.StoreServiceGrpc;
import io.moorage.protocol.v1.SubmitRequest;
import io.moorage.protocol.v1.SubmitResponse;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.Volume;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Commands and reads of the groups on this node. Clients send them over long-lived streams ({@link CallStream}); {@link FeedCalls} has
 * those about what was committed.
 *
 * <p>Reads have three consistencies. STRONG asks a majority for its term ({@link RaftHost#readIndex}), QUORUM trusts the leader's
 * lease, EVENTUAL reads any replica that has applied {@code min_version}. Thread-safe.
 */
public final class StoreServiceImpl extends StoreServiceGrpc.StoreServiceImplBase {
    private static final int MAX_STAT_INLINE_BYTES = 256 << 10;

    private final RaftHost raft;
    private final DiskSpace space;
    private final Executor reads;
    private final Executor answers;
    private final FeedCalls feed;
    private final WaitingAnswers waiting =
            new WaitingAnswers(ProcessSize.current().sharedBytes(MemoryLimit.SENT_ANSWERS));

    /**
     * @param reads runs reads, which block until the log is applied
     * @param answers sends answers; its tasks never block
     */
    public StoreServiceImpl(RaftHost raft, DiskSpace space, Executor reads, Executor answers) {
        this.raft = raft;
        this.space = space;
        this.reads = reads;
        this.answers = answers;
        this.feed = new FeedCalls(raft, reads);
    }

    @Override
    public StreamObserver<CallBatch> converse(StreamObserver<AnswerBatch> observer) {
        return new CallStream(this::start, answers, waiting, (ServerCallStreamObserver<AnswerBatch>) observer);
    }

    /** Returns the answer without its id. Fails with exceptions that {@link CallErrors} knows. */
    private CompletableFuture<Answer.Builder> start(Call call) {
        long deadline = GrpcCalls.deadline(call.getTimeoutMs());
        try {
            UUID group = GrpcCalls.groupId(groupOf(call));
            return raft.formatUpgrade().isServing(group)
                    ? dispatch(call, deadline)
                    : raft.formatUpgrade().raiseNow(group).thenComposeAsync(raised -> dispatch(call, deadline), reads);
        } catch (RuntimeException | OutOfMemoryError e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static ByteString groupOf(Call call) {
        return switch (call.getCallCase()) {
            case SUBMIT -> call.getSubmit().getGroupId();
            case STAT -> call.getStat().getGroupId();
            case READ_CONTENTS -> call.getReadContents().getGroupId();
            case LIST -> call.getList().getGroupId();
            case LIST_VOLUMES -> call.getListVolumes().getGroupId();
            case CHANGES -> call.getChanges().getGroupId();
            case AWAIT -> call.getAwait().getGroupId();
            case READ_LOG -> call.getReadLog().getGroupId();
            case READ_LEASE -> call.getReadLease().getGroupId();
            case LIST_VERSIONS -> call.getListVersions().getGroupId();
            case READ_HISTORY -> call.getReadHistory().getGroupId();
            case EXPORT -> call.getExport().getGroupId();
            case READ_TREE -> call.getReadTree().getGroupId();
            case CALL_NOT_SET -> throw Refusal.invalid("this node does not know this kind of call; upgrade it");
        };
    }

    private CompletableFuture<Answer.Builder> dispatch(Call call, long deadline) {
        return switch (call.getCallCase()) {
            case SUBMIT -> submit(call.getSubmit(), deadline);
            case STAT -> stat(call.getStat(), deadline);
            case READ_CONTENTS -> readContents(call.getReadContents(), deadline);
            case LIST -> list(call.getList(), deadline);
            case LIST_VOLUMES -> listVolumes(call.getListVolumes(), deadline);
            case CHANGES -> feed.changes(call.getChanges(), deadline);
            case AWAIT -> feed.await(call.getAwait(), deadline);
            case READ_LOG -> feed.readLog(call.getReadLog());
            case READ_LEASE -> readLease(call.getReadLease(), deadline);
            case LIST_VERSIONS -> listVersions(call.getListVersions(), deadline);
            case READ_HISTORY -> readHistory(call.getReadHistory(), deadline);
            case EXPORT -> export(call.getExport(), deadline);
            case READ_TREE -> readTree(call.getReadTree(), deadline);
            case CALL_NOT_SET -> throw new IllegalArgumentException("the call is empty");
        };
    }

    private CompletableFuture<Answer.Builder> submit(SubmitRequest request, long deadline) {
        UUID group = GrpcCalls.groupId(request.getGroupId());
        CommandValidator.check(request.getCommand());
        if (!LostInlineGuard.concerns(request.getCommand()) || !raft.isLeader(group)) {
            return propose(group, request, deadline);
        }
        ReadConcern local = ReadConcern.newBuilder()
                .setConsistency(Consistency.CONSISTENCY_EVENTUAL)
                .build();
        return read(request.getGroupId(), local, deadline, view -> {
                    LostInlineGuard.check(view, request.getCommand(), raft.isOnlyMember(group));
                    return Answer.newBuilder();
                })
                .thenCompose(checked -> propose(group, request, deadline));
    }

    private CompletableFuture<Answer.Builder> propose(UUID group, SubmitRequest request, long deadline) {
        raft.replica(group).store().checkHasNotLeft(request.getCommand());
        if (request.getCommand().hasHoldExtents()
                && !request.getCommand().getHoldExtents().getReferenced()
                && !request.getCommand()
                        .getHoldExtents()
                        .getOwner()
                        .getHomeGroupId()
                        .equals(request.getGroupId())
                && raft.encrypted().keys().contains(group)) {
            // Extents of other volumes would be lost if the key of this group were deleted.
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "it is encrypted now, and stores nothing for other volumes; repeat the upload");
        }
        checkNotRestoring(group, request.getCommand());
        if (raft.isLeader(group)) {
            raft.replica(group).store().checkEncrypted(request.getCommand());
        }
        CommandTraits.Space needed = CommandTraits.of(request.getCommand()).space();
        // Only the leader checks its disk: other members answer NOT_LEADER.
        if (needed != CommandTraits.Space.NONE && raft.isLeader(group)) {
            if (needed == CommandTraits.Space.DATA) {
                space.requireRoom();
            } else {
                space.requireRoomForEntry();
            }
        }
        NameLeases leases = raft.replica(group).nameLeases();
        return raft.proposer(group)
                .propose(request.getCommand(), deadline)
                .thenCompose(result -> after(leases.nanosUntilAnswer(result), result))
                .thenApply(result -> Answer.newBuilder()
                        .setSubmit(SubmitResponse.newBuilder().setResult(result)));
    }

    private static CompletableFuture<Result> after(long nanos, Result result) {
        return nanos == 0
                ? CompletableFuture.completedFuture(result)
                : new CompletableFuture<Result>().completeOnTimeout(result, nanos, TimeUnit.NANOSECONDS);
    }

    /** Clients repeat a command that is refused here until their deadline, so a short restore only delays them. */
    private void checkNotRestoring(UUID group, Command command) {
        try {
            raft.replica(group).store().checkNotRestoring(command);
        } catch (Refusal refusal) {
            if (raft.isLeader(group)) {
                // With UNAVAILABLE, clients would look for another leader.
                throw CallException.slowDown(refusal.getMessage(), 200);
            }
        }
    }

    private CompletableFuture<Answer.Builder> readTree(ReadTreeRequest request, long deadline) {
        Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
        NameLeases leases = replica.nameLeases();
        // The leader proposes the steps of a restore itself, so no answer could be delayed for a lease.
        Optional<NameLease> lease = request.getCall().getNameHolder() == 0
                        || replica.store().restoringVolumes().contains(request.getVolumeId())
                ? Optional.empty()
                : leases.grant(request);
        ReadConcern concern = leases.isConfirmedFor(request.getCall())
                ? request.getConcern().toBuilder()
                        .setConsistency(Consistency.CONSISTENCY_EVENTUAL)
                        .build()
                : request.getConcern();
        long beganNanos = System.nanoTime();
        return read(request.getGroupId(), concern, deadline, view -> {
            if (concern.getConsistency() == Consistency.CONSISTENCY_STRONG) {
                leases.confirmed(beganNanos);
            }
            ReadTreeResponse.Builder response = view.readTree(request).toBuilder();
            lease.ifPresent(granted -> response.getResponseBuilder().setNameLease(granted));
            return Answer.newBuilder().setReadTree(response);
        });
    }

    private CompletableFuture<Answer.Builder> readLease(ReadLeaseRequest request, long deadline) {
        return read(request.getGroupId(), request.getConcern(), deadline, view -> {
            ReadLeaseResponse.Builder response = ReadLeaseResponse.newBuilder().setAppliedVersion(view.version());
            view.lease(request.getVolumeId(), request.getLeaseId())
                    .ifPresent(lease -> response.setLease(lease)
                            .addAllKeys(view.leaseKeys(request.getVolumeId(), request.getLeaseId())));
            return Answer.newBuilder().setReadLease(response);
        });
    }

    private CompletableFuture<Answer.Builder> stat(StatRequest request, long deadline) {
        return read(request.getGroupId(), request.getConcern(), deadline, view -> {
            StatResponse.Builder response = StatResponse.newBuilder().setAppliedVersion(view.version());
            Optional<Entry> found = find(view, request, response);
            found.ifPresent(entry -> {
                response.setEntry(
                        request.getMetadataOnly()
                                ? view.summarize(request.getVolumeId(), entry)
                                : view.locate(request.getVolumeId(), entry));
                boolean isOneInline =
                        entry.getExtentsCount() == 1 && entry.getExtents(0).getInline() && !request.getMetadataOnly();
                if (isOneInline) {
                    view.inline(request.getVolumeId(), entry.getExtents(0)).ifPresent(response::setContent);
                } else if (entry.getExtentsCount() == 0) {
                    response.setContent(ByteString.EMPTY);
                } else if (!request.getMetadataOnly()) {
                    addInlineBytes(view, request.getVolumeId(), response);
                }
            });
            return Answer.newBuilder().setStat(response);
        });
    }

    private static void addInlineBytes(StoreView view, long volume, StatResponse.Builder response) {
        int room = MAX_STAT_INLINE_BYTES;
        for (Extent extent : response.getEntry().getExtentsList()) {
            if (extent.getInline()) {
                room -= extent.getLength();
                Optional<ByteString> bytes = room < 0 ? Optional.empty() : view.inline(volume, extent);
                if (bytes.isEmpty()) {
                    return;
                }
                response.addInlineBytes(bytes.get());
            }
        }
    }

    private CompletableFuture<Answer.Builder> readContents(ReadContentsRequest request, long deadline) {
        ReadConcern concern = request.getConcern();
        return read(
                request.getGroupId(),
                concern,
                deadline,
                view -> Answer.newBuilder()
                        .setReadContents(ReadContentsResponse.newBuilder()
                                .putAllContents(view.contents(
                                        request.getVolumeId(), request.getKeysList(), concern.getAsOfVersion()))
                                .setAppliedVersion(view.version())));
    }

    private static Optional<Entry> find(StoreView view, StatRequest request, StatResponse.Builder response) {
        long volume = request.getVolumeId();
        String key = request.getKey();
        long asOf = request.getConcern().getAsOfVersion();
        if (!request.getVersion().equals(VersionSelector.getDefaultInstance())) {
            if (asOf != 0) {

                return view.stat(volume, key, asOf, request.getHidden())
                        .filter(entry -> VersionIds.selects(request.getVersion(), entry));
            }
            return view.version(volume, key, request.getVersion(), request.getHidden());
        }
        Optional<Entry> found = view.stat(volume, key, asOf, request.getHidden());
        if (found.isEmpty() && asOf == 0) {
            view.deleteMarker(volume, key).ifPresent(response::setDeleteMarker);
        }
        return found;
    }

    private CompletableFuture<Answer.Builder> listVersions(ListVersionsRequest request, long deadline) {
        if (request.getConcern().getAsOfVersion() != 0) {
            throw Refusal.invalid("versions are listed of the present state only; leave as_of_version out");
        }
        return read(
                request.getGroupId(),
                request.getConcern(),
                deadline,
                view -> Answer.newBuilder()
                        .setListVersions(view.versions(
                                request.getVolumeId(),
                                request.getPrefix(),
                                request.getDelimiter(),
                                request.getKeyMarker(),
                                request.getVersionIdMarker().isEmpty()
                                        ? request.getVersionMarker()
                                        : view.versionMarker(
                                                request.getVolumeId(),
                                                request.getKeyMarker(),
                                                request.getVersionIdMarker()),
                                request.getLimit())));
    }

    private CompletableFuture<Answer.Builder> list(ListRequest request, long deadline) {
        if (request.getWithValues() && !request.getDelimiter().isEmpty()) {
            throw Refusal.invalid("with_values excludes delimiter; leave one of them out");
        }
        return read(request.getGroupId(), request.getConcern(), deadline, view -> {
            EntryPage page = view.list(
                    request.getVolumeId(),
                    request.getPrefix(),
                    request.getDelimiter(),
                    request.getStartAfter(),
                    request.getLimit(),
                    request.getConcern().getAsOfVersion(),
                    request.getHidden());
            ListResponse.Builder response = request.getWithValues()
                    ? ValuePages.of(
                            view,
                            request.getVolumeId(),
                            page,
                            request.getConcern().getAsOfVersion(),
                            request.getHidden())
                    : ListResponse.newBuilder()
                            .addAllEntries(page.entries())
                            .addAllCommonPrefixes(page.commonPrefixes())
                            .setTruncated(page.truncated())
                            .setNextStartAfter(page.next());
            return Answer.newBuilder().setList(response.setAppliedVersion(view.version()));
        });
    }

    private CompletableFuture<Answer.Builder> readHistory(ReadHistoryRequest request, long deadline) {
        return read(request.getGroupId(), request.getConcern(), deadline, view -> {
            HistoryReader history = view.history(request.getVolumeId());
            ReadHistoryResponse.Builder response =
                    ReadHistoryResponse.newBuilder().setAppliedVersion(view.version());
            switch (request.getQueryCase()) {
                case DIFFERENCE -> response.setDifference(history.difference(request.getDifference()));
                case VERSION_AT_MS -> response.setVersion(history.versionAt(request.getVersionAtMs()));
                case SPACE_OF_PIN -> response.setSpace(history.exclusiveSpace(request.getSpaceOfPin()));
                case QUERY_NOT_SET -> throw Refusal.invalid("this node does not know this kind of query; upgrade it");
            }
            return Answer.newBuilder().setReadHistory(response);
        });
    }

    private CompletableFuture<Answer.Builder> listVolumes(ListVolumesRequest request, long deadline) {
        return read(request.getGroupId(), request.getConcern(), deadline, view -> {
            ListVolumesResponse.Builder response =
                    ListVolumesResponse.newBuilder().setAppliedVersion(view.version());
            for (Volume volume : view.describeVolumes(request.getId())) {
                if (request.getName().isEmpty()
                        || request.getName().equals(volume.getSpec().getName())) {
                    response.addVolumes(volume);
                    if (request.getWithSnapshots()) {
                        response.addAllSnapshots(view.snapshots(volume.getId()));
                    }
                }
            }
            if (request.getId() == 0) {
                response.addAllEmigrants(view.emigrants()).setImported(view.hasImported());
                view.importing().ifPresent(response::setImporting);
            }
            return Answer.newBuilder().setListVolumes(response);
        });
    }

    private CompletableFuture<Answer.Builder> export(ExportRequest request, long deadline) {
        ReadConcern strong = ReadConcern.newBuilder()
                .setConsistency(Consistency.CONSISTENCY_STRONG)
                .build();
        return read(
                request.getGroupId(),
                strong,
                deadline,
                view -> Answer.newBuilder().setExport(view.export(request)));
    }

    /** Appends an empty command to the log, and returns an index that is applied once everything acknowledged before is. */
    private CompletableFuture<Long> barrier(UUID group, long deadline) {
        return raft.proposer(group)
                .propose(
                        Command.newBuilder()
                                .setBarrier(Barrier.getDefaultInstance())
                                .build(),
                        deadline)
                .thenApply(result -> raft.replica(group).store().position().index());
    }

    /** Waits until this replica can answer with the requested consistency, then reads a view of its state. */
    private CompletableFuture<Answer.Builder> read(
            ByteString groupId, ReadConcern concern, long deadline, Function<StoreView, Answer.Builder> body) {
        UUID group = GrpcCalls.groupId(groupId);
        Replica replica = raft.replica(group);
        Function<Long, Answer.Builder> answer = index -> {
            replica.awaitIndex(index, deadline);
            try (Replica.Reading reading = replica.read(concern.getMinVersion(), deadline)) {
                return body.apply(reading.view());
            } catch (StoreIoException | LostContent e) {
                replica.stateDamage().note(e);
                // Within seconds this replica stops, and another one answers. All replicas have the marker of a
                // salvage.
                throw raft.isOnlyMember(group)
                                || e instanceof LostContent
                                        && (e.getCause() == null
                                                || replica.stateDamage().isStranded())
                        ? e
                        : CallException.refused(ErrorCode.ERROR_CODE_UNAVAILABLE, Reasons.of(e));
            }
        };
        if (concern.getConsistency() == Consistency.CONSISTENCY_EVENTUAL) {
            return CompletableFuture.supplyAsync(() -> answer.apply(0L), reads);
        }
        CompletableFuture<Long> index = concern.getConsistency() == Consistency.CONSISTENCY_STRONG
                ? raft.readIndex(group)
                : raft.readIndexUnderLease(group);
        // Also on other members: the proposal then fails with NOT_LEADER and the leader's id.
        return index.exceptionallyCompose(unconfirmed -> barrier(group, deadline))
                .thenApplyAsync(answer, reads);
    }
}
