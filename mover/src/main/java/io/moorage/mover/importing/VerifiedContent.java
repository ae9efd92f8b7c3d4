package io.moorage.mover.importing;

import io.moorage.backup.LongFileWriter.LongContent;
import io.moorage.backup.LongFileWriter.StoredBytes;
import io.moorage.mover.importing.SourceObjects.SourceHead;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.S3Source;
import io.moorage.objectstore.S3Source.SourceReply;
import io.moorage.protocol.tasks.Pace;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The content of one version of the source. Its stream returns the last bytes only if all are right, so no put can commit wrong ones.
 * If neither the ETag nor a checksum can tell, the content is read a second time and compared. Not thread-safe.
 */
@NullMarked
final class VerifiedContent implements LongContent, Closeable {
    /** Longer contents are requested only when their offset is known, because an earlier attempt may have stored a part. */
    private static final long MAX_AT_ONCE_BYTES = 8 << 20;

    /** How often a broken connection is replaced without a byte arriving. */
    private static final int MAX_RECONNECTS = 3;

    private static final int BUFFER_BYTES = 256 << 10;

    /** The bytes do not have the source's ETag or checksum. They were damaged there, or on their way. */
    static final class WrongBytes extends RepositoryException {
        private static final long serialVersionUID = 1L;

        WrongBytes() {
            super(
                    "does not have the bytes that its ETag or checksum describes, so it is probably damaged at the source; to take the bytes as they are, skip it with etag: in place of object:");
        }
    }

    private final SourceObjects objects;
    private final SourceVersion version;
    private final Pace pace;
    private final boolean acceptsOtherEtag;
    private final SourceHead head;
    private final List<Long> partSizes;
    private @Nullable SourceReply pending;
    private @Nullable EtagCheck passed;

    VerifiedContent(
            SourceObjects objects, SourceVersion version, boolean asksForTags, boolean acceptsOtherEtag, Pace pace)
            throws IOException {
        this.objects = objects;
        this.version = version;
        this.pace = pace;
        this.acceptsOtherEtag = acceptsOtherEtag;
        SourceReply reply = version.size() <= MAX_AT_ONCE_BYTES ? objects.open(version) : null;
        try {
            head = reply == null ? objects.head(version, asksForTags) : objects.describe(version, reply, asksForTags);
            partSizes = objects.partSizes(version, head.etag());
        } catch (IOException | RuntimeException e) {
            if (reply != null) {
                reply.close();
            }
            throw e;
        }
        pending = reply;
    }

    ObjectTraits traits() {
        return head.traits();
    }

    /** Returns the check of the bytes, once a stream has returned them all. */
    EtagCheck passedCheck() {
        return Objects.requireNonNull(passed, "the content has not been verified");
    }

    @Override
    public long size() {
        return version.size();
    }

    @Override
    public List<String> identity() {
        return List.of(version.id(), " " + version.modifiedMs() + " " + version.size() + " ", head.etag());
    }

    @Override
    public InputStream open(long offset, StoredBytes stored) throws IOException {
        EtagCheck check = new EtagCheck(head, size(), partSizes);
        stored.transferTo(check);
        if (offset == size()) {
            verify(check);
        }
        SourceReply first = pending;
        pending = null;
        return new Download(first, offset, check, true);
    }

    /** Reads and verifies the content without storing it. */
    void rehearse() throws IOException {
        try (InputStream content = open(0, out -> {})) {
            drain(content);
        }
    }

    private void drain(InputStream content) throws IOException {
        byte[] buffer = new byte[Math.clamp(size(), 1, BUFFER_BYTES)];
        for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
            pace.take(count);
        }
    }

    private void verify(EtagCheck check) throws IOException {
        EtagCheck.Verdict verdict = check.verdict();
        if (verdict != EtagCheck.Verdict.RIGHT && size() > 0) {
            if (verdict == EtagCheck.Verdict.WRONG && !acceptsOtherEtag) {
                throw new WrongBytes();
            }
            EtagCheck second = new EtagCheck(head, size(), partSizes);
            try (InputStream again = new Download(null, 0, second, false)) {
                drain(again);
            }
            if (!second.computedEtag().equals(check.computedEtag())) {
                throw new WrongBytes();
            }
        }
        passed = check;
    }

    @Override
    public void close() throws IOException {
        if (pending != null) {
            pending.close();
        }
    }

    /** Continues at its position after a broken connection. */
    private final class Download extends InputStream {
        private final EtagCheck check;
        private final boolean verifies;
        private @Nullable SourceReply reply;
        private long position;

        Download(@Nullable SourceReply reply, long position, EtagCheck check, boolean verifies) {
            this.reply = reply;
            this.position = position;
            this.check = check;
            this.verifies = verifies;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            if (length == 0 || position == size()) {
                return length == 0 ? 0 : -1;
            }
            int count = fill(bytes, offset, (int) Math.min(length, size() - position));
            check.write(bytes, offset, count);
            position += count;
            if (position == size() && verifies) {
                verify(check);
            }
            return count;
        }

        private int fill(byte[] bytes, int offset, int length) throws IOException {
            for (int attempt = 1; ; attempt++) {
                if (reply == null) {
                    reply = objects.open(version, head.etag(), position);
                }
                try {
                    if (reply.body().readNBytes(bytes, offset, length) < length) {
                        throw new EOFException("the source has ended the content too early");
                    }
                    return length;
                } catch (IOException e) {
                    abandon();
                    if (attempt > MAX_RECONNECTS) {
                        throw e;
                    }
                    S3Source.pause(attempt);
                }
            }
        }

        private void abandon() throws IOException {
            if (reply != null) {
                reply.close();
                reply = null;
            }
        }

        @Override
        public void close() throws IOException {
            try {
                if (reply != null && position == size()) {
                    // Seeing the end keeps the connection.
                    reply.body().readNBytes(1);
                }
            } catch (IOException e) {
                // All bytes have arrived.
            } finally {
                abandon();
            }
        }
    }
}
