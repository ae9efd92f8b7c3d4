package io.moorage.protocol.memory;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * The table of memory: every limit that grows with the size of a process. {@link ProcessSize#bytes} turns a row into bytes, and
 * {@code ProcessSizeTest} adds up the rows of each program.
 *
 * <p>A row names its share in 128ths of the heap or of the direct buffers, and the most MiB that it gets. The first pair applies to a
 * program that has its own process. The second pair applies to {@code moorage serve}, where all programs share one. A limit that users share
 * includes the reserve of its {@link SharedLimit}.
 */
@NullMarked
public enum MemoryLimit {
    // spotless:off
    /** The threads, headers and connections of an API server's running requests. */
    REQUESTS(Kind.HEAP,        30, 1024,  33, 1024),
    /** Bodies that a handler needs as a whole, with their parsed forms. */
    BODIES(Kind.HEAP,          14, 1024,   8, 1024),
    /** Long answers that wait for their clients, and the entries of running downloads. */
    ANSWERS(Kind.HEAP,          7, 1024,   4, 1024),
    /** The decoders of downloads whose bytes move. */
    DOWNLOADS(Kind.HEAP,        5,  256,   3,  256),
    /** The lists of files and the buffers of the console's ZIP archives. */
    ARCHIVES(Kind.HEAP,         4,  256,   2,  256),
    /** The default size of the cache of extents. The collector takes most of it back before an allocation fails. */
    CACHE(Kind.HEAP,           32, 1 << 30, 16,  64),

    /** The one block that each upload holds, also while it waits for its client. */
    UPLOADS(Kind.HEAP,         16, 1024,  13, 1024),
    /** The large buffers of uploads whose bytes move. As many bytes again may be under way in direct buffers. */
    UPLOAD_PIECES(Kind.HEAP,   12,  512,   8,  512),
    /** The single blocks that the other uploads are encoding and sending. */
    SENT_BLOCKS(Kind.HEAP,      2,   64,   2,   64),
    /** The buffers of copies that read their source. */
    COPIES(Kind.HEAP,           3,  256,   2,  256),
    /** Long answers of storage nodes that their callers have not taken yet. */
    RECEIVED_ANSWERS(Kind.HEAP, 3,  512,   2,  512),
    /** The long reads and writes on the sockets of quick clients. */
    SOCKET_BUFFERS(Kind.BUFFERS, 10, 64,   8,   64),
    /** Data that readers have requested from storage nodes, and not yet passed on. */
    READ_AHEAD(Kind.BUFFERS,   48,  128,  32,  128),

    /** The names in one listing of an object store. */
    LISTED_NAMES(Kind.HEAP,    64, 1 << 30, 64, 1 << 30),

    /** The operator's running rounds, with what they read from Kubernetes and from storage nodes. */
    ROUNDS(Kind.HEAP,          12,   50,   0,    0),

    /** The part of a command's plan for which no temporary directory has room. */
    PLAN(Kind.HEAP,            32, 1 << 30,  0,    0),

    /** A storage node's cache of small values. */
    VALUE_CACHE(Kind.HEAP,      4, 1 << 30,  2,    8),
    /** The default size of one file of a Raft log. Ratis keeps two files of each replica on the heap. */
    LOG_FILE(Kind.HEAP,         2,   32,   2,    8),
    /** The default for the commands that wait in one group. */
    QUEUED_COMMANDS(Kind.HEAP, 16,   32,   6,   32),
    /** The results of the log entry that a replica applies. */
    ENTRY_RESULTS(Kind.HEAP,   16, 1 << 30,  6, 1 << 30),
    /** Answers that a storage node has not sent yet. */
    SENT_ANSWERS(Kind.HEAP,    10,  512,   3,  512),
    /** Data that a storage node has received, and not yet written. */
    RECEIVED_DATA(Kind.BUFFERS, 42, 1 << 30, 21, 1 << 30),
    /** Data that a storage node's threads have read, at most 1 MiB each. */
    READ_DATA(Kind.BUFFERS,    32,   64,  16,   64),
    /** Data that waits for a storage node's sockets. */
    SENT_DATA(Kind.BUFFERS,    26,  256,  13,  256);
    // spotless:on

    /** The memory from which a limit takes its share. */
    public enum Kind {
        HEAP,
        BUFFERS
    }

    private static final int WHOLE = 128;

    private final Kind kind;
    private final int share;
    private final long maxMib;
    private final int shareInServe;
    private final long maxMibInServe;

    MemoryLimit(Kind kind, int share, long maxMib, int shareInServe, long maxMibInServe) {
        this.kind = kind;
        this.share = share;
        this.maxMib = maxMib;
        this.shareInServe = shareInServe;
        this.maxMibInServe = maxMibInServe;
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the name that refusals and the manual use, such as {@code upload-pieces}. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    long bytesOf(long totalBytes, boolean isServe) {
        return isServe
                ? Math.min(totalBytes / WHOLE * shareInServe, maxMibInServe << 20)
                : Math.min(totalBytes / WHOLE * share, maxMib << 20);
    }
}
