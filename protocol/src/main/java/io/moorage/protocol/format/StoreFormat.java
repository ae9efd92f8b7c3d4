package io.moorage.protocol.format;

import org.jspecify.annotations.NullMarked;

/**
 * Names the store formats that the code asks for by what they brought ({@code docs/development/design/upgrades.md}). A format that brought several things has
 * several names. A group has a feature if its format is at least that of the feature.
 */
@NullMarked
public final class StoreFormat {
    /** The format of an empty store. Released logs begin in it, so it cannot change. */
    public static final int FIRST = 2;

    /** A bucket is a volume: volumes have versioning and dots in their names, and keys may begin with a slash. */
    public static final int BUCKET_VOLUMES = 3;

    /** Groups store extents for each other's volumes. */
    public static final int DATA_GROUPS = 3;

    /** Short extents of a file can be joined. */
    public static final int JOINS = 4;

    /** A group can be closed to new volumes and uploads. */
    public static final int CLOSING = 4;

    /** History windows, restores, and copies and pins of earlier states. */
    public static final int EARLIER_STATES = 5;

    /** Clones, which borrow the extents of their sources. */
    public static final int CLONES = 6;

    /** Extents can be compressed, deduplicated and encrypted. */
    public static final int FORMS = 7;

    /** A group can be encrypted. */
    public static final int ENCRYPTION = 7;

    /** Extents can be in cold stores, and have read times. */
    public static final int COLD_STORES = 7;

    /** A volume can migrate to another group. */
    public static final int MIGRATION = 8;

    /** An unfinished clone is usable. */
    public static final int USABLE_CLONES = 8;

    /** Entries that are not sealed name a key of the cluster. */
    public static final int CLUSTER_KEYS = 8;

    /** A primary stops writing when its second site lags too far. */
    public static final int WRITE_LEASES = 9;

    /** A volume can replace an extent that it has borrowed by a copy of its own. */
    public static final int SEPARATION = 10;

    /** Mountable volumes, and holes in files. */
    public static final int TREES = 11;

    /** A mount notices that a file was replaced, and metadata goes with the bytes that it describes. */
    public static final int REPLACEMENT = 12;

    /** The change feed reports versions that are permanently deleted. */
    public static final int REMOVED_VERSIONS = 12;

    /** Hard links and exclusive mounts; mounts exchange names and share extents. */
    public static final int LINKS = 13;

    /** A group applies default retention and encryption, all of the quota of entries, and shares of leases. */
    public static final int RULES = 15;

    /** A group's time can go back. */
    public static final int TIME_CORRECTION = 15;

    /** The session of a mount outlasts its lease until another writer needs its directory or its locks. */
    public static final int DORMANT_SESSIONS = 15;

    /** The id of a lease of keys does not recur in another store. */
    public static final int UNIQUE_LEASES = 15;

    /** A group keeps only the latest sessions with many results. */
    public static final int LARGE_SESSIONS = 15;

    /** Open files without a name count for the quota of entries. */
    public static final int UNNAMED_QUOTA = 16;

    /** A page of a recursive delete continues after the previous one. */
    public static final int DELETE_CURSOR = 17;

    /** Joining parts can reproduce a file of a backup in a mountable volume, as a put can. */
    public static final int REPRODUCING_COMPOSE = 17;

    /** A refusal carries a reason and arguments. */
    public static final int REASONS = 18;

    /** Replicated and restored entries keep their times and locks, and a standby can delete noncurrent versions. */
    public static final int TRUE_COPIES = 18;

    /** The record of a long transaction's result leaves out the metadata of its entries. */
    public static final int SHORT_RESULTS = 19;

    /** Every member waits for its predecessor's lease when it becomes leader, so a leader may answer reads under that lease. */
    public static final int LEADER_LEASE = 20;

    /** An entry has the time of its restore, from which lifecycle rules count. */
    public static final int RESTORE_TIMES = 20;

    /** A volume keeps the result of a request with an idempotency key for ten minutes. */
    public static final int KEPT_RESULTS = 20;

    /** No other mount gets or keeps a lock on a file of an active exclusive mount. */
    public static final int EXCLUDED_LOCKS = 20;

    /** A restore is refused if it would destroy a noncurrent version, which no snapshot keeps. It leaves the new notes of a salvage. */
    public static final int GUARDED_RESTORES = 20;

    /** A part is refused if its multipart upload has ended. */
    public static final int GUARDED_PARTS = 20;

    /** A reader cannot pin an earlier state that only other readers keep. */
    public static final int UNCHAINED_READERS = 20;

    /** Only an import can write to a volume that it fills. */
    public static final int IMPORTS = 20;
    /** A copy keeps the version id of its original, and a retention that has ended. */
    public static final int KEPT_IDS = 20;

    /** The format of the last release. A group serves clients only when it has at least this format. */
    public static final int LAST_RELEASED = 19;

    /** The newest format that this build supports. */
    public static final int NEWEST = 20;

    private StoreFormat() {}
}
