package io.moorage.protocol;

import com.google.common.primitives.Longs;
import io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.NullMarked;

/**
 * Derives the numbers of threads and the sizes of buffers from the memory of this process. A container without a CPU limit sees all cores
 * of its machine, and whatever is sized by them alone can exhaust its memory.
 */
@NullMarked
public record ProcessSize(int machineCores, long heapBytes, long bufferBytes) {
    private static final long MIB = 1 << 20;
    /** Each core brings event loops, handler threads and arenas of Netty. */
    private static final long HEAP_BYTES_PER_CORE = 48 * MIB;

    private static final int MIN_CORES = 2;
    private static final long LONGEST_BODY_BYTES = 8 * MIB;

    /** Returns the size of this process. Loads Netty, so a server must have called {@link ServerRuntime#configure}. */
    public static ProcessSize current() {
        Runtime runtime = Runtime.getRuntime();
        return new ProcessSize(runtime.availableProcessors(), runtime.maxMemory(), PlatformDependent.maxDirectMemory());
    }

    /** Returns for how many cores a heap has memory, whatever the machine has. */
    public static int coresFor(long heapBytes) {
        return (int) Longs.constrainToRange(heapBytes / HEAP_BYTES_PER_CORE, MIN_CORES, Short.MAX_VALUE);
    }

    /** Returns how much of a heap one kind of data may take that requests hold whole, such as their bodies or the buffers of copies. */
    public static int heldBytes(long heapBytes) {
        return (int)
                (Longs.constrainToRange(Math.round(heapBytes / 6.0 / LONGEST_BODY_BYTES), 2, 128) * LONGEST_BODY_BYTES);
    }

    /** Returns the number of cores by which to size pools of threads. */
    public int cores() {
        return Math.min(machineCores, coresFor(heapBytes));
    }

    /** Returns the size of the pool for transfers from which on each of them has less data under way. */
    public long scarceBytes() {
        return bufferBytes / 3;
    }

    /** Returns the memory for data that a storage node has received, and not yet written. */
    public long receiveBytes() {
        return Math.min(heapBytes / 6, bufferBytes / 3);
    }

    /** Returns how many threads of a storage node may send extents. Each can hold 1 MiB. */
    public int sendingThreads() {
        return (int) Longs.constrainToRange(bufferBytes / (4 * MIB), 16, 64);
    }

    /** Returns the memory for data that downloads have requested, and not yet passed on. */
    public long downloadBytes() {
        return Longs.constrainToRange(bufferBytes * 5 / 12, 4 * MIB, 128 * MIB);
    }

    /** Returns how many long bodies an API server uploads at once by default. Each can hold 1 MiB of the heap and half as much of buffers. */
    public int uploads() {
        return (int) Longs.constrainToRange(Math.min(heapBytes / (5 * MIB), bufferBytes / (2 * MIB)), 4, 64);
    }
}
