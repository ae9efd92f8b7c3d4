package io.moorage.node.store.mounts;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.Range;
import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.MountValidator;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.leases.DormantSessions;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.MountRefusal;
import io.moorage.node.store.trees.MountedFiles;
import io.moorage.node.store.trees.MountedFiles.Found;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.ListCall;
import io.moorage.protocol.v1.LookupCall;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountInfo;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.ReadCall;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.SeekCall;
import io.moorage.protocol.v1.TestLockCall;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Answers one read of a mount, or of the compaction of files, from one view of the store. Not thread-safe. */
@NullMarked
public final class MountReads {

    private static final int MAX_PAGE = 1000;

    private static final int MAX_LOOKUP_BYTES = 1 << 20;

    /** Bounds a page in a directory that has many misfits. */
    private static final int MAX_PASSED_KEYS = 10_000;

    private final Function<Extent, Optional<ByteString>> inline;
    private final KeyValueReader reader;
    private final Volume volume;
    private final ReadTreeRequest request;
    private final EntryCursor entries;
    private final EntryCursor probe;
    private final MountedFiles files;
    private final boolean isEarlierState;
    private final ReadTreeResponse.Builder answer = ReadTreeResponse.newBuilder();

    /** @param probe a second cursor of the same state, for look-ups during a listing */
    public MountReads(
            Function<Extent, Optional<ByteString>> inline,
            KeyValueReader reader,
            Volume volume,
            ReadTreeRequest request,
            EntryCursor entries,
            EntryCursor probe) {
        this.inline = inline;
        this.reader = reader;
        this.volume = volume;
        this.request = request;
        this.entries = entries;
        this.probe = probe;
        this.isEarlierState = request.getConcern().getAsOfVersion() != 0;
        MountRequest call = request.getCall().toBuilder()
                .setStateVersion(request.getConcern().getAsOfVersion())
                .build();
        this.files =
                new MountedFiles(reader, volume.getId(), call, request.getHolder(), this::entry, this::inlineBytes);
    }

    public ReadTreeResponse.Builder answer() {
        if (!request.hasExclusions()) {
            MountedFiles.checkMountable(
                    volume.getSpec(),
                    isEarlierState
                            || (volume.hasTree()
                                    && !volume.getTree().getBuilding()
                                    && !LargeRestore.isWriting(volume.getRestore())));
        }
        try {
            MountedFiles.checkEpoch(request.getCall(), volume.getCreatedAtMs());
            switch (request.getQueryCase()) {
                case CALL -> answer(request.getCall(), answer.getResponseBuilder());
                case FRAGMENTED_AFTER -> listFragmented(request.getFragmentedAfter());
                case LAYOUT_OF ->
                    anyFile(request.getLayoutOf())
                            .ifPresent(
                                    entry -> answer.setEntry(ExtentReferences.locate(reader, volume.getId(), entry)));
                case FRAGMENTS ->
                    anyFile(request.getFragments().getFile().getId())
                            .ifPresent(entry -> read(entry, request.getFragments(), StoreLimits.MAX_EXTENT_BYTES));
                case EXCLUSIONS -> listExclusions();
                case QUERY_NOT_SET -> throw Refusal.invalid("this node does not know this kind of query; upgrade it");
            }
            return answer;
        } catch (MountRefusal refusal) {
            return ReadTreeResponse.newBuilder().setResponse(refusal.toResponse());
        }
    }

    private void answer(MountRequest call, MountResponse.Builder response) {
        MountValidator.checkRoot(call.getRoot());
        response.setIsEncrypted(EntryEncryption.coversNewFiles(volume.getSpec()));
        if (call.getSession() != 0 && !isEarlierState && !files.isOwnSession(call.getSession())) {
            // The mount must fence the holders of its locks before they get what was written after the loss.
            response.getInfoBuilder().setHasLostSession(true);
        }
        switch (call.getCallCase()) {
            case DESCRIBE -> {
                describe(call.getRoot(), response.getInfoBuilder());
                describeSession(call.getSession(), response);
            }
            case LOOKUP -> lookUp(call.getLookup(), response);
            case STAT ->
                response.setFile(files.describe(files.byRef(call.getStat().getFile())));
            case LIST -> list(directory(call.getList().getDirectory()), call.getList(), response);
            case READ -> {
                Found file = files.byRef(call.getRead().getFile());
                MountedFiles.checkRegular(file);
                read(file.entry(), call.getRead(), StoreLimits.MAX_MOUNT_READ_BYTES);
                response.setFile(files.describe(file))
                        .setLength(answer.getEntry().getSize());
            }
            case SEEK -> seek(call.getSeek(), response);
            case TEST_LOCK -> testLock(call, response);
            default -> throw Refusal.invalid("the call is no read that this node knows; upgrade it");
        }
    }

