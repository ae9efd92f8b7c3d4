package io.moorage.client.volume;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.client.transfer.ContentReader;
import io.moorage.client.transfer.ContentWriter;
import io.moorage.client.transfer.ContentWriter.Cutting;
import io.moorage.client.transfer.ContentWriter.FilePart;
import io.moorage.client.transfer.ExtentJoiner;
import io.moorage.client.transfer.FragmentPlan;
import io.moorage.client.transfer.StoredReader;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.MountShare;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.Invalidation;
import io.moorage.protocol.v1.Invalidations;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.MountCommand;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountInfo;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.ReadCall;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StatRequest;
import io.moorage.protocol.v1.StatResponse;
import io.moorage.protocol.v1.WriteCall;
import io.moorage.protocol.v1.WriteRange;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the calls of mount.proto in a mountable volume. Refusals of the file system are in the responses; all other failures are
 * {@link MoorageException}s. The caller has checked the sender's rights for the mounted directory, and names the sender by a
 * <em>holder</em>, see {@link MountCommand#getHolder}. Calls block. Thread-safe.
 */
@NullMarked
public final class VolumeMounts {

    private static final Logger LOG = LoggerFactory.getLogger(VolumeMounts.class);

    private static final int MIN_BYTES_PER_EXTENT = 4096;

    /** The answer to a read. {@code bytes} has those of the range, from position 0, and needs no closing. */
    public record RangeRead(MountResponse response, EntryReader bytes) {}

    /** Makes {@link ContentWriter} discard the extents of a refused write. */
    private static final class RefusedWrite extends MoorageException {

        private static final long serialVersionUID = 1L;

        private final transient MountResponse response;

        RefusedWrite(MountResponse response) {
            super(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, response.getMessage());
            this.response = response;
        }
    }

    private final GroupVolumeStore store;
    private final VolumeRef volume;
    private final GroupCalls calls;
    private final GroupDirectory directory;
    private final NodeChannels channels;
    private final ContentWriter writer;
    private final ExtentJoiner joiner;
    private final RecentFiles recent;
    private final CallOptions options;

    VolumeMounts(GroupVolumeStore store, CallOptions options) {
        this.store = store;
        this.volume = store.volume();
        this.calls = store.calls();
        this.directory = store.directory();
        this.channels = store.channels();
        this.writer = store.writer();
        this.joiner = store.joiner();
        this.recent = store.recentFiles();
        this.options = options;
    }

    /** Returns these mounts for a user, whose uploads and sessions count for that user's share. */
    public VolumeMounts of(String user) {
        return new VolumeMounts(store, options.withUser(user));
    }

    public FileCompaction compaction() {
        return new FileCompaction(volume, calls, writer, this::reader);
    }

    public ExclusiveMounts exclusive() {
        return new ExclusiveMounts(this, volume, calls, writer, options);
    }

    /** Returns the fields of the root directory; empty if the volume was not mountable in the state that the call names. */
    public Optional<PosixFields> root(CallOptions call) {
        StatRequest.Builder request = StatRequest.newBuilder()
                .setVolumeId(volume.id())
                .setKey(TreePaths.ROOT_ENTRY)
                .setHidden(true);
        StatResponse found =
                calls.stat(volume.group(), request, call.withDefaultConsistency(Consistency.CONSISTENCY_QUORUM));
        return found.getEntry().hasPosix() ? Optional.of(found.getEntry().getPosix()) : Optional.empty();
    }

    /** Gives the root directory the fields of another one. A volume that is not mountable keeps them until it is. */
    public void putRoot(PosixFields fields, CallOptions call) {
        if (!root(call).map(FileModes::portable).equals(Optional.of(FileModes.portable(fields)))) {
            MakeDirectory.Builder root =
                    MakeDirectory.newBuilder().setKey(TreePaths.ROOT_ENTRY).setPosix(fields);
            calls.submit(volume, Command.newBuilder().setHidden(true).setMakeDirectory(root), call);
        }
    }

    /** Answers {@code describe}, {@code lookup}, {@code stat}, {@code list}, {@code seek} or {@code test_lock}. Ignores {@code describe.state}. */
    public MountResponse query(MountRequest call, ByteString holder) {
        if (call.getStat().getChecksBytes()) {
            return checkBytes(call, holder);
        }
        ReadTreeResponse answer = ask(call, holder);
        if (!answer.getResponse().hasInfo()) {
            return answer.getResponse();
        }
        MountResponse.Builder response = answer.getResponse().toBuilder();
        MountInfo.Builder info = response.getInfoBuilder().setPosition(Long.toString(answer.getAppliedVersion()));
        if (info.getCapacityBytes() == 0) {
            info.setCapacityBytes(info.getUsedBytes() + freeBytes());
        }
        return response.build();
    }

    /** Answers a {@code stat}, and throws CORRUPT if the file has lost bytes. */
    private MountResponse checkBytes(MountRequest call, ByteString holder) {
        MountRequest.Builder stat = call.toBuilder();
        stat.getStatBuilder().clearChecksBytes();
        MountResponse response = ask(stat.build(), holder).getResponse();
        MountedFile file = response.getFile();
        if (FileModes.type(file.getPosix()) != FileModes.REGULAR) {
            return response;
        }
        if (!file.getUnlinked()) {
            new LostSourceGuard(store).checkMountedFile(file);
        }
        // Only the home group knows of lost inline bytes. It fails a read of them, and reads no extent file for it.
        ReadCall.Builder read = ReadCall.newBuilder()
                .setFile(call.getStat().getFile())
                .setLength((int) Math.min(file.getSize(), StoreLimits.MAX_MOUNT_READ_BYTES));
        var _ = ask(call.toBuilder().setRead(read).build(), holder);
        return response;
    }

    /** Whether all new files of the volume are encrypted, by its recent settings. */
    public boolean isEncrypted() {
        return writer.encryptsNewFiles(volume, options);
    }

    /** Adds what a mount has to drop from its caches after a change. */
    public static void addInvalidations(Change change, Invalidations.Builder invalidations) {
        if (change.getFileId() == 0) {
            return;
        }
        if (change.getReplacedFileId() != 0) {
            invalidations
                    .addChangesBuilder()
                    .setFileId(change.getReplacedFileId())
                    .setCommitVersion(change.getVersion());
        }
        Invalidation.Builder invalidation = invalidations
                .addChangesBuilder()
                .setFileId(change.getFileId())
                .setCommitVersion(change.getVersion())
                .setVersion(
                        switch (change.getKind()) {
                            case CHANGE_KIND_DELETED, CHANGE_KIND_EXPIRED -> 0;
                            case CHANGE_KIND_AMENDED -> change.getPreviousVersion();
                            default -> change.getVersion();
                        });
        if (change.getFileVersion() != 0) {
            invalidation.setVersion(change.getFileVersion());
        }
        if (change.getParentId() != 0) {
            invalidation.setParentId(change.getParentId()).setName(TreePaths.name(change.getKey()));
        }
    }

    /** Returns the response to a change. One that is repeated may describe files that have changed again, so it names no commit. */
    public static MountResponse responseOf(Result result) {
        return result.getMount().toBuilder()
                .setCommitVersion(result.getReplayed() ? 0 : result.getVersion())
                .build();
    }

    /** Estimates how much more the cluster can store with the replicas of the home group. */
    private long freeBytes() {
        if (directory.recentSnapshot().group(volume.group()).isEmpty()) {
            directory.refresh();
        }
        ClusterSnapshot cluster = directory.recentSnapshot();
        int replicas = cluster.group(volume.group())
                .map(GroupSnapshot::replicationFactor)
                .orElse(1);
        return cluster.onePerDisk().stream()
                        .mapToLong(NodeReport::expectedFreeBytes)
                        .sum()
                / Math.max(1, replicas);
    }

    /**
     * Answers {@code read}, or a {@code lookup} with bytes. It takes no pin: extent files outlast a reader, and up to 4 MiB of inline bytes come with the answer. Reading
     * more inline bytes fails if they are overwritten meanwhile.
     */
    public RangeRead read(MountRequest call, ByteString holder) {
        boolean namesVersion = call.getRead().getKnownVersion() != 0;
        Extent cached = namesVersion ? recent.findRange(volume, holder, call) : null;
        if (cached != null) {
            return readCached(cached, () -> recent.forgetExtents(volume, holder, call));
        }
        ReadTreeResponse answer = ask(call, holder);
        if (namesVersion) {
            recent.rememberExtent(volume, holder, call, answer);
        }
        return new RangeRead(answer.getResponse(), reader(answer));
    }

    /** @param onUnavailable runs if no replica has the bytes, so that the sender's next attempt asks the home group */
    private RangeRead readCached(Extent range, Runnable onUnavailable) {
        Entry entry =
                Entry.newBuilder().setSize(range.getLength()).addExtents(range).build();
        Supplier<Optional<Entry>> relocate = () -> {
            onUnavailable.run();
            return Optional.empty();
        };
        return new RangeRead(
                MountResponse.newBuilder().setLength(range.getLength()).build(),
                new ContentReader(
                        entry,
                        List.of(),
                        new StoredReader(volume, 0, options.user(), directory, channels),
                        relocate,
                        () -> {}));
    }

    private EntryReader reader(ReadTreeResponse answer) {
        // A mount repeats an unavailable read without end, so a loss needs another error.
        Supplier<Optional<Entry>> onUnavailable = () -> {
            if (new LostSourceGuard(store).areLost(answer.getEntry().getExtentsList())) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_CORRUPT,
                        "the file has lost bytes; `moorage volume unreadable " + volume.name() + "` lists such files");
            }
            return Optional.empty();
        };
        return new ContentReader(
                answer.getEntry(),
                answer.getInlineBytesList(),
                new StoredReader(volume, answer.getAppliedVersion(), options.user(), directory, channels),
                onUnavailable,
                () -> {});
    }

    private ReadTreeResponse ask(MountRequest call, ByteString holder) {
        boolean trustsLease = (call.hasLookup() || call.hasList())
                && !call.getNeedsLatest()
                && volume.consistency() != Consistency.CONSISTENCY_STRONG;
        return calls.readTree(
                volume.group(),
                ReadTreeRequest.newBuilder()
                        .setVolumeId(volume.id())
                        .setHolder(holder)
                        .setCall(call),
                CallOptions.DEFAULT
                        .withConsistency(trustsLease ? Consistency.CONSISTENCY_QUORUM : Consistency.CONSISTENCY_STRONG)
                        .withAsOfVersion(call.getStateVersion()));
    }

    /**
     * Carries out one of the other calls but {@code poll} and {@code batch}, once for each {@code call.request}.
     *
     * @param body the bytes of a write, and otherwise empty. It is read to its end before anything changes
     */
    public MountResponse change(MountRequest call, ByteString holder, InputStream body) throws IOException {
        MountCommand.Builder command = MountCommand.newBuilder()
                .setCall(call.toBuilder().clearRequest())
                .setHolder(holder);
        if (call.hasOpenSession() || call.hasOpenExclusive()) {
            command.setUser(options.user());
        }
        long length = bytesOf(call.getWrite());
        try {
            if (length == 0) {
                new BodyBuffer(body, 0).fill(0);
                MountResponse response = MountShare.mayOccurIn(call) ? share(call, command) : submit(call, command);
                if (call.hasCreate() && response.hasFile()) {
                    // A new file has no key yet.
                    recent.rememberKeyName(volume, response.getFile().getPosix().getFileId(), "");
                }
                return response;
            }
            WriteCall write = call.getWrite();
            String keyName = keyNameOf(write.getFileId());
            return writer.write(volume, partOf(write, keyName), body, length, options, content -> {
                MountResponse response =
                        submit(call, command.setContent(content).setKeyName(keyName));
                if (response.getError() != MountError.MOUNT_ERROR_UNSPECIFIED) {
                    throw new RefusedWrite(response);
                }
                return response;
            });
        } catch (RefusedWrite e) {
            return e.response;
        } catch (MoorageException e) {
            throw askToRepeat(e, List.of(call));
        }
    }

    /** Submits a change that passes bytes on without reading them, unless they are lost. */
    private MountResponse share(MountRequest call, MountCommand.Builder command) {
        boolean isChecked = false;
        try {
            new LostSourceGuard(store).checkMount(call, query -> query(query, command.getHolder()));
            isChecked = true;
            return submit(call, command);
        } catch (MoorageException e) {
            boolean isCopyInOutage = !isChecked && call.hasCopy() && e.code() == ErrorCode.ERROR_CODE_UNAVAILABLE;
            if (e.code() != ErrorCode.ERROR_CODE_UNSAFE && !isCopyInOutage) {
                throw e;
            }
            // The kernel then copies by reads, which fail only for the lost ranges.
            return MountResponse.newBuilder()
                    .setError(call.hasCopy() ? MountError.MOUNT_ERROR_NOT_SHAREABLE : MountError.MOUNT_ERROR_UNREADABLE)
                    .setMessage(Reasons.of(e))
                    .build();
        }
    }

    /** Turns the failures of writes that the mount cures by sending the bytes again into SLOW_DOWN. */
    MoorageException askToRepeat(MoorageException failure, List<MountRequest> writes) {
        if (failure.code() != ErrorCode.ERROR_CODE_CONFLICT && failure.code() != ErrorCode.ERROR_CODE_UPLOAD_EXPIRED) {
            return failure;
        }
        if (failure.refusal().getReason() == RefusalReason.REFUSAL_REASON_AWAITS_COMPACTION) {
            Optional<FileCompaction.Plan> hopeless = writes.stream()
                    .filter(MountRequest::hasWrite)
                    .flatMap(call -> findNoRoom(call.getWrite()).stream())
                    .findFirst();
            if (hopeless.isPresent()) {
                return new MoorageException(
                        ErrorCode.ERROR_CODE_TOO_LARGE,
                        "file " + hopeless.get().fileId() + " has "
                                + hopeless.get().extents() + " of at most "
                                + StoreLimits.MAX_EXTENTS + " extents, and they are too far apart to be joined;"
                                + " write fewer scattered pieces, or use several files");
            }
        }
        writer.forgetSettings(volume.name());
        writes.forEach(call -> recent.forgetKeyName(volume, call.getWrite().getFileId()));
        // The next batch needs these names: an exclusive mount does not know of a key that a default encryption has
        // given its file.
        writes.stream()
                .filter(MountRequest::hasWrite)
                .forEach(call -> keyNameOf(call.getWrite().getFileId()));
        joiner.inBackground(() -> writes.forEach(call -> relieve(call.getWrite().getFileId())));
        return MoorageException.retryable(ErrorCode.ERROR_CODE_SLOW_DOWN, Reasons.of(failure), Duration.ofSeconds(1));
    }

    /** Returns the plan of a file that a write may take beyond its limit of extents, if no compaction can reduce them. */
    private Optional<FileCompaction.Plan> findNoRoom(WriteCall write) {
        // A range splits an extent, and its bytes may be cut into chunks.
        long added = 2L * write.getRangesCount() + 1 + bytesOf(write) / MIN_BYTES_PER_EXTENT;
        return Optional.of(compaction().plan(write.getFileId(), 0))
                .filter(plan -> plan.runs().isEmpty() && plan.extents() + added > StoreLimits.MAX_EXTENTS);
    }

    static FilePart partOf(WriteCall write, String keyName) {
        // Chunks must have a known position, and lie in one range.
        long position = write.getRangesCount() > 1 || write.getAppend()
                ? FilePart.APPENDED
                : write.getRanges(0).getOffset();
        return new FilePart("", position, keyName, Cutting.WHOLE);
    }

    static long bytesOf(WriteCall write) {
        long bytes = 0;
        for (WriteRange range : write.getRangesList()) {
            long more = range.getHole() ? 0 : range.getLength();
            if (more < 0 || more > StoreLimits.MAX_MOUNT_WRITE_BYTES - bytes) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                        "the ranges have more than 32 MiB; write them in several calls");
            }
            bytes += more;
        }
        return bytes;
    }

    /** Returns the cluster's key that protects a file. The group is asked only if the cluster has keys, and the file is not recent. */
    String keyNameOf(long fileId) {
        if (channels.clusterKeys().current().isEmpty()) {
            return "";
        }
        String cached = recent.findKeyName(volume, fileId);
        if (cached != null) {
            return cached;
        }
        ReadTreeRequest.Builder request = ReadTreeRequest.newBuilder()
                .setVolumeId(volume.id())
                .setFragments(ReadCall.newBuilder().setFile(FileRef.newBuilder().setId(fileId)));
        ReadTreeResponse answer = calls.readTree(
                volume.group(), request, CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM));
        String keyName = EntryEncryption.keyName(answer.getEntry().getAttributesList());
        if (answer.hasEntry()) {
            recent.rememberKeyName(volume, fileId, keyName);
        }
        return keyName;
    }

    /** Like {@link #keyNameOf}, without asking the group: "" unless the file is recent. */
    String recentKeyNameOf(long fileId) {
        return Strings.nullToEmpty(recent.findKeyName(volume, fileId));
    }

    private MountResponse submit(MountRequest call, MountCommand.Builder mount) {
        Command.Builder command = Command.newBuilder().setMount(mount);
        return responseOf(calls.submit(
                volume, call.hasRequest() ? command.setRequest(call.getRequest()) : command, CallOptions.DEFAULT));
    }

    /** Makes room in a file that has run out of extents, so that its writers need not wait for a mover that is away or has no budget. */
    private void relieve(long fileId) {
        try {
            FileCompaction compaction = compaction();
            FileCompaction.Plan plan = compaction.plan(fileId, 0);
            if (plan.extents() >= FragmentPlan.CROWDED_EXTENTS && !plan.runs().isEmpty()) {
                compaction.compact(fileId, plan.runs().get(0));
            }
        } catch (MoorageException | IOException e) {
            LOG.debug("cannot compact file {} of volume {} now: {}", fileId, volume.name(), e.getMessage());
        }
    }
}
