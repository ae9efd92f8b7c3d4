package io.moorage.backup.replication;

import com.google.common.hash.Hashing;
import io.moorage.backup.replication.ReplicationTarget.SharedPrefix;
import io.moorage.client.EntryReader;
import io.moorage.client.RangeInputStream;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.BeginRound;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.StandbyContent;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.protocol.v1.StandbyResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/** A standby volume of another Moorage cluster. It stores every entry as it is, and reuses the bytes that it has. */
public final class StandbyTarget implements ReplicationTarget {
    /** Sharing a part of a file costs three more requests, which a shorter prefix does not repay. */
    private static final long MIN_SHARED_BYTES = 256 << 10;

    /** Delivers requests to the standby. Thread-safe. */
    public interface Transport {
        /** @param body the bytes that follow the request */
        StandbyResponse call(StandbyRequest request, InputStream body) throws IOException;
    }

    private final Transport transport;
    private final Pace pace;

    /** From the greeting, with which each round begins. */
    private boolean refusesBase;

    public StandbyTarget(Transport transport) {
        this(transport, Pace.UNLIMITED);
    }

    public StandbyTarget(Transport transport, Pace pace) {
        this.transport = transport;
        this.pace = pace;
    }

    @Override
    public ReplicationState greet(ReplicationState sender) throws IOException {
        StandbyResponse response = call(StandbyRequest.newBuilder().setGreet(sender));
        // A standby without these flags would store an untrue copy.
        if (!response.getKnowsUnsent() || !response.getKeepsOriginals()) {
            throw new IOException(
                    "the standby has a release or a store format that is no longer supported; upgrade that site");
        }
        refusesBase = response.getRefusesBase();
        return response.getState();
    }

    @Override
    public ReplicationState begin(BeginRound begin) throws IOException {
        return call(StandbyRequest.newBuilder().setBegin(begin)).getState();
    }

    @Override
    public boolean canStore(Entry entry) {
        return true;
    }

    @Override
    public void put(ReplicationState session, EntryReader reader, SharedPrefix inBase) throws IOException {
        SharedPrefix shared = refusesBase ? SharedPrefix.NONE : inBase;
        Entry entry = reader.entry().toBuilder().clearExtents().build();
        long size = entry.getSize();
        String keyName = EntryEncryption.keyName(entry.getAttributesList());
        if (size > 0 && shared.length() == size) {
            call(request(session).setPut(entry).setContent(fromBase(session, shared)));
        } else if (shared.length() < MIN_SHARED_BYTES && size <= ReplicationTarget.partBytes(size)) {
            sendBytes(request(session).setPut(entry), reader, 0, size);
        } else {
            String identity = session.getIncoming().getCheckpoint().getId() + "/" + entry.getKey();
            StandbyRequest upload = request(session)
                    .setKeyName(keyName)
                    .setSparse(entry.hasPosix())
                    .setUpload(Hashing.sha256().hashUnencodedChars(identity).toString())
                    .build();
            long offset = call(upload.toBuilder().setMeasureUpload(true)).getUploadedBytes();
            if (offset == 0 && shared.length() > 0) {
                call(upload.toBuilder().setPutPart(0).setContent(fromBase(session, shared)));
                offset = shared.length();
            }
            for (long part = ReplicationTarget.partBytes(size); offset < size; offset += part) {
                sendBytes(upload.toBuilder().setPutPart(offset), reader, offset, Math.min(part, size - offset));
            }
            call(upload.toBuilder().setCompleteUpload(entry));
        }
    }

    @Override
    public void putRoot(ReplicationState session, PosixFields fields) throws IOException {
        call(request(session).setPutRoot(fields));
    }

    private static StandbyContent.Builder fromBase(ReplicationState session, SharedPrefix shared) {
        return StandbyContent.newBuilder()
                .setBaseKey(shared.baseKey())
                .setBaseVersion(session.getBase().getVersion())
                .setLength(shared.length());
    }

    private void sendBytes(StandbyRequest.Builder request, EntryReader reader, long offset, long length)
            throws IOException {
        if (reader.entry().hasPosix() && ExtentLists.isHole(reader.entry().getExtentsList(), offset, length)) {
            call(request.setContent(
                    StandbyContent.newBuilder().setLength(length).setHole(true)));
            return;
        }
        // Before the request, which the standby would end if it stalled.
        pace.take(length);
        CRC32C crc = new CRC32C();
        InputStream content = new CheckedInputStream(new RangeInputStream(reader, offset, length), crc);
        InputStream checksum = new InputStream() {
            private int left = Integer.BYTES;

            @Override
            public int read() {
                return left == 0 ? -1 : (int) (crc.getValue() >> Byte.SIZE * --left) & 0xff;
            }
        };
        transport.call(
                request.setContent(StandbyContent.newBuilder().setLength(length))
                        .build(),
                new SequenceInputStream(content, checksum));
    }

    @Override
    public void delete(ReplicationState session, String key) throws IOException {
        delete(session, key, Optional::empty);
    }

    @Override
    public void delete(ReplicationState session, String key, Supplier<Optional<Entry>> marker) throws IOException {
        StandbyRequest.Builder request = request(session).setDelete(key);
        marker.get().ifPresent(request::setDeleteMarker);
        call(request);
    }

    @Override
    public void advance(ReplicationState session, ReplicationRound round) throws IOException {
        call(request(session).setAdvance(round));
    }

    @Override
    public void commit(ReplicationState session, ReplicationRound round) throws IOException {
        call(request(session).setCommit(round));
    }

    private static StandbyRequest.Builder request(ReplicationState session) {
        return StandbyRequest.newBuilder().setFence(session.getFence());
    }

    private StandbyResponse call(StandbyRequest.Builder request) throws IOException {
        return transport.call(request.build(), InputStream.nullInputStream());
    }

    @Override
    public void close() {
        // The transport's connections are shared with other volumes.
    }
}