    private void lookUp(LookupCall lookup, MountResponse.Builder response) {
        Found found = files.requireChild(directory(lookup.getDirectory()), lookup.getName());
        MountedFile file = response.setFile(files.describe(found)).getFile();
        long maxBytes = Math.min(Integer.toUnsignedLong(lookup.getMaxBytes()), MAX_LOOKUP_BYTES);
        if (FileModes.type(file.getPosix()) == FileModes.REGULAR
                && !file.getUnreadable()
                && file.getSize() > 0
                && file.getSize() <= maxBytes) {
            read(
                    found.entry(),
                    ReadCall.newBuilder().setLength((int) file.getSize()).build(),
                    MAX_LOOKUP_BYTES);
            response.setLength(answer.getEntry().getSize());
        }
    }

    private Found directory(FileRef directory) {
        return MountedFiles.requireDirectory(files.byRef(directory));
    }

    /** A state from before the volume became mountable has directories without an entry. */
    private @Nullable Entry entry(String key) {
        Entry entry = probe.get(volume.getId(), Keys.utf8(key));
        if (entry == null && isEarlierState && key.endsWith("/")) {
            byte[] from = Keys.entry(volume.getId(), Keys.utf8(key));
            if (key.equals(TreePaths.ROOT_ENTRY)
                    || probe.seek(from, Keys.after(from)).isPresent()) {
                return unmarkedDirectory();
            }
        }
        return entry;
    }

    private Entry unmarkedDirectory() {
        return Entry.newBuilder()
                .setKind(EntryKind.ENTRY_KIND_DIRECTORY)
                .setModifiedAtMs(volume.getCreatedAtMs())
                .build();
    }

    private ByteString inlineBytes(Extent extent) {
        return inline.apply(extent)
                .orElseThrow(() -> Invariant.broken("inline extent %016x has no bytes", extent.getIdHigh()));
    }

    private Optional<Entry> anyFile(long id) {
        return Optional.ofNullable(FileIndex.keyOf(reader, volume.getId(), id)).map(this::entry);
    }

