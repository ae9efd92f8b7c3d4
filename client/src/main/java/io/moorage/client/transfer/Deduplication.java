package io.moorage.client.transfer;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.form.Chunker;
import io.moorage.client.form.Chunker.Chunk;
import io.moorage.client.form.ExtentEncoder;
import io.moorage.client.pins.PinManager;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.v1.ClaimChunks;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Extent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Uploads only the chunks of a body that its volume does not have. Asks the home group once for every 8 MiB. From the first known chunk on
 * it holds a pin and claims such chunks, so that deleting other files cannot free them. Chunks that are cold or known to be lost are sent again.
 * Close it after the commit. Not thread-safe.
 */
final class Deduplication implements AutoCloseable {
    /** Keeps the command within the size of a log entry, also if the content has unusually short chunks. */
    private static final int MAX_CHUNKS = 32_768;

    private final VolumeRef volume;
    private final GroupCalls calls;
    private final ExtentCalls replicas;
    private final PinManager pins;
    private final CallOptions options;

    /** Hashes of the chunks that were claimed or sent. */
    private final Set<ByteString> known = new HashSet<>();

    private PinManager.Pinned pinned;

    Deduplication(VolumeRef volume, GroupCalls calls, ExtentCalls replicas, PinManager pins, CallOptions options) {
        this.replicas = replicas;
        this.volume = volume;
        this.calls = calls;
        this.pins = pins;
        // The key belongs to the command that commits the entry.
        this.options = options.withoutRequest();
    }

    /**
     * Consumes a body up to {@link Chunker#MAX_POSITION} of its file, and returns its extents. Ends early if the body is slow while other
     * uploads need the memory; the mover then cuts the rest later.
     *
     * @param length -1 if unknown
     */
    List<Extent> write(
            Chunker chunker, BodyBuffer body, long position, long length, ContentUpload upload, UploadMemory memory)
            throws IOException {
        List<Extent> extents = new ArrayList<>();
        int bufferBytes = memory.beginChunks(Chunker.minBufferBytes(position, length), Chunker.BUFFER_BYTES);
        while (!body.endsAfter(0) && position + body.consumed() < Chunker.MAX_POSITION && extents.size() < MAX_CHUNKS) {
            if (!gather(body, bufferBytes, memory)) {
                upload.setLacksChunks();
                break;
            }
            List<Chunk> chunks = chunker.next(body, position, bufferBytes);
            claim(chunks.stream()
                    .map(Chunk::hash)
                    .filter(hash -> !known.contains(hash))
                    .toList());
            for (Chunk chunk : chunks) {
                Extent.Builder extent =
                        known.add(chunk.hash()) ? upload.write(body, chunk.length(), "") : skip(body, chunk.length());
                extent.getFormBuilder().setChunkHash(chunk.hash());
                extents.add(extent.build());
            }
        }
        return extents;
    }

    /** Fills the buffer piece by piece. Returns false as soon as the upload may not keep it. */
    private static boolean gather(BodyBuffer body, int bufferBytes, UploadMemory memory) throws IOException {
        for (int filled = 0; filled < bufferBytes; ) {
            if (!memory.hasPiece()) {
                return false;
            }
            body.reserve(bufferBytes);
            filled = Math.min(bufferBytes, filled + ExtentEncoder.PIECE_BYTES);
            body.fill(filled);
        }
        return true;
    }

    private static Extent.Builder skip(BodyBuffer body, int length) {
        int crc = Crc32c.of(body.bytes(), body.offset(), length);
        body.consume(length);
        return Extent.newBuilder().setLength(length).setStoredLength(length).setCrc32C(crc);
    }

    private void claim(List<ByteString> hashes) {
        ClaimChunks.Builder claim = ClaimChunks.newBuilder().addAllHashes(hashes);
        if (hashes.isEmpty() || pinned == null && submit(claim).isEmpty()) {
            return;
        }
        if (pinned == null) {
            pinned = pins.pinState(volume, 0, options);
        }
        ClaimChunks.Builder lost = ClaimChunks.newBuilder().setForget(true);
        for (Extent chunk : submit(claim.setPin(pinned.pin().getPin().getName()))) {
            // A new file must not depend on an object that may be damaged or out of reach.
            if (ColdPlaces.isCold(chunk) || replicas.isLost(volume, chunk)) {
                lost.addHashes(chunk.getForm().getChunkHash());
            } else {
                known.add(chunk.getForm().getChunkHash());
            }
        }
        if (lost.getHashesCount() > 0) {
            submit(lost);
        }
    }

    private List<Extent> submit(ClaimChunks.Builder claim) {
        return calls.submit(volume, Command.newBuilder().setClaimChunks(claim), options)
                .getChunks()
                .getExtentsList();
    }

    @Override
    public void close() {
        if (pinned != null) {
            pinned.release().run();
        }
    }
}
