package io.moorage.mover.relocation;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.Chunker;
import io.moorage.client.transfer.ExtentJoiner;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.relocation.Relocation.Batch;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Brings the extents of a volume into the form that its policy asks for, in steps, while the volume is in use. It selects
 * the outdated ones for {@link Relocation#rewrite}. Snapshots, versions and clones that share an extent follow with it.
 *
 * <p>In a deduplicated volume the current files are cut into chunks first. That replaces extents in their entries, so snapshots and
 * noncurrent versions keep the former extents.
 *
 * <p>An instance makes one pass and may be dropped after any step. An extent that cannot be rewritten does not stop
 * the others; the next pass finds it again. Not thread-safe.
 */
@NullMarked
public final class FormRewrite {

    private static final int MAX_ATTEMPTS = 5;
    private static final int PAGE = 1000;

    /** Each step cuts a chunk short at its end, so these steps are longer. */
    private static final long MAX_CHUNKED_STEP_BYTES = 256L << 20;

    private final MoorageClient client;
    private final VolumeRef volume;
    private final Volume state;
    private final ExtentScan scan;

    /** Listed files that may have extents which are no chunks. */
    private final Deque<String> files = new ArrayDeque<>();

    /** Where the listing of files continues; null after the last page. */
    private @Nullable String afterKey;

    /** Extents of a step that failed, to be tried one by one. */
    private final Deque<Batch> retries = new ArrayDeque<>();

    /** Attempts to cut the first of the files into chunks. */
    private int attempts;

    public FormRewrite(MoorageClient client, GroupId home, Volume state) {
        this.client = client;
        this.volume = VolumeRef.of(home, state);
        this.state = state;
        this.scan = ExtentScan.fromFirst(ExtentScan.owned(client, home, state));
        client.contentWriter().forgetSettings(volume.name());
        // Bytes that get a key of the cluster are not deduplicated.
        this.afterKey = state.getSpec().getForm().getDeduplicate()
                        && !state.hasTombstone()
                        && !EntryEncryption.isRequired(state.getSpec())
                ? ""
                : null;
    }

    public boolean isDone() {
        return scan.isDone() && retries.isEmpty();
    }

    /** Makes all steps. */
    public void run(Pace pace) throws IOException, InterruptedException {
        while (!isDone()) {
            step(pace, ExtentScan.MAX_BATCH_BYTES);
        }
    }

    /** Makes the next step, of about so many bytes, and returns how many stored bytes it has covered. @throws MoorageException if it fails */
    public long step(Pace pace, long maxBytes) throws IOException, InterruptedException {
        if (!files.isEmpty()) {
            long bytes = attempts++ < MAX_ATTEMPTS ? cutIntoChunks(files.element(), pace) : 0;
            attempts = 0;
            if (bytes == 0) {
                files.remove();
            }
            return bytes;
        }
        if (afterKey != null) {
            ListResponse page = client.store(volume).list("", "", afterKey, PAGE, CallOptions.DEFAULT);
            page.getEntriesList().stream()
                    .filter(entry -> entry.getSize() > StoreLimits.MAX_INLINE_BYTES)
                    .forEach(entry -> files.add(entry.getKey()));
            afterKey = page.getTruncated() ? page.getNextStartAfter() : null;
            return 0;
        }
        boolean isRetry = !retries.isEmpty();
        Batch batch = isRetry
                ? retries.remove()
                : scan.next(extent -> extent.getPlain().getForm().getRevision() < state.getFormRevision(), maxBytes);
        try {
            if (!batch.extents().isEmpty()) {
                new Relocation(client, client.directory().recentSnapshot(), volume.group(), state, pace).rewrite(batch);
            }
            return batch.storedBytes();
        } catch (MoorageException e) {
            if (!isRetry) {
                batch.extents().forEach(extent -> retries.add(new Batch(List.of(extent), batch.listedAtMs())));
            }
            throw e;
        }
    }

    /** Replaces the first run of a file's extents that are no chunks yet. Returns its length; 0 if there is none. */
    private long cutIntoChunks(String key, Pace pace) throws IOException {
        try (EntryReader reader =
                client.store(volume).open(key, CallOptions.DEFAULT).orElse(null)) {
            List<Extent> extents = reader == null ? List.of() : reader.entry().getExtentsList();
            long position = 0;
            for (int first = 0; first < extents.size() && position < Chunker.MAX_POSITION; first++) {
                int end = first;
                long bytes = 0;
                while (end < extents.size()
                        && end - first < PAGE
                        && bytes < MAX_CHUNKED_STEP_BYTES
                        && needsChunks(extents.get(end))) {
                    bytes += extents.get(end++).getLength();
                }
                if (bytes > StoreLimits.MAX_INLINE_BYTES) {
                    pace.take(bytes);
                    client.extentJoiner()
                            .replace(
                                    volume,
                                    reader,
                                    new ExtentJoiner.Run(first, end),
                                    join -> submit(Command.newBuilder().setJoinExtents(join)));
                    return bytes;
                }
                position += extents.get(first).getLength();
            }
            return 0;
        }
    }

    /** Leaves out borrowed extents: a clone that cut them into chunks would stop sharing them with its source. */
    private boolean needsChunks(Extent extent) {
        return !extent.getInline()
                && !extent.getHole()
                && !ColdPlaces.isCold(extent)
                && !ExtentForms.isChunk(extent)
                && !ExtentForms.hasWrappedKey(extent)
                && extent.getForm().getRevision() < state.getFormRevision()
                && (extent.getOwnerId() == 0 || extent.getOwnerId() == state.getOwnerId());
    }

    private Result submit(Command.Builder command) {
        return client.calls().submit(volume, command, CallOptions.DEFAULT);
    }
}
