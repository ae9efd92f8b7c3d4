package io.moorage.client.volume;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.rpc.CommandBatches;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.transfer.ContentWriter;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.BatchCall;
import io.moorage.protocol.v1.CloseSessionCall;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.DeferredChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.WriteCall;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Commits the batches of exclusive mounts, and lists and ends their sessions. Calls block. Thread-safe.
 *
 * <p>Each change of a batch becomes a command, and all are sent at once. The group ignores a change that is not the next one of its log,
 * so their order on the way does not matter.
 */
@NullMarked
public final class ExclusiveMounts {

    /** An administrator is no holder, and commands need one. */
    private static final ByteString NO_HOLDER = ByteString.copyFromUtf8("-");

    private final VolumeMounts mounts;
    private final VolumeRef volume;
    private final GroupCalls calls;
    private final ContentWriter writer;
    private final CallOptions options;

    ExclusiveMounts(
            VolumeMounts mounts, VolumeRef volume, GroupCalls calls, ContentWriter writer, CallOptions options) {
        this.mounts = mounts;
        this.volume = volume;
        this.calls = calls;
        this.writer = writer;
        this.options = options;
    }

    /** Returns the sessions of the volume's exclusive mounts, oldest first. */
    public List<Lease> list() {
        ReadTreeRequest.Builder request =
                ReadTreeRequest.newBuilder().setVolumeId(volume.id()).setExclusions(true);
        return calls.readTree(
                        volume.group(), request, CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG))
                .getSessionsList();
    }

    /** Returns an exclusive mount that holds keys with a prefix. It lets work fail before it begins; the group checks each change anyway. */
    public Optional<Lease> findHolder(String prefix) {
        return list().stream()
                .filter(session -> prefix.startsWith(session.getExclusion().getRoot())
                        || session.getExclusion().getRoot().startsWith(prefix))
                .findFirst();
    }

    /** Ends the session of an exclusive mount, which loses the changes that it has not sent. Fails with NOT_FOUND. */
    public void end(long session) {
        MountCommand.Builder mount =
                MountCommand.newBuilder().setHolder(NO_HOLDER).setEvicts(true);
        mount.getCallBuilder().setSession(session).setCloseSession(CloseSessionCall.getDefaultInstance());
        calls.submit(volume, Command.newBuilder().setMount(mount), CallOptions.DEFAULT);
    }

    /**
     * Carries out {@code batch}. A refusal is reported only if no change was applied before it; the mount then sends the rest again.
     *
     * @param body the bytes of all writes. It is read to its end before anything changes
     * @param admits is asked for each change that the batch would take. The first that it refuses ends the batch, and must not be its first
     */
    public MountResponse apply(MountRequest call, ByteString holder, InputStream body, Predicate<DeferredChange> admits)
            throws IOException {
        checkBounds(call.getBatch());
        try (Batch batch = new Batch(call, holder)) {
            boolean isOpen = true;
            for (DeferredChange change : call.getBatch().getChangesList()) {
                isOpen = isOpen && batch.hasRoom() && admits.test(change);
                if (isOpen) {
                    batch.add(change, body);
                } else {
                    for (MountRequest step : change.getStepsList()) {
                        ByteStreams.exhaust(ByteStreams.limit(body, VolumeMounts.bytesOf(step.getWrite())));
                    }
                }
            }
            new BodyBuffer(body, 0).fill(0);
            return batch.commit().toBuilder()
                    .clearChangedKeys()
                    .addAllChangedKeys(batch.changedKeys)
                    .build();
        }
    }

    private static void checkBounds(BatchCall batch) {
        long bytes = batch.getChangesList().stream()
                .flatMap(change -> change.getStepsList().stream())
                .mapToLong(step -> VolumeMounts.bytesOf(step.getWrite()))
                .sum();
        if (batch.getChangesCount() > StoreLimits.MAX_BATCH_CHANGES
                || bytes > StoreLimits.MAX_MOUNT_WRITE_BYTES
                || batch.getChangesList().stream()
                        .anyMatch(change -> change.getStepsCount() > StoreLimits.MAX_DEFERRED_WRITES)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "the batch has " + batch.getChangesCount() + " changes with " + bytes + " bytes; send at most "
                            + StoreLimits.MAX_BATCH_CHANGES + " with 32 MiB, and " + StoreLimits.MAX_DEFERRED_WRITES
                            + " steps in each");
        }
    }

    /** The extents of a step, and the last record of its change. */
    private record Upload(long record, ContentWriter.Uploaded extents) {}

    private final class Batch implements AutoCloseable {

        /** Bounds the heap of a call. Later changes with inline bytes are left to the next batch. */
        private static final int MAX_INLINE_BYTES = 4 << 20;

        /** Bounds the streams to storage nodes that a call has open. */
        private static final int MAX_UPLOADS = 2 * StoreLimits.MAX_DEFERRED_WRITES;

        private final MountRequest call;
        private final MountCommand empty;
        private final List<DeferredChange> changes = new ArrayList<>();
        private final List<Command.Builder> commands = new ArrayList<>();
        private final List<Upload> uploads = new ArrayList<>();
        private long inlineBytes;
        private final List<String> changedKeys = new ArrayList<>();
        private LogProgress progress = LogProgress.getDefaultInstance();

        /** Whether a command may be applied without the result saying so. */
        private boolean isUncertain;

        Batch(MountRequest call, ByteString holder) {
            this.call = call;
            this.empty = MountCommand.newBuilder()
                    .setHolder(holder)
                    .setCall(MountRequest.newBuilder()
                            .setRoot(call.getRoot())
                            .setSession(call.getSession())
                            .setBatch(BatchCall.getDefaultInstance()))
                    .build();
        }

        boolean hasRoom() {
            return inlineBytes <= MAX_INLINE_BYTES && uploads.size() <= MAX_UPLOADS;
        }

        void add(DeferredChange change, InputStream body) throws IOException {
            MountCommand.Builder command = empty.toBuilder();
            command.getCallBuilder()
                    .getBatchBuilder()
                    .addChanges(change.toBuilder().clearSteps());
            for (MountRequest step : change.getStepsList()) {
                MountCommand.Builder added = command.addStepsBuilder().setCall(step);
                long length = VolumeMounts.bytesOf(step.getWrite());
                if (length > 0) {
                    store(change, added, ByteStreams.limit(body, length), length);
                }
            }
            changes.add(change);
            commands.add(Command.newBuilder().setMount(command));
        }

        private void store(DeferredChange change, MountCommand.Builder step, InputStream bytes, long length)
                throws IOException {
            WriteCall write = step.getCall().getWrite();
            String keyName = call.getBatch().getHasKeys()
                    ? mounts.keyNameOf(write.getFileId())
                    : mounts.recentKeyNameOf(write.getFileId());
            if (keyName.isEmpty()
                    && length <= StoreLimits.MAX_INLINE_BYTES
                    && writer.defaultKeyName(volume, options).isEmpty()) {
                BodyBuffer buffer = new BodyBuffer(bytes, length);
                int filled = buffer.fill((int) length);
                step.getContentBuilder().setInline(ByteString.copyFrom(buffer.bytes(), 0, filled));
                inlineBytes += filled;
            } else {
                upload(change, step.setKeyName(keyName), bytes, length);
            }
        }

        private void upload(DeferredChange change, MountCommand.Builder step, InputStream bytes, long length)
                throws IOException {
            ContentWriter.Uploaded extents = writer.upload(
                    volume, VolumeMounts.partOf(step.getCall().getWrite(), step.getKeyName()), bytes, length, options);
            uploads.add(new Upload(change.getLast(), extents));
            step.setContent(extents.content());
        }

        MountResponse commit() throws IOException {
            if (commands.size() < 2) {
                return commands.isEmpty() ? submit(Command.newBuilder().setMount(empty)) : submitFirst();
            }
            isUncertain = true;
            List<Result> results = new CommandBatches(calls).attemptOnce(volume, commands);
            isUncertain = results.size() < commands.size();
            results.forEach(result -> note(result.getMount()));
            // A single command follows leaders and migrations, and gets the reason of a refusal.
            return progress.getApplied() < changes.get(0).getFirst()
                    ? submitFirst()
                    : MountResponse.newBuilder().setProgress(progress).build();
        }

        private MountResponse submitFirst() throws IOException {
            Command.Builder first = commands.get(0);
            try {
                return submit(first);
            } catch (MoorageException e) {
                List<MountCommand.Builder> inline = first.getMountBuilder().getStepsBuilderList().stream()
                        .filter(step -> step.getContent().hasInline())
                        .toList();
                if (e.code() != ErrorCode.ERROR_CODE_DISK_FULL || inline.isEmpty()) {
                    throw e;
                }
                // As in ContentWriter.write: other disks than that of the home group's leader may have room.
                for (MountCommand.Builder step : inline) {
                    Content content = step.getContent();
                    upload(
                            changes.get(0),
                            step,
                            content.getInline().newInput(),
                            content.getInline().size());
                }
                return submit(first);
            }
        }

        private MountResponse submit(Command.Builder command) {
            boolean wasUncertain = isUncertain;
            isUncertain = true;
            try {
                MountResponse response =
                        calls.submit(volume, command, CallOptions.DEFAULT).getMount();
                // After the end of the session, nothing tells whether an earlier attempt was applied.
                isUncertain = wasUncertain || response.getError() == MountError.MOUNT_ERROR_SESSION_LOST;
                note(response);
                return response;
            } catch (MoorageException e) {
                isUncertain = wasUncertain || e.mayHaveTakenEffect();
                throw mounts.askToRepeat(
                        e, changes.isEmpty() ? List.of() : changes.get(0).getStepsList());
            }
        }

        private void note(MountResponse response) {
            changedKeys.addAll(response.getChangedKeysList());
            if (response.hasProgress() && response.getProgress().getApplied() >= progress.getApplied()) {
                progress = response.getProgress();
            }
        }

        @Override
        public void close() {
            for (Upload upload : uploads) {
                if (isUncertain || upload.record <= progress.getApplied()) {
                    upload.extents.keep();
                }
                upload.extents.close();
            }
        }
    }
}
