package io.moorage.node.service;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.moorage.node.disk.DiskSpace;
import io.moorage.node.extent.ExtentException;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.replica.DownloadPool;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.StateDamage;
import io.moorage.node.service.GrpcCalls.PacedStream;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.LostContent;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.bulk.BulkMessage;
import io.moorage.protocol.bulk.BulkMethods;
import io.moorage.protocol.v1.CheckReferencesRequest;
import io.moorage.protocol.v1.CheckReferencesResponse;
import io.moorage.protocol.v1.DiscardExtentsRequest;
import io.moorage.protocol.v1.DiscardExtentsResponse;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentServiceGrpc;
import io.moorage.protocol.v1.FindMissingRequest;
import io.moorage.protocol.v1.FindMissingResponse;
import io.moorage.protocol.v1.ListColdLossesRequest;
import io.moorage.protocol.v1.ListColdLossesResponse;
import io.moorage.protocol.v1.ListDoubtfulRequest;
import io.moorage.protocol.v1.ListDoubtfulResponse;
import io.moorage.protocol.v1.ListExtentsRequest;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListIncompleteRequest;
import io.moorage.protocol.v1.ListIncompleteResponse;
import io.moorage.protocol.v1.ListOwnersRequest;
import io.moorage.protocol.v1.ListOwnersResponse;
import io.moorage.protocol.v1.ListReleasesRequest;
import io.moorage.protocol.v1.ListReleasesResponse;
import io.moorage.protocol.v1.NoteColdLossesRequest;
import io.moorage.protocol.v1.NoteColdLossesResponse;
import io.moorage.protocol.v1.PlanTiersRequest;
import io.moorage.protocol.v1.PlanTiersResponse;
import io.moorage.protocol.v1.ReadExtentsRequest;
import io.moorage.protocol.v1.ReadExtentsResponse;
import io.moorage.protocol.v1.RenewGraceRequest;
import io.moorage.protocol.v1.RenewGraceResponse;
import io.moorage.protocol.v1.ResolveDoubtfulRequest;
import io.moorage.protocol.v1.ResolveDoubtfulResponse;
import io.moorage.protocol.v1.WriteExtentRequest;
import io.moorage.protocol.v1.WriteExtentResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Writes, reads and frees extents of this node's replicas, and lists entries whose extents are missing here. */
public final class ExtentServiceImpl extends ExtentServiceGrpc.ExtentServiceImplBase {
    private static final int MAX_LISTED = 10_000;
    private static final int MAX_DOUBTFUL = 1000;
    /** Releases listed for each data group. */
    private static final int MAX_RELEASES = 100;

    private static final Duration CHECK_WAIT = Duration.ofSeconds(1);

    private final RaftHost raft;
    private final DiskSpace space;
    private final InstantSource clock;
    private final Executor executor;
    private final DownloadPool downloads;
    private final PacedChecks checks;

    /**
     * @param executor runs reads, which block on the disk and on slow receivers
     * @param checkExecutor runs checks of references, which may take hours
     */
    public ExtentServiceImpl(
            RaftHost raft,
            DiskSpace space,
            InstantSource clock,
            Executor executor,
            Executor checkExecutor,
            DownloadPool downloads) {
        this.downloads = downloads;
        this.raft = raft;
        this.space = space;
        this.clock = clock;
        this.executor = executor;
        this.checks = new PacedChecks(checkExecutor, System::nanoTime, TimeUnit.NANOSECONDS::sleep);
    }

    /** Returns the definition to serve. Its Read and Write are the {@link BulkMethods}. */
    public ServerServiceDefinition definition() {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(ExtentServiceGrpc.SERVICE_NAME)
                .addMethod(BulkMethods.READ, ServerCalls.asyncServerStreamingCall(this::readExtents))
                .addMethod(BulkMethods.WRITE, ServerCalls.asyncBidiStreamingCall(this::writeExtents));
        bindService().getMethods().stream()
                .filter(method -> !BulkMethods.includes(method.getMethodDescriptor()))
                .forEach(service::addMethod);
        return service.build();
    }

    private StreamObserver<BulkMessage<WriteExtentRequest>> writeExtents(StreamObserver<WriteExtentResponse> observer) {
        downloads.noteRequests(1);
        observer.onNext(
                WriteExtentResponse.newBuilder().setOpenedAtMs(clock.millis()).build());
        return new ExtentWriteStream(raft, space, (ServerCallStreamObserver<WriteExtentResponse>) observer);
    }

