package io.moorage.admin.checksum;

import com.google.common.util.concurrent.MoreExecutors;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.bulk.BulkMessage;
import io.moorage.protocol.memory.ProcessSize;
import io.netty.buffer.ByteBuf;
import java.security.MessageDigest;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the digest of a long body on another thread, while the request's own reads and stores the next bytes. MD5 takes half of that
 * thread's time otherwise. The pool has a thread for every second core. When all are busy, so are the cores, and the caller
 * computes the digest itself.
 *
 * <p>Each task has a copy of its bytes, and releases it, so a body that is abandoned needs no clean-up. For one calling thread.
 */
@NullMarked
public final class BackgroundDigest implements RunningChecksum {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundDigest.class);

    /** Up to here a body is not worth waking a thread. */
    private static final int INLINE_BYTES = 128 << 10;

    /** Most bytes of a task. Shorter updates wake the thread more often. */
    public static final int TASK_BYTES = 256 << 10;

    private static final int MAX_QUEUED_BYTES = 3 * TASK_BYTES;

    /** Counts for each task, so that tiny ones cannot fill the pool of buffers. */
    private static final int MIN_TASK_BYTES = 4096;

    private static final Executor THREADS = new ThreadPoolExecutor(
            0,
            Math.max(1, ProcessSize.current().cores() / 2),
            30,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            DaemonThreads.named("digest"),
            new ThreadPoolExecutor.CallerRunsPolicy());

    private final MessageDigest digest;
    private final Executor tasks = MoreExecutors.newSequentialExecutor(THREADS);

    /** One permit for each byte that may be queued. */
    private final Semaphore room = new Semaphore(MAX_QUEUED_BYTES);

    private long passed;
    private volatile boolean hasFailed;

    BackgroundDigest(MessageDigest digest) {
        this.digest = digest;
    }

    @Override
    public void update(byte[] bytes, int offset, int length) {
        passed += length;
        if (passed <= INLINE_BYTES) {
            digest.update(bytes, offset, length);
            return;
        }
        for (int done = 0; done < length; done += TASK_BYTES) {
            enqueue(bytes, offset + done, Math.min(TASK_BYTES, length - done));
        }
    }

    /** Waits at most for the queued tasks, which only compute. */
    private void enqueue(byte[] bytes, int offset, int length) {
        int permits = Math.max(MIN_TASK_BYTES, length);
        room.acquireUninterruptibly(permits);
        ByteBuf copy = BulkMessage.BUFFERS.directBuffer(length, length).writeBytes(bytes, offset, length);
        tasks.execute(() -> {
            try {
                digest.update(copy.nioBuffer());
            } catch (RuntimeException | Error e) {
                hasFailed = true;
                LOG.error("cannot compute the {} of a body", digest.getAlgorithm(), e);
            } finally {
                copy.release();
                room.release(permits);
            }
        });
    }

    @Override
    public byte[] value() {
        room.acquireUninterruptibly(MAX_QUEUED_BYTES);
        room.release(MAX_QUEUED_BYTES);
        if (hasFailed) {
            throw new IllegalStateException("the " + digest.getAlgorithm() + " of the body is unknown; see the log");
        }
        return digest.digest();
    }
}