    private void describe(String key, MountInfo.Builder info) {
        Found root = files.byKey(key);
        if (root == null) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_NOT_FOUND,
                    "volume '" + volume.getSpec().getName() + "' has no directory " + KeyRules.show(key)
                            + "; create it first");
        }
        String reason = MountedFiles.readOnlyReason(volume.getSpec());
        if (isEarlierState) {
            reason = "an earlier state cannot change; clone it to get a volume that can";
        } else if (volume.getReplication().getFence() != 0) {
            reason = "this site is not the primary of volume '"
                    + volume.getSpec().getName() + "'; write to the other site, or promote this one";
        }
        VolumeUsage usage = volume.getUsage();
        info.setRoot(files.describe(root))
                .setStateVersion(request.getConcern().getAsOfVersion())
                .setReadOnlyReason(reason)
                .setIsEncrypted(EntryEncryption.coversNewFiles(volume.getSpec()))
                .setVolumeEpoch(volume.getCreatedAtMs())
                .setCapacityBytes(volume.getSpec().getQuotaBytes())
                .setCapacityEntries(volume.getSpec().getQuotaEntries())
                .setUsedBytes(usage.getLogicalBytes() + usage.getKeptBytes())
                .setUsedEntries(usage.getEntries());
    }

    private void describeSession(long session, MountResponse.Builder response) {
        if (session == 0 || isEarlierState) {
            return;
        }
        Lease lease = files.lease(session);
        if (!response.getInfo().getHasLostSession() && lease.hasExclusion()) {
            response.setProgress(lease.getExclusion().getProgress());
        }
    }

    /** Lists names in the order of their keys. {@code next} is the rest of the last key that was passed, up to its first slash. */
    private void list(Found directory, ListCall list, MountResponse.Builder response) {
        EntryCursor.checkListing("", list.getLimit());
        KeyRules.prefix("after", list.getAfter(), true);
        String prefix = directory.key();
        byte[] end = prefix.isEmpty() ? Keys.to(volume.getId()) : Keys.after(record(prefix));
        byte[] first =
                prefix.isEmpty() ? Keys.visibleFrom(volume.getId()) : Keys.afterKey(volume.getId(), Keys.utf8(prefix));
        byte[] resumed = list.getAfter().isEmpty() ? first : after(prefix + list.getAfter());
        Optional<EntryCursor.Step> step =
                entries.seek(Arrays.compareUnsigned(resumed, first) > 0 ? resumed : first, end);
        long bytes = 0;
        for (int passed = 1; step.isPresent(); passed++) {
            String key = Keys.keyOfEntry(step.get().record());
            int slash = key.indexOf('/', prefix.length());
            String child = slash < 0 ? key : key.substring(0, slash + 1);
            Entry entry = child.equals(key) ? step.get().entry() : unmarkedDirectory();
            step = slash < 0 ? entries.next() : entries.seek(after(child), end);
            // The keys of a directory follow those that begin with its name, so most files need no look-up.
            boolean isHidden = slash < 0
                    && step.filter(next -> Keys.keyOfEntry(next.record()).startsWith(key))
                            .isPresent()
                    && entry(key + "/") != null;
            if (!isHidden && TreePaths.isPath(child)) {
                MountedFile file = files.describe(new Found(child, entry)).build();
                response.addFiles(file);
                bytes += file.getSerializedSize();
            } else {
                response.setHidesKeys(true);
            }
            if (step.isPresent()
                    && (response.getFilesCount() == list.getLimit()
                            || bytes > EntryCursor.MAX_PAGE_BYTES
                            || passed == MAX_PASSED_KEYS)) {
                response.setNext(child.substring(prefix.length()));
                return;
            }
        }
    }

    private byte[] record(String key) {
        return Keys.entry(volume.getId(), Keys.utf8(key));
    }

    /** Returns the first possible record after a file, or after all keys of a directory. */
    private byte[] after(String key) {
        return key.endsWith("/") ? Keys.after(record(key)) : Keys.afterKey(volume.getId(), Keys.utf8(key));
    }

    /** Looks up only the extents of the range. */
    private void read(Entry file, ReadCall read, int maxBytes) {
        if (read.getLength() < 0 || read.getLength() > maxBytes) {
            throw Refusal.invalid("length is " + Integer.toUnsignedString(read.getLength()) + "; at most " + maxBytes
                    + " bytes are read at once");
        }
        long offset = read.getOffset() < 0 ? file.getSize() : Math.min(read.getOffset(), file.getSize());
        long length = Math.min(read.getLength(), file.getSize() - offset);
        Entry opened = ExtentPages.open(
                reader, volume.getId(), file, ImmutableRangeSet.of(Range.closedOpen(offset, offset + length)));
        List<Extent> range = ExtentLists.cut(opened.getExtentsList(), offset, length);
        ExtentLists.Reader around = new ExtentLists.Reader(opened.getExtentsList());
        answer.setExtentBytesBefore(around.skip(offset).bytesBehind())
                .setExtentBytesAfter(around.skip(length).bytesAhead());
        answer.setEntry(ExtentReferences.locate(
                reader,
                volume.getId(),
                file.toBuilder()
                        .setSize(length)
                        .clearExtents()
                        .addAllExtents(range)
                        .build()));
        long carried = 0;
        for (Extent extent : range) {
            carried += extent.getInline() ? extent.getLength() : 0;
            if (extent.getInline() && carried <= StoreLimits.MAX_CARRIED_BYTES) {
                answer.addInlineBytes(inlineBytes(extent));
            }
        }
    }

    private void seek(SeekCall seek, MountResponse.Builder response) {
        Found file = files.byRef(seek.getFile());
        MountedFiles.checkRegular(file);
        long size = file.entry().getSize();
        long found = ExtentPages.seek(
                reader, volume.getId(), file.entry().getExtentsList(), seek.getOffset(), seek.getToHole());
        if (seek.getOffset() < 0 || seek.getOffset() >= size || (found < 0 && !seek.getToHole())) {
            throw new MountRefusal(MountError.MOUNT_ERROR_PAST_END, "the file has no bytes from that offset on");
        }
        response.setFile(files.describe(file)).setLength(found < 0 ? size : found);
    }

    private void listExclusions() {
        long id = volume.getId();
        long leaseMs =
                Versions.Position.parse(reader.get(Family.META, Keys.APPLIED)).leaseMs();
        try (Cursor cursor = reader.range(Family.LEASES, Keys.from(id), Keys.to(id))) {
            while (cursor.valid()) {
                Lease lease = Invariant.parse("a lease", Lease.parser(), cursor.value());
                if (lease.hasExclusion() && DormantSessions.isActive(lease)) {
                    long remainingMs = lease.getExpiresAtMs() - leaseMs;
                    answer.addSessions(lease.toBuilder().clearHolder().setRemainingMs(Math.max(0, remainingMs)));
                }
                cursor.seek(Keys.lease(id, lease.getId() + 1));
            }
        }
    }

    private void testLock(MountRequest call, MountResponse.Builder response) {
        TestLockCall test = call.getTestLock();
        MountValidator.checkLock(test.getLock());
        if (!isEarlierState) {
            long id = files.byId(test.getFileId()).id();
            RangeLocks.conflict(
                            RangeLocks.of(reader, volume.getId(), id).stream()
                                    .filter(held -> DormantSessions.isActive(files.lease(held.getSession())))
                                    .toList(),
                            test.getLock().toBuilder()
                                    .setSession(call.getSession())
                                    .build())
                    .ifPresent(response::setConflict);
        }
    }

    private void listFragmented(long after) {
        try (Cursor cursor = reader.range(
                Family.DATA, Keys.fragmented(volume.getId(), after + 1), Keys.fragmented(volume.getId(), -1))) {
            for (; cursor.valid() && answer.getFileIdsCount() < MAX_PAGE; cursor.next()) {
                answer.addFileIds(Keys.fileIdOf(cursor.key()));
            }
        }
    }
}
