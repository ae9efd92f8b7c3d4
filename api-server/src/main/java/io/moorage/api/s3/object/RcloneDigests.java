package io.moorage.api.s3.object;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.EntryReader;
import io.moorage.protocol.BulkCrypto;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives rclone the MD5 of an object whose ETag is none. Thread-safe.
 *
 * <p>For such an object, rclone asks HeadObject for the metadata {@code md5chksum}. Without that, {@code sync --checksum} takes files of equal
 * size for equal. Parts, appends and mounts rule out computing the MD5 during the write, so the first request of rclone reads the file.
 *
 * <p>rclone also asks for each object's time in this way, so a listing may read a whole volume. These reads therefore count as no use of the
 * data, and a {@link DigestRecord} spares the next listing from repeating them. If a file cannot be read, the request fails: an answer without
 * the MD5 would make rclone skip a changed file.
 */
@NullMarked
final class RcloneDigests {
    private static final String ITEM = "md5chksum";

    /** Reading so many bytes from the nodes costs little more than reading a record. */
    private static final long MAX_SMALL_BYTES = 64L << 10;

    /** rclone waits five minutes for a response. */
    private static final Duration MAX_WAIT = Duration.ofMinutes(4);

    private static final long STEP_BYTES = 64L << 20;

    /** The MD5 of one content, or of its beginning. A request that repeats one that ran out of time continues it. */
    private static final class Computation {
        /** Guards the other fields. */
        final ReentrantLock lock = new ReentrantLock();

        @Nullable
        MessageDigest digest;

        long doneBytes;

        @Nullable
        String md5;
    }

    private final Cache<String, Computation> computations =
            Caffeine.newBuilder().executor(Runnable::run).maximumSize(16_384).build();

    private final ObjectEncryption encryption;

    RcloneDigests(ObjectEncryption encryption) {
        this.encryption = encryption;
    }

    /**
     * Adds the item to the response to a HeadObject, if rclone has sent that and would miss it.
     *
     * @throws S3Exception SlowDown if the file is not read yet, or was replaced meanwhile
     */
    void addTo(S3Exchange exchange, Bucket bucket, StoredObject object) throws IOException {
        Entry entry = object.entry();
        if (!exchange.header("User-Agent").orElse("").startsWith("rclone/")
                || !object.etag().contains("-")
                || EntryEncryption.isSealed(entry.getAttributesList())
                || entry.getMetadataList().stream()
                        .anyMatch(item -> item.getName().equalsIgnoreCase(ITEM))) {
            return;
        }
        long deadline = System.nanoTime() + MAX_WAIT.toNanos();
        String file = bucket.name() + "/" + exchange.key();
        String content = HexFormat.of().formatHex(Hashes.sha256(file + "\n" + object.etag()), 0, 16);
        Computation computation = computations.get(content, absent -> new Computation());
        if (!Uninterruptibles.tryLockUninterruptibly(computation.lock, MAX_WAIT)) {
            throw unfinished();
        }
        try {
            if (computation.md5 == null) {
                Optional<DigestRecord> record = DigestRecord.of(bucket, exchange.key(), object, encryption);
                byte[] md5 = record.flatMap(DigestRecord::read).orElse(null);
                if (md5 == null) {
                    try (EntryReader reader = ObjectLookup.open(exchange, bucket)) {
                        md5 = compute(reader, object, computation, deadline);
                        if (record.isPresent() && isCostly(reader.entry())) {
                            record.get().write(md5);
                        }
                    }
                }
                computation.md5 = Base64.getEncoder().encodeToString(md5);
            }
            exchange.setHeader("x-amz-meta-" + ITEM, computation.md5);
        } finally {
            computation.lock.unlock();
        }
    }

    private static boolean isCostly(Entry entry) {
        return entry.getSize() > MAX_SMALL_BYTES
                || entry.getExtentsList().stream().anyMatch(ColdPlaces::isCold);
    }

    private static byte[] compute(EntryReader reader, StoredObject object, Computation computation, long deadline)
            throws IOException {
        if (!new StoredObject(reader.entry()).etag().equals(object.etag())) {
            throw unfinished();
        }
        reader.markAsScan();
        MessageDigest digest = computation.digest == null ? BulkCrypto.digest("MD5") : computation.digest;
        long done = computation.digest == null ? 0 : computation.doneBytes;
        // A read that fails leaves the digest at an unknown place.
        computation.digest = null;
        OutputStream sink = new DigestOutputStream(OutputStream.nullOutputStream(), digest);
        for (long size = reader.entry().getSize(); done < size; done += STEP_BYTES) {
            if (System.nanoTime() - deadline > 0) {
                computation.digest = digest;
                computation.doneBytes = done;
                throw unfinished();
            }
            reader.transferTo(done, Math.min(STEP_BYTES, size - done), sink);
        }
        return digest.digest();
    }

    private static S3Exception unfinished() {
        return new S3Exception(S3ErrorCode.SLOW_DOWN, "The MD5 of the object is not known yet; repeat the request.");
    }
}
