package io.moorage.client.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.rpc.StoreMessages;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a body off the disks if it cannot fit into the quota of its volume. A body of a known length is refused before its first byte is
 * read, and any other as soon as it has passed the room that is left. Used once, by one thread.
 *
 * <p>This reserves nothing, and the home group still decides when it commits. So the cached state of the volume suffices to admit a body,
 * which costs no call. Only the present state can refuse one.
 */
@NullMarked
final class UploadQuota {
    /** From this length on, one more call costs little, and a cached usage would admit much. */
    private static final long LARGE_BYTES = 16 << 20;

    private static final String HIDDEN = "\u0001";

    /** The name of a hidden entry that never exists; see {@link #settle}. */
    private static final String ABSENT = "upload-refused-by-quota";

    /** Stores a body, and commits it. */
    interface Write {
        EntryChange from(InputStream body) throws IOException;
    }

    private static final class NoRoom extends MoorageException {
        private static final long serialVersionUID = 1L;

        NoRoom(String volume, String facts) {
            super(
                    ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                    "volume '" + volume + "' " + facts + ": " + StoreMessages.quotaAdvice(volume));
        }
    }

    private final GroupVolumeStore store;
    private final String key;
    private final boolean isAppend;
    private final CallOptions call;

    /** A body up to this length needs no further check. Short bodies travel within their command. */
    private long admittedBytes = StoreLimits.MAX_INLINE_BYTES;

    UploadQuota(GroupVolumeStore store, String key, boolean isAppend, CallOptions call) {
        this.store = store;
        this.key = key;
        this.isAppend = isAppend;
        this.call = call;
    }

    /** Runs a write, or fails with QUOTA_EXCEEDED. The length is -1 if it is not known. */
    EntryChange guard(InputStream body, long length, Write write) throws IOException {
        if (call.fence() != 0) {
            // Replication sends short pieces, and reads of a standby need not show the entries that they replace.
            return write.from(body);
        }
        try {
            admit(length);
            return write.from(length < 0 ? counted(body) : body);
        } catch (NoRoom refusal) {
            return settle(refusal, body);
        } catch (MoorageException e) {
            throw isSettledRefusal(e)
                    ? new NoRoom(store.volume().name(), "had no room for an earlier attempt of this upload")
                    : e;
        }
    }

    private void admit(long bytes) {
        if (bytes <= admittedBytes) {
            return;
        }
        CallOptions reading = call.withAsOfVersion(0).withConsistency(Consistency.CONSISTENCY_QUORUM);
        Volume state = store.writer().describe(store.volume(), reading);
        admittedBytes = state.getSpec().getQuotaBytes() == 0 ? Long.MAX_VALUE : Math.min(LARGE_BYTES, freeBytes(state));
        if (bytes <= admittedBytes) {
            return;
        }
        // The entry is read before and after the usage, because another client may create or delete it meanwhile.
        long replaced = replacedBytes(state, reading);
        store.writer().forgetSettings(store.volume().name());
        state = store.writer().describe(store.volume(), reading);
        admittedBytes = freeBytes(state);
        if (bytes > admittedBytes) {
            replaced = Math.max(replaced, replacedBytes(state, reading));
            admittedBytes += replaced;
        }
        if (bytes > admittedBytes) {
            throw new NoRoom(
                    store.volume().name(),
                    "holds " + ByteSize.format(heldBytes(state)) + " of at most "
                            + ByteSize.format(state.getSpec().getQuotaBytes()) + "; "
                            + ByteSize.format(bytes - replaced) + " more do not fit");
        }
    }

    private static long heldBytes(Volume state) {
        return state.getUsage().getLogicalBytes() + state.getUsage().getKeptBytes();
    }

    private static long freeBytes(Volume state) {
        long quota = state.getSpec().getQuotaBytes();
        return quota == 0 ? Long.MAX_VALUE : Math.max(0, quota - heldBytes(state));
    }

    /** Returns the bytes that the write can free at most, by the rules of the store's {@code CurrentEntries.growth}. */
    private long replacedBytes(Volume state, CallOptions reading) {
        return switch (key.startsWith(HIDDEN)
                ? VersioningState.VERSIONING_STATE_UNVERSIONED
                : state.getSpec().getVersioning()) {
            case VERSIONING_STATE_ENABLED -> 0;
            case VERSIONING_STATE_SUSPENDED -> sizeOf(VersionedStore.nullVersion(), reading);
            default -> isAppend ? 0 : sizeOf(VersionedStore.newest(), reading);
        };
    }

    private long sizeOf(VersionSelector version, CallOptions reading) {
        return store.find(key, version, reading).entry().map(Entry::getSize).orElse(0L);
    }

    /**
     * The volume may be full because an earlier attempt of this very request has succeeded. Only the group knows, so it gets a command
     * that must fail, under the request's number. It answers with the first result if there is one, and else refuses all later copies.
     */
    private EntryChange settle(NoRoom refusal, InputStream body) throws IOException {
        if (call.request().isEmpty()) {
            throw refusal;
        }
        try {
            EntryChange first = store.hidden()
                    .delete(
                            HIDDEN + ABSENT,
                            Precondition.newBuilder().setMustExist(true).build(),
                            call);
            // The sender reads the answer only after it has sent the body.
            body.transferTo(OutputStream.nullOutputStream());
            return first;
        } catch (MoorageException e) {
            throw isSettledRefusal(e) ? refusal : e;
        }
    }

    private boolean isSettledRefusal(MoorageException e) {
        return e.refusal().getReason() == RefusalReason.REFUSAL_REASON_KEY_ABSENT
                && e.refusal().getArguments(0).contains(ABSENT)
                && !key.contains(ABSENT);
    }

    private InputStream counted(InputStream body) {
        return body instanceof BodyBuffer.BufferedSource ? new CountedBufferedBody(body) : new CountedBody(body);
    }

    private final class CountedBufferedBody extends CountedBody implements BodyBuffer.BufferedSource {
        CountedBufferedBody(InputStream body) {
            super(body);
        }
    }

    private class CountedBody extends FilterInputStream {
        private long bytes;

        CountedBody(InputStream body) {
            super(body);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = in.read(target, offset, length);
            bytes += Math.max(0, count);
            admit(bytes);
            return count;
        }
    }
}
