package io.moorage.node.raft.log;

import io.moorage.node.encryption.LogCipher;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.LoggedCommand;
import io.moorage.protocol.v1.ReadLogRequest;
import io.moorage.protocol.v1.ReadLogResponse;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;

/** Lists the committed commands of one volume from a replica's Raft log, which also holds those of the group's other volumes. */
public final class LogReader {
    private static final int MAX_LIMIT = 1000;
    private static final int MAX_ENTRIES = 4096;
    private static final long MAX_BYTES = 1 << 20;
    private static final long MAX_SCANNED_BYTES = 16 << 20;

    private LogReader() {}

    /**
     * @param position of the state; later entries are left out
     * @throws Refusal INVALID_ARGUMENT, or COMPACTED with the oldest version in the log
     */
    public static ReadLogResponse read(
            RaftLog log, LogCipher cipher, Versions.Position position, ReadLogRequest request) {
        if (request.getLimit() < 1 || request.getLimit() > MAX_LIMIT) {
            throw Refusal.invalid("limit is " + request.getLimit() + "; it must be 1 to " + MAX_LIMIT);
        }
        // Indexes in this method are those of versions. A migrated volume has no commands from before the offset took
        // effect.
        long offset = position.indexOffset();
        long applied = position.index() + offset;
        long horizon = horizon(log, offset);
        if (request.getFromVersion() < horizon && (request.getFromVersion() > 0 || request.getExact())) {
            throw compacted(request.getFromVersion(), horizon);
        }
        ReadLogResponse.Builder page = ReadLogResponse.newBuilder().setHorizon(horizon);
        long from = Math.max(request.getFromVersion(), horizon);
        long last = request.getExact() ? Math.min(applied, Versions.indexOf(from)) : applied;
        long bytes = 0;
        long scanned = 0;
        for (long index = Versions.indexOf(from); index <= last; index++) {
            if (scanned > MAX_SCANNED_BYTES || index - Versions.indexOf(from) >= MAX_ENTRIES) {
                return page.setMore(true).setNextVersion(Versions.of(index, 0)).build();
            }
            RaftProtos.LogEntryProto entry = entry(log, index - offset, offset, request.getFromVersion());
            if (!entry.hasStateMachineLogEntry()) {
                continue;
            }
            CommandBatch batch = parse(entry, cipher);
            scanned += batch.getSerializedSize();
            for (int i = 0; i < batch.getCommandsCount(); i++) {
                long version = Versions.of(index, i);
                Command command = batch.getCommands(i);
                boolean matches = command.getVolumeId() == request.getVolumeId()
                        && version >= from
                        && (!request.getExact() || version == from);
                if (!matches) {
                    continue;
                }
                if (page.getCommandsCount() == request.getLimit() || bytes > MAX_BYTES) {
                    return page.setMore(true).setNextVersion(version).build();
                }
                bytes += command.getSerializedSize();
                page.addCommands(LoggedCommand.newBuilder()
                        .setVersion(version)
                        .setTerm(entry.getTerm())
                        .setTimestampMs(batch.getTimestampMs())
                        .setCommand(command));
            }
        }
        return page.setNextVersion(Math.max(from, Versions.of(applied + 1, 0))).build();
    }

    private static long horizon(RaftLog log, long offset) {
        return Versions.of(Math.max(0, log.getStartIndex()) + offset, 0);
    }

    private static RaftProtos.LogEntryProto entry(RaftLog log, long index, long offset, long from) {
        try {
            RaftProtos.LogEntryProto entry = log.get(index);
            if (entry == null) {
                // Ratis purged it after the start index was read.
                throw compacted(from, horizon(log, offset));
            }
            return entry;
        } catch (RaftLogIOException e) {
            throw CallException.uncertain(
                    ErrorCode.ERROR_CODE_UNAVAILABLE, "cannot read log entry " + index + ": " + Reasons.of(e), e);
        }
    }

    private static CommandBatch parse(RaftProtos.LogEntryProto entry, LogCipher cipher) {
        try {
            return CommandBatch.parseFrom(
                    cipher.decrypt(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer()));
        } catch (IOException e) {
            throw CallException.uncertain(
                    ErrorCode.ERROR_CODE_CORRUPT, "log entry " + entry.getIndex() + " is not a batch of commands", e);
        }
    }

    private static Refusal compacted(long from, long horizon) {
        return new Refusal(Failure.newBuilder()
                .setCode(ErrorCode.ERROR_CODE_COMPACTED)
                .setMessage("version " + from + " is no longer in this replica's log, which begins at " + horizon
                        + ": read the volume's changes, which are kept longer, or its current entries")
                .setCurrentVersion(horizon)
                .build());
    }
}
