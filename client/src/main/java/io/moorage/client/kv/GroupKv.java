package io.moorage.client.kv;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.rpc.ChangeCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.AwaitResponse;
import io.moorage.protocol.v1.ChangesRequest;
import io.moorage.protocol.v1.ChangesResponse;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.GrantLease;
import io.moorage.protocol.v1.KeepLeaseAlive;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.LeaseResult;
import io.moorage.protocol.v1.ListRequest;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.LoggedCommand;
import io.moorage.protocol.v1.ReadLeaseRequest;
import io.moorage.protocol.v1.ReadLeaseResponse;
import io.moorage.protocol.v1.ReadLogRequest;
import io.moorage.protocol.v1.ReadLogResponse;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.RevokeLease;
import io.moorage.protocol.v1.StatRequest;
import io.moorage.protocol.v1.StatResponse;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.TransactResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Implements {@link Kv} by commands and reads of the volume's home group. */
public record GroupKv(
        VolumeRef volume,
        GroupCalls calls,
        ChangeCalls changes,
        BiFunction<String, CallOptions, Optional<EntryReader>> openFile,
        LeaseRenewer leases)
        implements Kv {

    @Override
    public Optional<KeyValue> get(String key, CallOptions call) {
        CallOptions effective = reading(call);
        StatResponse found = calls.stat(
                volume.group(),
                StatRequest.newBuilder().setVolumeId(volume.id()).setKey(key),
                effective);
        if (!found.hasEntry()) {
            return Optional.empty();
        }
        if (found.hasContent()) {
            return Optional.of(KeyValue.newBuilder()
                    .setEntry(found.getEntry().toBuilder().clearExtents())
                    .setValue(found.getContent())
                    .build());
        }
        return readFile(key, effective);
    }

    /** Reads a value that was stored as extents, by a file API. */
    private Optional<KeyValue> readFile(String key, CallOptions call) {
        try (EntryReader reader = openFile.apply(key, call).orElse(null)) {
            if (reader == null) {
                return Optional.empty();
            }
            long size = reader.entry().getSize();
            if (size > StoreLimits.MAX_VALUE_BYTES) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_TOO_LARGE,
                        "'" + key + "' has " + size + " bytes, and a value at most " + StoreLimits.MAX_VALUE_BYTES
                                + ": read it as a file");
            }
            ByteString.Output out = ByteString.newOutput((int) size);
            reader.transferTo(0, size, out);
            return Optional.of(KeyValue.newBuilder()
                    .setEntry(reader.entry().toBuilder().clearExtents())
                    .setValue(out.toByteString())
                    .build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public KvResult put(String key, ByteString value, KvPutOptions options, CallOptions call) {
        return one(KvOperations.put(key, value, options), call);
    }

    @Override
    public Cas compareAndSwap(Compare expected, ByteString value, KvPutOptions options, CallOptions call) {
        TransactResult result = transact(
                Transact.newBuilder()
                        .addCompare(expected)
                        .addSuccess(KvOperations.put(
                                expected.getKey(),
                                value,
                                new KvPutOptions(options.contentType(), options.leaseId(), false)))
                        .addOtherwise(KvOperations.get(expected.getKey()))
                        .build(),
                call);
        KvResult only = result.getResults(0);
        return new Cas(
                result.getSucceeded(),
                only.getEntry().getEntry().getVersion(),
                result.getSucceeded() || !only.hasEntry() ? Optional.empty() : Optional.of(only.getEntry()));
    }

    @Override
    public KvResult delete(String key, CallOptions call) {
        return one(KvOperations.delete(key), call);
    }

    @Override
    public long increment(String key, long by, CallOptions call) {
        return one(KvOperations.increment(key, by), call).getNumber();
    }

    @Override
    public KvPage range(String prefix, String startAfter, int limit, boolean keysOnly, CallOptions call) {
        if (!keysOnly && call.asOfVersion() != 0) {
            return withValues(range(prefix, startAfter, limit, true, call), call);
        }
        ListResponse page = calls.list(
                volume.group(),
                ListRequest.newBuilder()
                        .setVolumeId(volume.id())
                        .setPrefix(prefix)
                        .setStartAfter(startAfter)
                        .setLimit(limit)
                        .setWithValues(!keysOnly),
                reading(call));
        if (keysOnly) {
            return new KvPage(
                    page.getEntriesList().stream()
                            .map(entry -> KeyValue.newBuilder().setEntry(entry).build())
                            .toList(),
                    page.getTruncated());
        }
        return new KvPage(page.getKeyValuesList(), page.getTruncated());
    }

    /** Reads the values of an earlier state one by one, also those in extent files. The page may get shorter. */
    private KvPage withValues(KvPage keys, CallOptions call) {
        List<KeyValue> values = new ArrayList<>();
        long bytes = 0;
        for (KeyValue each : keys.entries()) {
            boolean isTooLarge = each.getEntry().getSize() > StoreLimits.MAX_VALUE_BYTES;
            bytes += isTooLarge ? 0 : each.getEntry().getSize();
            if (bytes > StoreLimits.MAX_TRANSACT_BYTES) {
                return new KvPage(values, true);
            }
            Optional<KeyValue> read =
                    isTooLarge ? Optional.empty() : get(each.getEntry().getKey(), call);
            values.add(
                    read.orElseGet(() -> each.toBuilder().setValueOmitted(true).build()));
        }
        return new KvPage(values, keys.truncated());
    }

    private KvResult one(KvOperation operation, CallOptions call) {
        return transact(Transact.newBuilder().addSuccess(operation).build(), call)
                .getResults(0);
    }

    @Override
    public TransactResult transact(Transact transact, CallOptions call) {
        return submit(transact, call).getTransact();
    }

    @Override
    public Result submit(Transact transact, CallOptions call) {
        Command.Builder command = Command.newBuilder().setTransact(transact);
        Result result = calls.submit(volume, command, call);
        // A read-only transaction can run again.
        if (result.getReplayed()
                && !AnswerLostException.writes(transact.getSuccessList())
                && !AnswerLostException.writes(transact.getOtherwiseList())) {
            result = calls.submit(volume, command, call.withoutRequest());
        }
        AnswerLostException.check(transact, result);
        return result;
    }

    @Override
    public Lease grantLease(Duration ttl, CallOptions call) {
        GrantLease.Builder grant =
                GrantLease.newBuilder().setTtlMs(ttl.toMillis()).setUser(call.user());
        return lease(Command.newBuilder().setGrantLease(grant), call).getLease();
    }

    @Override
    public Lease keepAlive(long lease, CallOptions call) {
        KeepLeaseAlive.Builder keep = KeepLeaseAlive.newBuilder().setLeaseId(lease);
        return lease(Command.newBuilder().setKeepLeaseAlive(keep), call).getLease();
    }

    @Override
    public LeaseResult revoke(long lease, CallOptions call) {
        RevokeLease.Builder revoke = RevokeLease.newBuilder().setLeaseId(lease);
        return lease(Command.newBuilder().setRevokeLease(revoke), call);
    }

    private LeaseResult lease(Command.Builder command, CallOptions call) {
        return calls.submit(volume, command, call).getLease();
    }

    @Override
    public Optional<LeaseView> lease(long lease, CallOptions call) {
        ReadLeaseResponse found = calls.lease(
                volume.group(),
                ReadLeaseRequest.newBuilder().setVolumeId(volume.id()).setLeaseId(lease),
                reading(call));
        return found.hasLease() ? Optional.of(new LeaseView(found.getLease(), found.getKeysList())) : Optional.empty();
    }

    @Override
    public ChangeSet changes(ChangeQuery query, Duration wait) {
        ChangesRequest.Builder request = ChangesRequest.newBuilder()
                .setVolumeId(volume.id())
                .setPrefix(query.prefix())
                .setLimit(query.limit())
                .setKeysOnly(query.keysOnly())
                .setNoncurrent(query.noncurrent())
                .setFromOldest(query.after().isEmpty());
        query.after()
                .ifPresent(
                        position -> request.setAfterVersion(position.version()).setAfterOrdinal(position.ordinal()));
        ChangesResponse answer = calls.redirects()
                .follow(
                        volume.group(),
                        volume.id(),
                        wait.plus(CallOptions.DEFAULT_DEADLINE),
                        group -> changes.changes(
                                group,
                                request.setMinVersion(calls.seen(group)).build(),
                                wait,
                                CallOptions.DEFAULT_DEADLINE));
        return new ChangeSet(
                answer.getChangesList(),
                new Position(answer.getNextVersion(), answer.getNextOrdinal()),
                answer.getMore(),
                answer.getFeed(),
                Duration.ofMillis(answer.getClockMs() == 0 ? 0 : answer.getClockMs() - System.currentTimeMillis()));
    }

    @Override
    public Origin origin(long version) {
        return origin(Consistency.CONSISTENCY_EVENTUAL)
                .filter(origin -> origin.appliedVersion() >= version)
                .or(() -> origin(Consistency.CONSISTENCY_STRONG))
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND,
                        "there is no volume '" + volume.name() + "'; create it first"));
    }

    private Optional<Origin> origin(Consistency consistency) {
        ListVolumesResponse found = calls.listVolumes(
                volume.group(),
                ListVolumesRequest.newBuilder().setId(volume.id()),
                CallOptions.DEFAULT.withConsistency(consistency));
        return found.getVolumesList().stream()
                .findFirst()
                .map(state -> new Origin(state.getCreatedAtMs(), state.getId(), found.getAppliedVersion()));
    }

    @Override
    public AwaitResponse await(long version, CallOptions call) {
        return calls.await(home(), version, call);
    }

    @Override
    public ReadLogResponse log(long fromVersion, int limit, CallOptions call) {
        return calls.readLog(
                home(),
                ReadLogRequest.newBuilder()
                        .setVolumeId(volume.id())
                        .setFromVersion(fromVersion)
                        .setLimit(limit),
                call);
    }

    @Override
    public Optional<LoggedCommand> logged(long version, CallOptions call) {
        return calls
                .readLog(
                        home(),
                        ReadLogRequest.newBuilder()
                                .setVolumeId(volume.id())
                                .setFromVersion(version)
                                .setLimit(1)
                                .setExact(true),
                        call)
                .getCommandsList()
                .stream()
                .findFirst();
    }

    private GroupId home() {
        return calls.redirects().current(volume).group();
    }

    /** Reads are strong by default, whatever the default of the volume is. */
    private static CallOptions reading(CallOptions call) {
        return call.withDefaultConsistency(Consistency.CONSISTENCY_STRONG);
    }
}
