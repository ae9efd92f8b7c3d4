package io.moorage.protocol.errors;

import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.RefusalDetail;
import io.moorage.protocol.v1.RefusalReason;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The texts of the refusals that have a reason. A log of a format before {@link StoreFormat#REASONS} keeps only the text.
 *
 * <p>These texts cannot change, because they are replicated state. To change what users read, edit {@code StoreMessages} of the client.
 */
@NullMarked
public final class FormerTexts {
    private record Text(ErrorCode code, String template) {}

    private static final Map<RefusalReason, Text> TEXTS = new EnumMap<>(RefusalReason.class);

    // spotless:off
    static {
        define(RefusalReason.REFUSAL_REASON_VOLUME_RESTORING, ErrorCode.ERROR_CODE_UNAVAILABLE,
                "volume '%s' is being restored to an earlier state; try again when that is complete");
        define(RefusalReason.REFUSAL_REASON_CLONE_COPYING, ErrorCode.ERROR_CODE_UNAVAILABLE,
                "volume '%s' is a clone whose records are still being copied, and this operation needs all of them; try again later");
        define(RefusalReason.REFUSAL_REASON_CLONE_UNFINISHED, ErrorCode.ERROR_CODE_UNAVAILABLE,
                "volume '%s' is a clone that is not complete yet; try again when it is ready");
        define(RefusalReason.REFUSAL_REASON_AWAITS_COMPACTION, ErrorCode.ERROR_CODE_CONFLICT,
                "the file would have %d extents, and at most %d are allowed; try again when it has been compacted");
        define(RefusalReason.REFUSAL_REASON_KEY_ABSENT, ErrorCode.ERROR_CODE_PRECONDITION_FAILED,
                "%s does not exist");
        define(RefusalReason.REFUSAL_REASON_GOVERNANCE_RETENTION, ErrorCode.ERROR_CODE_LOCKED,
                "version %s of %s is retained until %d ms since the epoch: wait, or bypass governance");
        define(RefusalReason.REFUSAL_REASON_COMPLIANCE_RETENTION, ErrorCode.ERROR_CODE_LOCKED,
                "version %s of %s is retained until %d ms since the epoch, and nobody can change that");
        define(RefusalReason.REFUSAL_REASON_WEAKER_RETENTION, ErrorCode.ERROR_CODE_LOCKED,
                "version %s of %s is retained until %d ms since the epoch, which can be made later, and neither earlier nor of another mode");
        define(RefusalReason.REFUSAL_REASON_VOLUME_RETAINED, ErrorCode.ERROR_CODE_LOCKED,
                "volume '%s' holds versions that are retained until %d ms since the epoch, and nobody can change that");
        define(RefusalReason.REFUSAL_REASON_PAST_RETENTION, ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                "retain_until_ms is %d, which is not after the group's time %d; give a time in the future");
        define(RefusalReason.REFUSAL_REASON_BYTE_QUOTA, ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                "volume '%s' holds %d of at most %d bytes; %d more do not fit: delete something or raise quota.bytes");
        define(RefusalReason.REFUSAL_REASON_FILE_QUOTA, ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                "volume '%s' holds %d of at most %d entries: delete something or raise quota.entries");
        define(RefusalReason.REFUSAL_REASON_ENTRY_QUOTA, ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                "volume '%s' holds %d of at most %d entries, and has no room for %d more; directories, versions and delete markers count too: delete something or raise quota.entries");
        define(RefusalReason.REFUSAL_REASON_ENTRY_QUOTA_WITH_UNNAMED, ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                "volume '%s' holds %d of at most %d entries, and has no room for %d more; open files without a name, directories, versions and delete markers count too: delete something or raise quota.entries");
        define(RefusalReason.REFUSAL_REASON_COMPOSED_TOO_LARGE, ErrorCode.ERROR_CODE_TOO_LARGE,
                "%s would have %d bytes in %d extents; at most %d bytes and %d extents are allowed");
        define(RefusalReason.REFUSAL_REASON_TOO_MUCH_INLINE, ErrorCode.ERROR_CODE_TOO_LARGE,
                "%s has %d bytes in small pieces, as many appends leave them; at most %d can be moved: download the file and store it again");
        define(RefusalReason.REFUSAL_REASON_UPLOAD_TOO_OLD, ErrorCode.ERROR_CODE_UPLOAD_EXPIRED,
                "the upload was opened %d minutes ago, and must be completed within %d: send it again, in smaller parts");
        define(RefusalReason.REFUSAL_REASON_NOT_MOUNTABLE, ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                "volume '%s' is not mountable; set spec.mountable of its Volume, or run `moorage volume set %1$s --mountable`");
        define(RefusalReason.REFUSAL_REASON_LEASE_TTL, ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                "the time to live of a lease is %d ms; it must be %d to %d");
        define(RefusalReason.REFUSAL_REASON_UPLOAD_ENDED, ErrorCode.ERROR_CODE_NOT_FOUND,
                "the upload of part %s has ended");
    }
    // spotless:on

    private FormerTexts() {}

    private static void define(RefusalReason reason, ErrorCode code, String template) {
        TEXTS.put(reason, new Text(code, template));
    }

    /** Returns a failure that callers of every release understand. refusal.proto lists the arguments of each reason. */
    public static Failure failure(RefusalReason reason, Object... arguments) {
        Text text = Objects.requireNonNull(TEXTS.get(reason), reason.name());
        RefusalDetail.Builder refusal = RefusalDetail.newBuilder().setReason(reason);
        for (Object argument : arguments) {
            refusal.addArguments(argument.toString());
        }
        return Failure.newBuilder()
                .setCode(text.code())
                .setMessage(String.format(Locale.ROOT, text.template(), arguments))
                .setRefusal(refusal)
                .build();
    }

    /** Whether an earlier operator wrote this maintenanceFailure of a ScheduledBackup for a run that only extends object locks. */
    public static boolean isOfLockExtension(String maintenanceFailure) {
        return maintenanceFailure.startsWith("object locks, if the repository has any, were not extended: ");
    }
}
