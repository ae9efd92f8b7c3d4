package io.moorage.backup;

import com.google.common.util.concurrent.RateLimiter;
import com.google.protobuf.ByteString;
import io.moorage.backup.repository.BlobType;
import io.moorage.backup.repository.Repository;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.RangeInputStream;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Entry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Stores the contents of a backup's files as blobs, and skips the pieces that the {@link ProgressLog} knows. For one calling thread. */
@NullMarked
final class ContentCopies {
    /** What a thread reads of a long file. */
    private static final long RUN_BYTES = 256L << 20;

    private static final Duration LIMITER_WAIT = Duration.ofMillis(200);

    private final VolumeStore store;
    private final Repository repository;
    private final CallOptions asOf;
    private final RateLimiter limiter;
    private final FileAttempts attempts;
    private final ProgressLog log;
    private final Workers workers;
    private final AtomicLong copiedBytes = new AtomicLong();
    private final AtomicLong unchangedBytes = new AtomicLong();

    ContentCopies(
            VolumeStore store,
            Repository repository,
            CallOptions asOf,
            double bytesPerSecond,
            ProgressLog log,
            Workers workers) {
        this.store = store;
        this.repository = repository;
        this.asOf = asOf;
        this.limiter = RateLimiter.create(bytesPerSecond);
        this.attempts = new FileAttempts(store, asOf, System::nanoTime);
        this.log = log;
        this.workers = workers;
    }

    /** Returns the bytes that were read. For any thread. */
    long copiedBytes() {
        return copiedBytes.get();
    }

    /** Returns the bytes that were read or needed no reading. For any thread. */
    long doneBytes() {
        return unchangedBytes.get() + copiedBytes.get();
    }

    /** Starts to store files, and adds their future blobs to {@code contents}. Only current files can be read in batches. */
    void start(List<ListedVersion> files, Map<ListedVersion, CompletableFuture<List<String>>> contents, Pace pace)
            throws IOException, InterruptedException {
        List<ListedVersion> small = new ArrayList<>();
        for (ListedVersion file : files) {
            Entry entry = file.entry();
            if (file.isCurrent()
                    && entry.getSize() > 0
                    && Workers.isSmall(entry.getSize())
                    && storedPieces(entry, 0, entry.getSize()).isEmpty()) {
                small.add(file);
            } else {
                contents.put(file, copy(file, pace));
            }
        }
        for (List<ListedVersion> batch :
                Workers.batches(small, file -> file.entry().getSize())) {
            copyBatch(batch, contents, pace);
        }
    }

    /** Starts to store small files, and adds their future blobs to {@code contents}. Files that the batch lacks are copied singly. */
    private void copyBatch(
            List<ListedVersion> batch, Map<ListedVersion, CompletableFuture<List<String>>> contents, Pace pace)
            throws InterruptedException {
        List<Entry> entries = batch.stream().map(ListedVersion::entry).toList();
        CompletableFuture<Map<String, List<String>>> stored = workers.submitBatch(() -> store(entries, pace));
        for (ListedVersion file : batch) {
            String key = file.entry().getKey();
            contents.put(
                    file,
                    stored.thenCompose(blobs -> blobs.containsKey(key)
                            ? CompletableFuture.completedFuture(blobs.get(key))
                            : workers.submitRest(
                                    () -> copy(file, 0, file.entry().getSize(), Map.of(), pace))));
        }
    }

    /** Returns the blobs of those files that one call has read, by key. */
    private Map<String, List<String>> store(List<Entry> batch, Pace pace) throws IOException, InterruptedException {
        List<String> keys = batch.stream().map(Entry::getKey).toList();
        Map<String, ByteString> contents;
        try {
            contents = store.batches().read(keys, asOf);
        } catch (MoorageException e) {
            // One file may be damaged. Single reads retry, and name the file.
            return new HashMap<>();
        }
        // Only the answer tells which files the call has read. The others are paid when they are copied singly.
        throttle(contents.values().stream().mapToInt(ByteString::size).sum(), pace);
        Map<String, List<String>> blobs = new HashMap<>();
        for (Entry entry : batch) {
            ByteString content = contents.get(entry.getKey());
            if (content != null) {
                blobs.put(entry.getKey(), List.of(savePiece(entry, 0, content.toByteArray())));
                copiedBytes.addAndGet(content.size());
            }
        }
        return blobs;
    }

