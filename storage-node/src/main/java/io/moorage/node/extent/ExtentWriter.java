package io.moorage.node.extent;

import io.moorage.protocol.Crc32c;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Writes one extent. Data comes in order, in multiples of 64 KiB except at the end. Not thread-safe. Ends with {@link #finish},
 * {@link #abort}, or the first exception.
 */
public final class ExtentWriter {
    private final ExtentStore store;
    private final ExtentFile file;
    private final ExtentKey key;
    private final long offset;
    private final int capacity;
    private final long createdMs;
    private final int[] blockCrcs;
    private final Crc32c dataCrc = new Crc32c();
    /** The end of the data so far that does not fill a page, and is not written yet. */
    private byte[] rest = new byte[0];

    private int length;
    private boolean ended;

    ExtentWriter(ExtentStore store, ExtentFile file, ExtentKey key, long offset, int capacity, long createdMs) {
        this.store = store;
        this.file = file;
        this.key = key;
        this.offset = offset;
        this.capacity = capacity;
        this.createdMs = createdMs;
        this.blockCrcs = new int[ExtentFormat.blocks(capacity)];
    }

    public ExtentKey key() {
        return key;
    }

    /**
     * Verifies and writes data.
     *
     * @param data 1 byte to 1 MiB
     * @param expectedCrcs CRC32C of each 64 KiB block of the data
     * @throws ExtentException INVALID if a checksum or the length is wrong, DISK_FULL, FAILED; the extent is aborted
     */
    public void write(List<ByteBuffer> data, int[] expectedCrcs) throws ExtentException {
        try {
            if (rest.length == 0 && data.size() == 1 && DirectIo.isWholePages(data.get(0))) {
                long position = offset + ExtentFormat.DATA_OFFSET + length;
                checkShape(data.get(0).remaining(), expectedCrcs);
                verify(data.get(0).slice(), expectedCrcs);
                file.writePages(data.get(0).slice(), position);
            } else {
                try (DirectIo.PageBuffer buffer = bufferFor(data, expectedCrcs)) {
                    verify(buffer.append(data), expectedCrcs);
                    rest = buffer.writeWholePages(file);
                }
            }
        } catch (IOException e) {
            abort();
            throw store.writeFailed(e);
        } catch (OutOfMemoryError e) {
            abort();
            throw e;
        }
    }

    /** Writes data that its source has verified. */
    public void write(ByteBuffer data) throws ExtentException {
        write(List.of(data), ExtentFormat.blockCrcs(data));
    }

    /**
     * Completes when the extent is durable and can be read. Fails with an {@link ExtentException} or an
     * {@link OutOfMemoryError}, and the extent is aborted.
     *
     * @param expectedCrc CRC32C of all data
     */
    public CompletableFuture<Void> finish(int expectedLength, int expectedCrc) {
        return finish(List.of(), new int[0], expectedLength, expectedCrc);
    }

    /** Writes the last data and finishes, with fewer writes to the disk than {@link #write} and {@link #finish(int, int)}. */
    public CompletableFuture<Void> finish(
            List<ByteBuffer> data, int[] expectedCrcs, int expectedLength, int expectedCrc) {
        try (DirectIo.PageBuffer buffer = data.isEmpty() ? buffer(0) : bufferFor(data, expectedCrcs)) {
            if (!data.isEmpty()) {
                verify(buffer.append(data), expectedCrcs);
            }
            if (expectedLength != length || expectedCrc != dataCrc.value() || length == 0) {
                throw invalid("it has " + length + " bytes and checksum "
                        + Integer.toHexString(dataCrc.value()) + ", but " + expectedLength + " bytes and "
                        + Integer.toHexString(expectedCrc) + " were announced");
            }
            buffer.writeWith(
                    ExtentFormat.trailer(capacity, blockCrcs, length, expectedCrc),
                    offset + ExtentFormat.trailerOffset(capacity),
                    file);
        } catch (IOException e) {
            abort();
            return CompletableFuture.failedFuture(store.writeFailed(e));
        } catch (OutOfMemoryError e) {
            abort();
            return CompletableFuture.failedFuture(e);
        }
        ended = true;
        return file.sync().handle((done, failure) -> {
            boolean isFinished = false;
            try {
                if (failure != null) {
                    throw new CompletionException(
                            failure instanceof OutOfMemoryError ? failure : store.syncFailed(failure));
                }
                store.finished(
                        key, new ExtentLocation(file.number(), offset, capacity, length, expectedCrc, createdMs));
                isFinished = true;
                return null;
            } catch (IOException e) {
                throw new CompletionException(store.syncFailed(e));
            } finally {
                store.release(file, key, offset, capacity, isFinished);
            }
        });
    }

    /** Discards the extent. Does nothing if it has ended. */
    public void abort() {
        if (!ended) {
            ended = true;
            store.release(file, key, offset, capacity, false);
        }
    }

    /** Returns a buffer that continues where the last write ended. */
    private DirectIo.PageBuffer buffer(int dataBytes) {
        return new DirectIo.PageBuffer(offset + ExtentFormat.DATA_OFFSET + length - rest.length, rest, dataBytes);
    }

    /** Checks the length of the next data, and returns a buffer with room for it. */
    private DirectIo.PageBuffer bufferFor(List<ByteBuffer> data, int[] expectedCrcs) throws ExtentException {
        int bytes = data.stream().mapToInt(ByteBuffer::remaining).sum();
        checkShape(bytes, expectedCrcs);
        return buffer(bytes);
    }

    /** Checks the next data, which begins at index 0, and counts it. */
    private void verify(ByteBuffer data, int[] expectedCrcs) throws ExtentException {
        int bytes = data.remaining();
        int block = length / ExtentFormat.BLOCK_BYTES;
        for (int i = 0; i < expectedCrcs.length; i++) {
            int from = i * ExtentFormat.BLOCK_BYTES;
            int size = Math.min(ExtentFormat.BLOCK_BYTES, bytes - from);
            if (Crc32c.of(data.slice(from, size)) != expectedCrcs[i]) {
                throw invalid("block " + (block + i) + " arrived with another checksum than it was sent with");
            }
            blockCrcs[block + i] = expectedCrcs[i];
            dataCrc.append(expectedCrcs[i], size);
        }
        length += bytes;
    }

    private void checkShape(int bytes, int[] expectedCrcs) throws ExtentException {
        if (ended) {
            throw invalid("it has ended already");
        }
        if (length % ExtentFormat.BLOCK_BYTES != 0) {
            throw invalid("data follows a block that was not full");
        }
        if (bytes == 0 || bytes > capacity - length) {
            throw invalid(bytes + " more bytes do not fit its capacity of " + capacity);
        }
        if (bytes > DirectIo.PageBuffer.MAX_BYTES) {
            throw invalid(bytes + " bytes came at once; at most " + DirectIo.PageBuffer.MAX_BYTES + " are allowed");
        }
        if (expectedCrcs.length != ExtentFormat.blocks(bytes)) {
            throw invalid(expectedCrcs.length + " checksums came with " + bytes + " bytes");
        }
    }

    private ExtentException invalid(String why) {
        return new ExtentException(ExtentException.Reason.INVALID, "extent " + key + ": " + why, null);
    }
}
