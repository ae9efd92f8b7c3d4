package io.moorage.client.transfer;

import io.moorage.client.CallOptions;
import io.moorage.client.CopiedRange;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.transfer.ContentWriter.FilePart;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.JoinExtents;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins the extents of files that grow by small appends. Each append adds an extent, every later one writes the list of all of them
 * anew, and an entry has at most {@link StoreLimits#MAX_EXTENTS}. {@link FragmentPlan} chooses the extents.
 *
 * <p>A file is looked at each time it has grown by 8 MiB, or after about 32 appends if each one is an extent, in the background. What fails, or does not fit into the queue, is made up for
 * the next time. Thread-safe.
 */
public final class ExtentJoiner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ExtentJoiner.class);
    private static final long CHECK_BYTES = 8 << 20;

    private static final int MAX_QUEUED = 100;

    private final ContentWriter writer;
    private final ThreadPoolExecutor executor = new ThreadPoolExecutor(
            1,
            1,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_QUEUED),
            DaemonThreads.named("extent-joiner"),
            new ThreadPoolExecutor.DiscardPolicy());

    /** Extents of an entry, from the first one to before the end. */
    public record Run(int first, int end) {}

    public ExtentJoiner(ContentWriter writer) {
        this.writer = writer;
        executor.allowCoreThreadTimeOut(true);
    }

    /**
     * To be called after each append.
     *
     * @param size of the file now
     * @param appended bytes
     * @param areExtents whether even the shortest appends are extents of their own, as with a key of the cluster
     * @param open opens the file
     * @param commit submits the command to the volume
     */
    public void appended(
            VolumeRef volume,
            long size,
            long appended,
            boolean areExtents,
            Supplier<Optional<EntryReader>> open,
            Consumer<JoinExtents.Builder> commit) {
        if ((size - appended) / CHECK_BYTES != size / CHECK_BYTES
                || areExtents && ThreadLocalRandom.current().nextInt(FragmentPlan.MIN_APPENDED_RUN / 4) == 0) {
            executor.execute(() -> {
                try {
                    while (joinNext(volume, open, commit)) {
                        // There may be more runs.
                    }
                } catch (MoorageException | IOException e) {
                    LOG.debug("cannot join the extents of a file in volume {} now: {}", volume.name(), e.getMessage());
                }
            });
        }
    }

    /** Runs other work on the extents of a file in the same queue. It is dropped if the queue is full. */
    public void inBackground(Runnable work) {
        executor.execute(work);
    }

    private boolean joinNext(
            VolumeRef volume, Supplier<Optional<EntryReader>> open, Consumer<JoinExtents.Builder> commit)
            throws IOException {
        Optional<EntryReader> file = open.get();
        if (file.isEmpty()) {
            return false;
        }
        try (EntryReader reader = file.get()) {
            List<Extent> extents = reader.entry().getExtentsList();
            Optional<Run> run = nextRun(extents);
            if (run.isEmpty()) {
                return false;
            }
            replace(volume, reader, run.get(), commit);
            return true;
        }
    }

    /**
     * Writes the bytes of some extents of an open file anew, and replaces the extents. In a deduplicated volume they become chunks.
     *
     * @param run at most 1000 extents; more than 64 KiB, unless the file names a key of the cluster
     */
    public void replace(VolumeRef volume, EntryReader reader, Run run, Consumer<JoinExtents.Builder> commit)
            throws IOException {
        Entry entry = reader.entry();
        List<Extent> former = entry.getExtentsList().subList(run.first(), run.end());
        long length = length(former);
        long position = length(entry.getExtentsList().subList(0, run.first()));
        FilePart part =
                new FilePart(entry.getContentType(), position, EntryEncryption.keyName(entry.getAttributesList()));
        try (CopiedRange body = new CopiedRange(reader, position, length, CallOptions.DEFAULT)) {
            writer.write(volume, part, body, length, CallOptions.DEFAULT, content -> {
                commit.accept(JoinExtents.newBuilder()
                        .setKey(entry.getKey())
                        .addAllExtents(former)
                        .setJoined(content.getStored()));
                return null;
            });
        }
    }

    /** Returns the next extents to join. */
    static Optional<Run> nextRun(List<Extent> extents) {
        return FragmentPlan.nextOfAppended(extents).map(run -> new Run(run.first(), run.end()));
    }

    private static long length(List<Extent> extents) {
        return extents.stream().mapToLong(Extent::getLength).sum();
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
