package io.moorage.client.rpc;

import io.moorage.protocol.ByteSize;
import io.moorage.protocol.v1.RefusalDetail;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/**
 * Words the refusals of a group for users: times as dates, sizes with units, advice that names the setting. These words can change in any
 * release, unlike those of the storage nodes, which are replicated state.
 */
@NullMarked
public final class StoreMessages {
    private final RefusalDetail refusal;

    private StoreMessages(RefusalDetail refusal) {
        this.refusal = refusal;
    }

    /** @param sent the node's message, which is returned if this release has no better words for the reason */
    static String word(RefusalDetail refusal, String sent) {
        return new StoreMessages(refusal).wordOr(sent);
    }

    private String wordOr(String sent) {
        return switch (refusal.getReason()) {
            case REFUSAL_REASON_GOVERNANCE_RETENTION ->
                retained() + ": wait, or bypass governance with the S3 header x-amz-bypass-governance-retention";
            case REFUSAL_REASON_COMPLIANCE_RETENTION -> retained() + ", and nobody can change that";
            case REFUSAL_REASON_WEAKER_RETENTION ->
                retained() + ", which can be made later, and neither earlier nor of another mode";
            case REFUSAL_REASON_VOLUME_RETAINED ->
                "volume '" + text(0) + "' holds versions that are retained until " + date(1)
                        + ", and nobody can change that";
            case REFUSAL_REASON_PAST_RETENTION ->
                "the retention would end at " + date(0) + ", and it is " + date(1)
                        + " already; give a time in the future";
            case REFUSAL_REASON_BYTE_QUOTA ->
                "volume '" + text(0) + "' holds " + size(1) + " of at most " + size(2) + "; " + size(3)
                        + " more do not fit: " + quotaAdvice(text(0));
            case REFUSAL_REASON_FILE_QUOTA -> tooManyEntries("");
            case REFUSAL_REASON_ENTRY_QUOTA -> tooManyEntries(alsoCounted("directories"));
            case REFUSAL_REASON_ENTRY_QUOTA_WITH_UNNAMED ->
                tooManyEntries(alsoCounted("open files without a name, directories"));
            case REFUSAL_REASON_COMPOSED_TOO_LARGE ->
                text(0) + " would have " + size(1) + " in " + text(2) + " extents; at most " + size(3) + " and "
                        + text(4) + " extents are allowed: use fewer or smaller parts";
            case REFUSAL_REASON_TOO_MUCH_INLINE ->
                text(0) + " has " + size(1) + " in small pieces, as many appends leave them; at most " + size(2)
                        + " can be moved: download the file and store it again";
            case REFUSAL_REASON_UPLOAD_TOO_OLD ->
                "the upload was opened " + text(0) + " minutes ago, and must be completed within " + text(1)
                        + " minutes: send it again, in smaller parts";
            case REFUSAL_REASON_UPLOAD_ENDED ->
                "the part was not stored, because its upload is complete, was aborted or has expired; begin a new one";
            case REFUSAL_REASON_NOT_MOUNTABLE ->
                "volume '" + text(0) + "' is not mountable; run `moorage volume set " + text(0)
                        + " --mountable`; on Kubernetes, set `mountable` in the Volume";
            case REFUSAL_REASON_LEASE_TTL ->
                "the time to live of a lease is " + text(0) + " ms; it must be " + text(1) + " to " + text(2) + " ms";
            // This includes the reasons of a busy volume, which clients of earlier releases recognize by the node's
            // words.
            default -> sent;
        };
    }

    /** Returns the remedy for a volume whose quota of bytes is used up. */
    public static String quotaAdvice(String volume) {
        return "delete files or their noncurrent versions, abort unfinished uploads (`aws s3api list-multipart-uploads`),"
                + " or raise quota.bytes (`moorage volume set " + volume
                + " --quota SIZE`; on Kubernetes, the `size` of its claim, or else of the Volume)";
    }

    private String retained() {
        return "version " + text(0) + " of " + text(1) + " is retained until " + date(2);
    }

    private String tooManyEntries(String remark) {
        return "volume '" + text(0) + "' holds " + text(1) + " of at most " + text(2) + " entries" + remark
                + ": delete something or raise quota.entries (`moorage volume set " + text(0)
                + " --quota-entries N`; on Kubernetes, the `size` of its BucketClaim, or else the `maxEntries` of the Volume)";
    }

    private String alsoCounted(String kinds) {
        return ", and has no room for " + text(3) + " more; " + kinds + ", versions and delete markers count too";
    }

    private String text(int argument) {
        return refusal.getArguments(argument);
    }

    private String date(int argument) {
        return Instant.ofEpochMilli(Long.parseLong(text(argument))).toString();
    }

    private String size(int argument) {
        return ByteSize.format(Long.parseLong(text(argument)));
    }
}