    /** Waits for the backup's own limit, and then for the pace. */
    private void throttle(int length, Pace pace) throws InterruptedIOException, InterruptedException {
        // RateLimiter.acquire cannot be interrupted.
        while (length > 0 && !limiter.tryAcquire(length, LIMITER_WAIT)) {
            Thread.sleep(LIMITER_WAIT.toMillis() / 2);
        }
        pace.take(length);
    }

    /** Returns null if the link cannot be read. */
    @Nullable
    ByteString readLink(ListedVersion link) throws IOException, InterruptedException {
        return attempts.read(
                link,
                reader -> ByteString.readFrom(
                        new RangeInputStream(reader, 0, link.entry().getSize())));
    }

    /** Stores the content of a file. @return its blobs, later; null if the file cannot be read */
    private CompletableFuture<List<String>> copy(ListedVersion file, Pace pace)
            throws IOException, InterruptedException {
        Entry entry = file.entry();
        CompletableFuture<List<String>> all = CompletableFuture.completedFuture(new BlobIds());
        for (long offset = 0; offset < entry.getSize(); offset += RUN_BYTES) {
            long start = offset;
            long length = Math.min(RUN_BYTES, entry.getSize() - offset);
            Map<Long, String> stored = storedPieces(entry, start, length);
            CompletableFuture<List<String>> run;
            if ((long) stored.size() * VolumeBackup.pieceBytes(entry.getSize()) >= length) {
                run = CompletableFuture.completedFuture(List.copyOf(stored.values()));
                unchangedBytes.addAndGet(length);
            } else {
                run = workers.submit(length, () -> copy(file, start, length, stored, pace));
            }
            all = all.thenCombine(run, ContentCopies::join);
        }
        return all;
    }

    /** Returns the blobs that unfinished backups have stored of a range, and that the repository still has, in the order of their offsets. */
    private Map<Long, String> storedPieces(Entry file, long start, long length) throws IOException {
        Map<Long, String> stored = new TreeMap<>();
        int pieceBytes = VolumeBackup.pieceBytes(file.getSize());
        for (long offset = start; offset < start + length; offset += pieceBytes) {
            Optional<String> blob = log.find(file, offset, Math.min(pieceBytes, start + length - offset));
            if (blob.isPresent() && repository.contains(BlobType.DATA, blob.get())) {
                stored.put(offset, blob.get());
            }
        }
        return stored;
    }

    private String savePiece(Entry file, long offset, byte[] content) throws IOException {
        String blob = repository.save(BlobType.DATA, content, content.length);
        log.add(file, offset, content.length, blob);
        return blob;
    }

    private static @Nullable List<String> join(@Nullable List<String> before, @Nullable List<String> next) {
        if (before == null || next == null) {
            return null;
        }
        before.addAll(next);
        return before;
    }

    private @Nullable List<String> copy(
            ListedVersion file, long start, long length, Map<Long, String> stored, Pace pace)
            throws IOException, InterruptedException {
        return attempts.read(file, reader -> copy(file.entry(), reader, start, length, stored, pace));
    }

    private List<String> copy(
            Entry file, EntryReader reader, long start, long length, Map<Long, String> stored, Pace pace)
            throws IOException, InterruptedException {
        List<String> blobs = new ArrayList<>();
        int pieceBytes = VolumeBackup.pieceBytes(reader.entry().getSize());
        // The blob of all pieces that lie in holes.
        String zeros = null;
        for (long offset = start; offset < start + length; offset += pieceBytes) {
            int piece = (int) Math.min(pieceBytes, start + length - offset);
            if (stored.containsKey(offset)) {
                blobs.add(stored.get(offset));
                unchangedBytes.addAndGet(piece);
                continue;
            }
            if (piece == pieceBytes && ExtentLists.isHole(reader.entry().getExtentsList(), offset, piece)) {
                zeros = zeros == null ? repository.save(BlobType.DATA, new byte[piece], piece) : zeros;
                blobs.add(zeros);
                unchangedBytes.addAndGet(piece);
                continue;
            }
            throttle(piece, pace);
            ByteArrayOutputStream content = new ByteArrayOutputStream(piece);
            reader.transferTo(offset, piece, content);
            blobs.add(savePiece(file, offset, content.toByteArray()));
            copiedBytes.addAndGet(piece);
        }
        return blobs;
    }
}
