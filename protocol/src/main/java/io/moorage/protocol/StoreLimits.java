package io.moorage.protocol;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;

/**
 * Bounds on what a group of storage nodes accepts, and how clients cut content. They decide whether a command succeeds,
 * so they must be equal on all replicas: they are constants of the store format, not configuration.
 */
public final class StoreLimits {
    /** Clocks that differ by no more than this agree. */
    public static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    /** Fits a bucket name and an S3 key of 1024 bytes, and the longer keys of uploads under way. */
    public static final int MAX_KEY_BYTES = 1280;

    /** The order in which a volume lists its keys: by their UTF-8 bytes, unsigned. */
    public static final Comparator<String> KEY_ORDER =
            Comparator.comparing(key -> key.getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);

    /** Longer content of files is cut into extents, which are stored outside the Raft log. */
    public static final int MAX_INLINE_BYTES = 64 * 1024;

    /** Length of an extent, unless the content is long. */
    public static final int EXTENT_BYTES = 4 << 20;

    /** Long content has longer extents, so that 5 TiB fit into an entry, also if they are uploaded in 10,000 parts. */
    public static final int MAX_EXTENT_BYTES = 128 << 20;

    /** Encryption adds 16 bytes to each block. */
    public static final int MAX_ENCODED_EXTENT_BYTES = MAX_EXTENT_BYTES + (1 << 20);

    public static final int CHUNK_HASH_BYTES = 16;

    /** Shorter values are not deduplicated: the records would cost as much as they save. */
    public static final int MIN_CHUNK_BYTES = 512;

    /** Every block of an extent has a checksum. */
    public static final int BLOCK_BYTES = 64 * 1024;

    public static final int MAX_EXTENTS = 65_536;

    /** Extents that one command adds to a data group, moves, or joins. */
    public static final int MAX_HELD_EXTENTS = 1000;

    public static final int MAX_RELEASED_EXTENTS = 10_000;
    public static final int MAX_METADATA_BYTES = 8 * 1024;
    public static final int MAX_ATTRIBUTE_BYTES = 16 * 1024;

    /** Names the attribute with the access control list of an S3 object. */
    public static final String ACL_ATTRIBUTE = "s3.acl";

    /** Attributes with this prefix hold digests of the content. */
    public static final String DIGEST_ATTRIBUTE_PREFIX = "digest.";

    public static final int MAX_CONTENT_TYPE_BYTES = 255;
    public static final int MAX_DIGESTS = 8;

    /** Entries that one rename or copy of a directory may touch. */
    public static final int MAX_TREE_ENTRIES = 100_000;

    public static final int MAX_DELETE_TREE = 10_000;

    /** Has a hidden directory for each multipart upload. */
    public static final String UPLOADS = "\u0001s3/uploads/";

    /** Has a hidden directory for each long file that a restore from a backup has begun. */
    public static final String RESTORED_PARTS = "\u0001restore/";

    /** Name of the entry that begins an upload, in its directory. */
    public static final String UPLOAD_RECORD = "upload";

    /** Parts of a multipart upload. */
    public static final int MAX_PARTS = 10_000;

    /** Entries in the hidden directory of a multipart upload, parts that are not used included. */
    public static final int MAX_PARTS_DIRECTORY = 20_000;

    /** Size of a file composed of parts: 5 TiB, the largest S3 object. */
    public static final long MAX_COMPOSED_BYTES = 5L << 40;

    /** Top-level directories of a volume that have versioning. */
    public static final int MAX_VERSIONED_DIRECTORIES = 10_000;

    public static final int MAX_PIN_NAME = 253;

    /** Snapshots of a volume that belong to no Snapshot resource. */
    public static final int MAX_SNAPSHOTS = 1000;

    /** Keys that one command restores. */
    public static final int MAX_RESTORED_KEYS = 25_000;

    /** Entries and versions that one command moves to another volume. */
    public static final int MAX_MOVE_TREE = 1000;

    /** Keys and extents that one command copies into a clone. */
    public static final int MAX_CLONE_STEP = 10_000;

    /** Volumes from which one clone borrows. Its record lists them, and is written with each change. */
    public static final int MAX_LENDERS = 100;

    public static final int MAX_SWEEP = 10_000;

    /** Clients of a group whose results are kept for retries. */
    public static final int MAX_SESSIONS = 4096;

    /** Results kept for one client; a client has fewer requests in flight. */
    public static final int MAX_RESULTS_PER_SESSION = 8192;

    /** A value written by a transaction: it travels in the Raft log, and is stored inline. */
    public static final int MAX_VALUE_BYTES = 1 << 20;

    /** Values that one transaction writes, and values that it returns. */
    public static final int MAX_TRANSACT_BYTES = 4 << 20;

    public static final int MAX_TRANSACT_OPERATIONS = 128;
    public static final long MIN_LEASE_MS = 1000;
    public static final long MAX_LEASE_MS = 24L * 3600 * 1000;

    /** Leases of a group, as a {@code SharedLimit}. */
    public static final int MAX_LEASES = 100_000;

    /** Keys attached to one lease. They are deleted in one log entry. */
    public static final int MAX_LEASE_KEYS = 10_000;

    public static final int MAX_EXPIRE_LEASES = 1000;

    /** Bytes that one call of a mount writes. */
    public static final int MAX_MOUNT_WRITE_BYTES = 32 << 20;

    public static final int MAX_MOUNT_READ_BYTES = 128 << 20;

    /** Ranges that one call of a mount writes. */
    public static final int MAX_WRITE_RANGES = 1024;

    /** Entries that a mount renames with a directory. The group applies nothing else meanwhile. */
    public static final int MAX_MOVED_BY_MOUNT = 10_000;

    /** Names of one file. A write changes the entry of each. */
    public static final int MAX_LINKS = 1000;

    /** Changes in one batch of an exclusive mount. */
    public static final int MAX_BATCH_CHANGES = 512;

    /** Of a serialized MountRequest, without the bytes that follow it. Any one change fits; a mount must end its batches before this size. */
    public static final int MAX_MOUNT_REQUEST_BYTES = 1 << 20;

    /** Files that one deferred change writes. Their ranges must fit into the lower half of {@link #INLINE_IDS}. */
    public static final int MAX_DEFERRED_WRITES = 24;

    /** Exclusive mounts of a volume, as a {@code SharedLimit}. */
    public static final int MAX_EXCLUSIONS = 1000;

    /** Extents that one command compacts. */
    public static final int MAX_COMPACTED_EXTENTS = 10_000;

    /** Inline bytes that the answer to a read of a range carries. */
    public static final int MAX_CARRIED_BYTES = 4 << 20;

    /** Age at which an upload can no longer be committed, because its extents may have been freed as orphans. */
    public static final Duration MAX_UPLOAD_TIME = Duration.ofHours(12);

    /** The low half of an inline extent's id is below this. Other ids are random with this bit set. */
    public static final int INLINE_IDS = 65_536;

    private StoreLimits() {}

    /** Returns the default of storage.reserve-bytes: 1 GiB, at most an eighth of the disk. */
    public static long defaultReserveBytes(long capacityBytes) {
        return Math.min(1L << 30, capacityBytes / 8);
    }

    /** Whether the extent whose id has this low half is inline. */
    public static boolean isInlineId(long low) {
        return Long.compareUnsigned(low, INLINE_IDS) < 0;
    }
}