    private void readExtents(ReadExtentsRequest request, StreamObserver<BulkMessage<ReadExtentsResponse>> call) {
        PacedStream<BulkMessage<ReadExtentsResponse>> stream =
                new PacedStream<>((ServerCallStreamObserver<BulkMessage<ReadExtentsResponse>>) call);
        long deadline = GrpcCalls.deadline();
        if (!request.getBackground()) {
            downloads.noteRequests(1);
        }
        GrpcCalls.execute(executor, call, () -> {
            try {
                Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
                for (Extent range : request.getRangesList()) {
                    if (ExtentForms.isEncoded(range)) {
                        // A client of an earlier release passes the form on unread, and would serve the stored bytes.
                        throw Refusal.invalid(
                                "the data is compressed or encrypted; upgrade the API server and the operator");
                    }
                    if (range.getInline()) {
                        sendInline(replica, request, range, deadline, stream);
                    } else {
                        replica.readExtent(
                                new ExtentKey(request.getVolumeId(), range.getIdHigh(), range.getIdLow()),
                                range.getOffset(),
                                range.getLength(),
                                request.getUncached(),
                                (bytes, crc) -> send(stream, bytes, crc));
                    }
                }
                call.onCompleted();
            } catch (GrpcCalls.ClientGoneException e) {
                // The call has ended already.
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                call.onError(CallErrors.toStatus(e));
            }
        });
    }

    private static void sendInline(
            Replica replica,
            ReadExtentsRequest request,
            Extent range,
            long deadline,
            PacedStream<BulkMessage<ReadExtentsResponse>> stream)
            throws IOException {
        ByteString bytes;
        try (Replica.Reading reading = replica.read(request.getMinVersion(), deadline)) {
            bytes = reading.view()
                    .inline(request.getVolumeId(), range)
                    .orElseThrow(() -> new ExtentException(
                            ExtentException.Reason.MISSING,
                            "inline extent " + range.getIdHigh() + " no longer exists",
                            null));
        } catch (StoreIoException | LostContent e) {
            replica.stateDamage().note(e);
            throw e;
        }
        send(stream, Unpooled.wrappedBuffer(bytes.toByteArray()), Crc32c.of(bytes));
    }

    private static void send(PacedStream<BulkMessage<ReadExtentsResponse>> stream, ByteBuf bytes, int crc32c) {
        stream.send(new BulkMessage<>(
                ReadExtentsResponse.newBuilder().setCrc32C(crc32c).build(), bytes));
    }

