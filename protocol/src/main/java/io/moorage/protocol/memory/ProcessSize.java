package io.moorage.protocol.memory;

import io.moorage.protocol.StoreLimits;
import io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.NullMarked;

/**
 * Derives the numbers of threads and all {@link MemoryLimit}s from the memory of this process. A container without a CPU limit sees all cores
 * of its machine, and whatever is sized by them alone can exhaust its memory. No other class asks the JVM for the size of the heap.
 *
 * @param isServe whether all programs share this process
 */
@NullMarked
public record ProcessSize(int machineCores, long heapBytes, long bufferBytes, boolean isServe) {
    /** The heap that a waiting request takes, with the stack of its thread and the buffers of TLS. */
    static final int REQUEST_BYTES = 48 << 10;

    private static final long MIB = 1 << 20;
    /** Each core brings event loops, handler threads and arenas of Netty. */
    private static final long HEAP_BYTES_PER_CORE = 48 * MIB;

    private static final int MIN_CORES = 2;
    private static final int MIN_ROUNDS = 8;

    private static volatile boolean runsAllPrograms;

    /** Returns the size of this process. Loads Netty, so a server must have called {@link ServerRuntime#configure}. */
    public static ProcessSize current() {
        return new ProcessSize(
                Runtime.getRuntime().availableProcessors(),
                maxHeapBytes(),
                PlatformDependent.maxDirectMemory(),
                runsAllPrograms);
    }

    /** Returns the most that the heap can grow to, without loading Netty. */
    static long maxHeapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    /** Returns a limit of the heap without loading Netty, which would slow the start of a command. */
    public static long bytesOfHeap(MemoryLimit limit) {
        return limit.bytesOf(maxHeapBytes(), runsAllPrograms);
    }

    /** Declares that this process is {@code moorage serve}. To be called before any of its parts starts. */
    public static void shareAmongAllPrograms() {
        runsAllPrograms = true;
    }

    /** Returns for how many cores a heap has memory, whatever the machine has. */
    public static int coresFor(long heapBytes) {
        return Math.clamp(heapBytes / HEAP_BYTES_PER_CORE, MIN_CORES, Short.MAX_VALUE);
    }

    /** Returns the number of cores by which to size pools of threads. */
    public int cores() {
        return Math.min(machineCores, coresFor(heapBytes));
    }

    /** Returns the whole memory of a limit. */
    public long bytes(MemoryLimit limit) {
        return limit.bytesOf(limit.kind() == MemoryLimit.Kind.HEAP ? heapBytes : bufferBytes, isServe);
    }

    /** Returns the memory of a limit without the reserve, which is the argument for a {@link SharedLimit}. */
    public int sharedBytes(MemoryLimit limit) {
        return SharedLimit.withoutReserve(Math.toIntExact(bytes(limit)));
    }

    /** Returns how many requests an API server has memory for, without the reserve. */
    public int requests() {
        return sharedBytes(MemoryLimit.REQUESTS) / REQUEST_BYTES;
    }

    /** Returns how many long bodies an API server has memory for, without the reserve. */
    public int uploads() {
        return sharedBytes(MemoryLimit.UPLOADS) / StoreLimits.BLOCK_BYTES;
    }

    /** Returns how many rounds an operator with its own process may run at once. Each counts with 1 MiB. */
    public static int operatorRounds() {
        return (int) Math.max(MIN_ROUNDS, bytesOfHeap(MemoryLimit.ROUNDS) / MIB);
    }

    /** Returns how many threads of a storage node may send extents. */
    public int sendingThreads() {
        return (int) Math.max(16, bytes(MemoryLimit.READ_DATA) / MIB);
    }

    /** Returns the size of the pool for transfers from which on each of them has less data under way. */
    public long scarceBytes() {
        return bufferBytes / 3;
    }

    /** Returns the default size of a file of a Raft log, in whole MiB. */
    public long logFileBytes() {
        return Math.max(1, Math.round((double) bytes(MemoryLimit.LOG_FILE) / MIB)) * MIB;
    }

    /** Returns the default size of each of RocksDB's two buffers in {@code moorage serve}. They lie outside the heap. */
    public long databaseBytesOfServe() {
        return Math.min(32 * MIB, heapBytes / 16);
    }

    /** Whether the pools of buffers should have small chunks. */
    public boolean isSmall() {
        return heapBytes < 200 * MIB;
    }

    /**
     * Returns the default number of log entries between snapshots. Ratis keeps about 220 bytes of each entry on the heap until a snapshot
     * purges it, so these entries take at most a 45th of the heap for each replica.
     */
    public long entriesBetweenSnapshots() {
        return Math.min(50_000, heapBytes / 10_000);
    }
}
