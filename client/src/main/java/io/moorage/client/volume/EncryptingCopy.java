package io.moorage.client.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.CopiedRange;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.TreeChange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Copies a file that is older than the default encryption of its volume. A copy that shared its extents would be plain too. */
@NullMarked
final class EncryptingCopy {
    private EncryptingCopy() {}

    /** Writes the bytes of the source anew. Returns empty, and does nothing, if the source is missing or encrypted. */
    static Optional<TreeChange> ifPlain(VolumeStore store, Copy copy, CallOptions call) {
        CallOptions reading = call.withoutRequest().withConsistency(Consistency.CONSISTENCY_STRONG);
        try (EntryReader reader = store.open(copy.getFrom(), reading).orElse(null)) {
            if (reader == null || !EntryEncryption.hasPlainBytes(reader.entry())) {
                return Optional.empty();
            }
            Entry source = reader.entry();
            checkSource(copy, source);
            PutOptions options = new PutOptions(
                            copy.getTo(),
                            copy.getReplaceMetadata() ? copy.getContentType() : source.getContentType(),
                            copy.getReplaceMetadata() ? copy.getMetadataList() : source.getMetadataList(),
                            conditionOfTarget(copy, source, call),
                            source::getDigestsList,
                            () -> source.getAttributesList().stream()
                                    .filter(item -> copy.getFrom().equals(copy.getTo())
                                            || !item.getName().equals(StoreLimits.ACL_ATTRIBUTE))
                                    .toList(),
                            ObjectLock.getDefaultInstance())
                    .withPosix(source.getPosix().toBuilder()
                            .clearFileId()
                            .clearLinks()
                            .build());
            try (CopiedRange body = new CopiedRange(reader, 0, source.getSize(), call)) {
                return Optional.of(asCopy(store.put(options, body, source.getSize(), call.withAsOfVersion(0))));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static TreeChange asCopy(EntryChange put) {
        return TreeChange.newBuilder().setEntries(1).setEntry(put.getEntry()).build();
    }

    /** A copy onto itself must not undo a write that came after the source was read. */
    private static Precondition conditionOfTarget(Copy copy, Entry source, CallOptions call) {
        return copy.getFrom().equals(copy.getTo())
                        && call.asOfVersion() == 0
                        && copy.getTarget().getVersionAnyOfCount() == 0
                ? copy.getTarget().toBuilder()
                        .addVersionAnyOf(source.getVersion())
                        .build()
                : copy.getTarget();
    }

    private static void checkSource(Copy copy, Entry source) {
        Precondition condition = copy.getSource();
        if (condition.getMustNotExist()
                || condition.getVersionNoneOfList().contains(source.getVersion())
                || (condition.getVersionAnyOfCount() > 0
                        && !condition.getVersionAnyOfList().contains(source.getVersion()))) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_PRECONDITION_FAILED,
                    "'" + copy.getFrom() + "' has version " + source.getVersion()
                            + ", which the request does not allow",
                    source.getVersion(),
                    false,
                    Duration.ZERO,
                    null);
        }
    }
}
