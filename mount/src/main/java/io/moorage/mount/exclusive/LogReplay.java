package io.moorage.mount.exclusive;

import io.moorage.mount.files.MountContext;
import io.moorage.mount.linux.Errno;
import io.moorage.protocol.v1.LogProgress;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.WriteCall;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the cache of a new daemon the effects of its inherited records, if the cluster refuses them. So programs can read their files also
 * then. Each record runs through the code of its call again, against a cluster that has exactly the records before the first.
 */
@NullMarked
final class LogReplay implements LogSender.Replay {
    private static final Logger LOG = LoggerFactory.getLogger(LogReplay.class);

    /** An attempt fails if a late copy of a batch is applied during it. */
    private static final int ATTEMPTS = 3;

    private final MountContext mount;
    private final LogSender sender;
    private final TreeCache cache;
    private final CallRunner calls;
    private final DeferredNames names;
    private final DeferredWrites writes;

    LogReplay(
            MountContext mount,
            LogSender sender,
            TreeCache cache,
            CallRunner calls,
            DeferredNames names,
            DeferredWrites writes) {
        this.mount = mount;
        this.sender = sender;
        this.cache = cache;
        this.calls = calls;
        this.names = names;
        this.writes = writes;
    }

    @Override
    public boolean run() {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            try {
                if (replayAll()) {
                    return true;
                }
            } catch (IOException | RuntimeException e) {
                LOG.debug("Cannot replay the log in {}", mount.directory(), e);
            }
            synchronized (sender) {
                sender.log().records().forEach(LogRecord::forgetActions);
                cache.clear();
            }
        }
        return false;
    }

    private boolean replayAll() throws IOException {
        Optional<LogProgress> before = mount.lease().askForProgress(mount.background());
        List<LogRecord> records;
        synchronized (sender) {
            if (before.isEmpty() || !sender.commit(before.get()) || sender.log().isDamaged()) {
                return false;
            }
            records = List.copyOf(sender.log().records());
        }
        records.forEach(record -> calls.replay(record, () -> repeat(record)));

        return mount.lease().askForProgress(mount.background()).equals(before);
    }

    private void repeat(LogRecord record) {
        MountRequest step = record.step();
        switch (step.getCallCase()) {
            case CREATE -> names.create(null, step.getCreate().toBuilder());
            case CREATE_UNNAMED -> names.create(null, step.getCreateUnnamed().toBuilder());
            case LINK -> names.link(null, step.getLink().toBuilder());
            case REMOVE ->
                names.remove(
                        null,
                        step.getRemove().getDirectoryId(),
                        step.getRemove().getName(),
                        step.getRemove().getDirectory());
            case MOVE -> names.move(null, step.getMove().toBuilder());
            case EXCHANGE -> names.exchange(null, step.getExchange().toBuilder());
            case RELEASE -> names.free(cache.node(step.getRelease().getFileId()));
            case COPY -> writes.copy(null, step.getCopy().toBuilder());
            case WRITE -> repeat(step.getWrite(), record.dataBytes);
            default -> throw new Errno(Errno.EIO, "a newer release has logged change " + record.sequence());
        }
    }

    private void repeat(WriteCall write, int dataBytes) {
        if (write.getRangesCount() == 0) {
            writes.change(null, write, false, false);
        } else if (dataBytes > 0) {
            writes.write(null, write.getFileId(), write.getRanges(0).getOffset(), dataBytes, Change.NO_BYTES);
        } else {
            writes.punchHole(
                    null,
                    write.getFileId(),
                    write.getRanges(0).getOffset(),
                    write.getRanges(0).getLength());
        }
    }
}
