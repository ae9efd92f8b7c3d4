package io.moorage.client.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.CopiedRange;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.transfer.ContentWriter;
import io.moorage.client.transfer.ContentWriter.Cutting;
import io.moorage.client.transfer.ContentWriter.FilePart;
import io.moorage.client.transfer.FragmentPlan;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CompactFile;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.ReadCall;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import io.moorage.protocol.v1.Result;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Copies the fragments of files in a mountable volume into long extents, while they are written. The home group lists the files that may
 * need it, and {@link FragmentPlan} chooses the ranges. Calls block and throw {@link MoorageException}. Thread-safe.
 */
@NullMarked
public final class FileCompaction {

    /**
     * What is to be done to a file.
     *
     * @param version of the file; 0 if it is gone
     * @param runs the best first; empty if none is worth a copy
     */
    public record Plan(long fileId, long version, int extents, List<FragmentPlan.Run> runs) {}

    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM);

    private final VolumeRef volume;
    private final GroupCalls calls;
    private final ContentWriter writer;
    private final Function<ReadTreeResponse, EntryReader> readers;

    FileCompaction(
            VolumeRef volume, GroupCalls calls, ContentWriter writer, Function<ReadTreeResponse, EntryReader> readers) {
        this.volume = volume;
        this.calls = calls;
        this.writer = writer;
        this.readers = readers;
    }

    /** Returns the ids of up to 1000 listed files that are greater than one, ascending. */
    public List<Long> listedFiles(long after) {
        return read(ReadTreeRequest.newBuilder().setFragmentedAfter(after)).getFileIdsList();
    }

    /** Reads the extents of a file and chooses its runs. {@code ownerId} is that of the volume. */
    public Plan plan(long fileId, long ownerId) {
        Entry file = read(ReadTreeRequest.newBuilder().setLayoutOf(fileId)).getEntry();
        return new Plan(
                fileId, file.getVersion(), file.getExtentsCount(), FragmentPlan.of(file.getExtentsList(), ownerId));
    }

    /** Replaces the extents that a range has now. Parts that are written meanwhile stay. Does nothing if the range is gone. */
    public void compact(long fileId, FragmentPlan.Run run) throws IOException {
        ReadCall.Builder range = ReadCall.newBuilder()
                .setFile(FileRef.newBuilder().setId(fileId))
                .setOffset(run.offset())
                .setLength(Math.toIntExact(run.length()));
        ReadTreeResponse fragments = read(ReadTreeRequest.newBuilder().setFragments(range));
        Entry entry = fragments.getEntry();
        if (entry.getSize() == 0 || entry.getExtentsCount() > StoreLimits.MAX_COMPACTED_EXTENTS) {
            return;
        }
        String keyName = EntryEncryption.keyName(entry.getAttributesList());
        CompactFile.Builder command = CompactFile.newBuilder()
                .setFileId(fileId)
                .setOffset(run.offset())
                .setKeyName(keyName);
        // Forms have keys, and the group needs neither them nor the places.
        entry.getExtentsList()
                .forEach(extent -> command.addExtents(
                        extent.toBuilder().clearForm().clearGroupId().clearOwnerId()));
        FilePart part = new FilePart(
                entry.getContentType(), run.mayChunk() ? run.offset() : FilePart.APPENDED, keyName, Cutting.WHOLE);
        try (EntryReader reader = readers.apply(fragments);
                CopiedRange body = new CopiedRange(reader, 0, entry.getSize(), OPTIONS)) {
            writer.write(volume, part, body, entry.getSize(), OPTIONS, content -> submit(command.setContent(content)));
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_NOT_FOUND) {
                throw e;
            }
        }
    }

    /** Takes a file off the list, unless it was written since the plan was made. */
    public void unlist(Plan plan) {
        submit(CompactFile.newBuilder().setFileId(plan.fileId).setExaminedVersion(plan.version));
    }

    private Result submit(CompactFile.Builder command) {
        return calls.submit(volume, Command.newBuilder().setCompactFile(command), OPTIONS);
    }

    private ReadTreeResponse read(ReadTreeRequest.Builder request) {
        return calls.readTree(volume.group(), request.setVolumeId(volume.id()), OPTIONS);
    }
}