    @Override
    public void listIncomplete(ListIncompleteRequest request, StreamObserver<ListIncompleteResponse> observer) {
        long deadline = GrpcCalls.deadline();
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            return new IncompleteEntries(replica, request).list(deadline);
        });
    }

    @Override
    public void discard(DiscardExtentsRequest request, StreamObserver<DiscardExtentsResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            for (Extent extent : request.getExtentsList()) {
                replica.discard(new ExtentKey(request.getVolumeId(), extent.getIdHigh(), extent.getIdLow()));
            }
            return DiscardExtentsResponse.getDefaultInstance();
        });
    }

    @Override
    public void listExtents(ListExtentsRequest request, StreamObserver<ListExtentsResponse> observer) {
        long deadline = GrpcCalls.deadline();
        GrpcCalls.answer(executor, observer, () -> {
            if (request.getLimit() < 1 || request.getLimit() > MAX_LISTED) {
                throw Refusal.invalid("limit is " + request.getLimit() + "; it must be 1 to " + MAX_LISTED);
            }
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            try (Replica.Reading reading = replica.read(request.getMinVersion(), deadline)) {
                Extent after = request.hasAfter() ? request.getAfter() : null;
                ListExtentsResponse.Builder page = request.getBorrowed()
                        ? reading.view().borrowedExtents(request.getVolumeId(), after, request.getLimit())
                        : reading.view().extents(request.getVolumeId(), after, request.getLimit());
                return page.setNowMs(clock.millis()).build();
            }
        });
    }

    @Override
    public void findMissing(FindMissingRequest request, StreamObserver<FindMissingResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            FindMissingResponse.Builder missing = FindMissingResponse.newBuilder();
            if (request.getExtentsCount() == 0) {
                replica.missingOf(request.getVolumeId())
                        .forEach(extent -> missing.addExtents(
                                Extent.newBuilder().setIdHigh(extent.idHigh()).setIdLow(extent.idLow())));
            }
            for (Extent extent : request.getExtentsList()) {
                ExtentKey key = new ExtentKey(request.getVolumeId(), extent.getIdHigh(), extent.getIdLow());
                if (request.getVerify()) {
                    replica.verify(key);
                }
                if (replica.isMissing(key, request.getMinAgeMs())) {
                    missing.addExtents(extent);
                }
            }
            return missing.setVerified(request.getVerify()).build();
        });
    }

    @Override
    public void listReleases(ListReleasesRequest request, StreamObserver<ListReleasesResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            try (Replica.Reading reading =
                    raft.replica(GrpcCalls.groupId(request.getGroupId())).readNow()) {
                return ListReleasesResponse.newBuilder()
                        .addAllReleases(
                                request.getPlace().isEmpty()
                                        ? reading.view().releases(MAX_RELEASES)
                                        : reading.view()
                                                .releases(
                                                        GroupId.bytes(GrpcCalls.groupId(request.getPlace())),
                                                        request.getResumeAt(),
                                                        MAX_RELEASES))
                        .build();
            }
        });
    }

    @Override
    public void checkReferences(CheckReferencesRequest request, StreamObserver<CheckReferencesResponse> observer) {
        Context call = Context.current();
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            long id = request.getCheckId() == 0 ? ThreadLocalRandom.current().nextLong() : request.getCheckId();
            CheckReferencesResponse answer;
            do {
                answer = checks.poll(
                        request.toBuilder().setCheckId(id).clearMinVersion().build(),
                        CHECK_WAIT,
                        check -> checkReferences(replica, request, check));
            } while (answer.hasUnfinished() && request.getCheckId() == 0 && !call.isCancelled());
            return answer;
        });
    }

    private static CheckReferencesResponse checkReferences(
            Replica replica, CheckReferencesRequest request, PacedChecks.Check check) {
        try (Replica.Reading reading = replica.read(request.getMinVersion(), GrpcCalls.deadline(0))) {
            // The search for missing extents reads the record of each extent once more.
            check.expect(reading.view().recordsToCheck(request.getVolumeId())
                    + reading.view()
                            .volume(request.getVolumeId())
                            .map(volume -> volume.getUsage().getExtents())
                            .orElse(0L));
            StoreView view = reading.view().observedBy(() -> check.advance(replica::isWaitingForReaders));
            CheckReferencesResponse result = view.checkReferences(request.getVolumeId());
            if (result.getDamagedCount() > 0) {
                replica.stateDamage().raise(view.hasReadErrors() ? StateDamage.Level.CONTENTS : StateDamage.Level.LOST);
            } else if (replica.stateDamage().isKnown()) {
                replica.stateDamage().recheck(view);
            }
            boolean isComplete = result.getDamagedCount() + result.getFaultsCount() == 0
                    && IncompleteEntries.cannotExist(replica, view, request.getVolumeId());
            return result.toBuilder().setIsComplete(isComplete).build();
        } catch (StoreIoException e) {
            replica.stateDamage().note(e);
            return CheckReferencesResponse.newBuilder()
                    .addFaults("its state is damaged, so the check has ended early: " + e.getMessage())
                    .build();
        }
    }

    @Override
    public void planTiers(PlanTiersRequest request, StreamObserver<PlanTiersResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            try (Replica.Reading reading =
                    raft.replica(GrpcCalls.groupId(request.getGroupId())).readNow()) {
                return reading.view().planTiers(request, clock.millis());
            }
        });
    }

    @Override
    public void listOwners(ListOwnersRequest request, StreamObserver<ListOwnersResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            try (Replica.Reading reading =
                    raft.replica(GrpcCalls.groupId(request.getGroupId())).readNow()) {
                return ListOwnersResponse.newBuilder()
                        .addAllOwners(reading.view().extentOwners())
                        .build();
            }
        });
    }

    @Override
    public void listDoubtful(ListDoubtfulRequest request, StreamObserver<ListDoubtfulResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            ListDoubtfulResponse.Builder response = ListDoubtfulResponse.newBuilder();
            replica.doubtfulExtents().stream()
                    .limit(MAX_DOUBTFUL)
                    .forEach(key -> response.addExtentsBuilder()
                            .setOwnerId(key.volume())
                            .setIdHigh(key.high())
                            .setIdLow(key.low()));
            try (Replica.Reading reading = replica.readNow()) {
                return response.addAllOwners(reading.view().extentOwners()).build();
            }
        });
    }

    @Override
    public void resolveDoubtful(ResolveDoubtfulRequest request, StreamObserver<ResolveDoubtfulResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            request.getUsedList().forEach(extent -> replica.resolveDoubt(keyOf(extent), true));
            request.getUnusedList().forEach(extent -> replica.resolveDoubt(keyOf(extent), false));
            return ResolveDoubtfulResponse.getDefaultInstance();
        });
    }

    @Override
    public void noteColdLosses(NoteColdLossesRequest request, StreamObserver<NoteColdLossesResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            raft.replica(GrpcCalls.groupId(request.getGroupId())).lostCold().note(request);
            return NoteColdLossesResponse.getDefaultInstance();
        });
    }

    @Override
    public void listColdLosses(ListColdLossesRequest request, StreamObserver<ListColdLossesResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Replica replica = raft.replica(GrpcCalls.groupId(request.getGroupId()));
            try (Replica.Reading reading = replica.readNow()) {
                return replica.lostCold().list(reading.view(), request);
            }
        });
    }

    @Override
    public void renewGrace(RenewGraceRequest request, StreamObserver<RenewGraceResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Duration grace = raft.replica(GrpcCalls.groupId(request.getGroupId()))
                    .renewGrace(request.getExtentsList().stream()
                            .map(ExtentServiceImpl::keyOf)
                            .toList());
            return RenewGraceResponse.newBuilder().setGraceMs(grace.toMillis()).build();
        });
    }

    private static ExtentKey keyOf(Extent held) {
        return new ExtentKey(held.getOwnerId(), held.getIdHigh(), held.getIdLow());
    }
}
