package io.moorage.mover.importing;

import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.client.MoorageException;
import io.moorage.mover.importing.BucketPass.PassContext;
import io.moorage.mover.importing.SourceObjects.ChangedMeanwhile;
import io.moorage.mover.importing.SourceObjects.SourceHead;
import io.moorage.mover.importing.VerifiedContent.WrongBytes;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RetentionMode;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes the versions of one key equal to those of the source. Not thread-safe.
 *
 * <p>Versions can only be written oldest first. So it keeps the stored ones up to the first that differs or is missing, removes those after
 * it, and writes the rest. It stops at a version that cannot be copied, and never leaves a gap. If the user skips that version, a delete
 * marker takes its id, so that no older content becomes the current one.
 *
 * <p>Versions that the source no longer lists stay. {@link BucketPass} deletes them when the whole listing has succeeded.
 */
@NullMarked
final class KeyCopy {
    private final PassContext context;
    private final List<SourceVersion> wanted;

    /** Into {@link #wanted}, by id. */
    private final Map<String, Integer> indexes = new HashMap<>();

    /** The key of the entries, which differs from that of the source under a renamed prefix, and for some keys that end with a slash. */
    private final String key;

    /** The stored versions that the source lists too, oldest first. */
    private final List<Entry> kept = new ArrayList<>();

    private final List<Entry> unlisted = new ArrayList<>();

    /** A null version whose key the source has written again, and the versions in the other form of a key that ends with a slash. */
    private final List<Entry> outdated = new ArrayList<>();

    private final PassTally tally;
    private @Nullable Entry current;
    private boolean hasChanged;

    /** @param stored oldest first, like {@code wanted} */
    KeyCopy(PassContext context, String targetKey, List<SourceVersion> wanted, List<Entry> stored, PassTally tally) {
        this.context = context;
        this.wanted = wanted;
        this.tally = tally;
        // The store keeps a key that ends with a slash as a directory, which has neither content nor lock.
        boolean needsFile = targetKey.endsWith("/")
                && (context.bucket().getLocking() || wanted.stream().anyMatch(version -> version.size() > 0));
        this.key = needsFile ? targetKey + ObjectRecords.CONTENT_OF_DIRECTORY : targetKey;
        wanted.forEach(version -> indexes.put(version.id(), indexes.size()));
        for (Entry entry : stored) {
            SourceVersion listed = indexes.containsKey(VersionIds.of(entry)) ? wanted.get(indexOf(entry)) : null;
            if (listed == null) {
                unlisted.add(entry);
            } else if (!entry.getKey().equals(key) || (listed.isNull() && !hasSameTime(entry, listed))) {
                outdated.add(entry);
            } else {
                kept.add(entry);
            }
            if (entry.getKey().equals(key)) {
                current = ObjectRecords.isDeleteMarker(entry) ? null : entry;
            }
        }
    }

    /** Returns the stored versions that the listing lacks. */
    List<Entry> unlisted() {
        return unlisted;
    }

    /** Whether the listing shows that nothing is to be done. */
    boolean isEqual() {
        if (!outdated.isEmpty() || kept.size() != wanted.size()) {
            return false;
        }
        for (int i = 0; i < kept.size(); i++) {
            if (!isEqualByListing(kept.get(i), wanted.get(i))) {
                return false;
            }
        }
        return true;
    }

    private boolean isEqualByListing(Entry entry, SourceVersion version) {
        if (!isSameVersion(entry, version) || ObjectRecords.isDeleteMarker(entry) != version.isMarker()) {
            return false;
        }
        if (version.isMarker()) {
            return true;
        }
        if (!hasSameContent(entry, version, version.etag())) {
            return false;
        }
        if (version.details().isEmpty()) {
            return !context.isThorough();
        }
        try {
            ObjectTraits listed = ObjectTraits.of(
                    version.details().get().headers(), version.details().get().tags());
            return listed.hasSameFixedParts(entry, true) && listed.hasSameChangingParts(entry, context.nowMs());
        } catch (Unportable e) {
            return false;
        }
    }

    private static boolean isSameVersion(Entry entry, SourceVersion version) {
        return VersionIds.of(entry).equals(version.id()) && hasSameTime(entry, version);
    }

    private static boolean hasSameTime(Entry entry, SourceVersion version) {
        return version.isStandIn() || entry.getModifiedAtMs() == Math.max(1, version.modifiedMs());
    }

    private static boolean hasSameContent(Entry entry, SourceVersion version, String etag) {
        return EntryEncryption.plainSize(entry) == version.size()
                && ContentFacts.storedEtag(entry).equals(Optional.of(etag));
    }

    /** Does the work, and counts its outcome. Throws only what concerns more than this key. */
    void run(VersionWriter writer) throws InterruptedIOException {
        try {
            int equal = 0;
            while (equal < kept.size() && keepsOrSkips(writer, kept.get(equal), wanted.get(equal))) {
                equal++;
            }
            for (SourceVersion version : wanted.subList(makeWay(writer, equal), wanted.size())) {
                append(writer, version);
            }
        } catch (IOException e) {
            if (isExpectedChange(e)) {
                hasChanged = true;
            } else {
                report(e);
            }
        } catch (MoorageException e) {
            switch (e.code()) {
                case ERROR_CODE_PRECONDITION_FAILED, ERROR_CODE_ALREADY_EXISTS, ERROR_CODE_NOT_FOUND ->
                    hasChanged = true;
                case ERROR_CODE_LOCKED, ERROR_CODE_INVALID_ARGUMENT ->
                    report(new Unportable("cannot be made equal: " + e.getMessage()));
                default -> throw e;
            }
        }
        tally.countChange(hasChanged);
    }

    /** A copy that cannot be compared stays if the user skips that. */
    private boolean keepsOrSkips(VersionWriter writer, Entry entry, SourceVersion version) throws IOException {
        try {
            return keeps(writer, entry, version);
        } catch (IOException e) {
            skipOrThrow(e);
            return true;
        }
    }

    /**
     * Removes the kept versions from one on, unless one with good content could not be written again.
     *
     * @return the index of the first version to write
     */
    private int makeWay(VersionWriter writer, int first) throws IOException {
        List<Entry> doomed = kept.subList(first, kept.size());
        try {
            for (Entry entry : doomed) {
                SourceVersion version = wanted.get(indexOf(entry));
                if (isSameVersion(entry, version) && hasSameContent(entry, version, version.etag())) {
                    try (VerifiedContent content = open(version)) {
                        content.rehearse();
                    }
                }
            }
            removeFrom(writer, first);
            return first;
        } catch (IOException e) {
            skipOrThrow(e);
            for (Entry entry : doomed) {
                keepsOrSkips(writer, entry, wanted.get(indexOf(entry)));
            }
            return doomed.stream().mapToInt(entry -> indexOf(entry) + 1).max().orElse(first);
        }
    }

    private int indexOf(Entry entry) {
        return Objects.requireNonNull(indexes.get(VersionIds.of(entry)));
    }

    /** Returns whether a stored version can stay, and amends it if so. */
    private boolean keeps(VersionWriter writer, Entry entry, SourceVersion version) throws IOException {
        if (isEqualByListing(entry, version)) {
            return true;
        }
        // SeaweedFS gives a version another time and content type when its lock changes.
        boolean isPermanent = isInCompliance(entry)
                && !version.isNull()
                && VersionIds.of(entry).equals(version.id());
        if (!(isPermanent || isSameVersion(entry, version)) || version.isMarker()) {
            return false;
        }
        if (ObjectRecords.isDeleteMarker(entry)) {
            // The marker for a skipped version stays for as long as this fails.
            try (VerifiedContent content = open(version)) {
                content.rehearse();
                return false;
            }
        }
        SourceHead head = context.objects()
                .head(version, context.isThorough() || version.details().isPresent());
        if (!hasSameContent(entry, version, head.etag())
                || !(isPermanent || head.traits().hasSameFixedParts(entry, false))) {
            return false;
        }
        if (!head.traits().hasSameChangingParts(entry, context.nowMs())) {
            try {
                writer.amend(entry, head.traits(), context.nowMs());
                hasChanged = true;
            } catch (MoorageException e) {
                if (e.code() == ErrorCode.ERROR_CODE_LOCKED) {
                    throw new Unportable("has a weaker lock than its copy: " + e.getMessage());
                }
                throw e;
            }
        }
        return true;
    }

    private void removeFrom(VersionWriter writer, int first) throws Unportable {
        List<Entry> doomed = new ArrayList<>(kept.subList(first, kept.size()).reversed());
        // A new null version replaces the outdated one in the same command, unless that is locked.
        outdated.stream()
                .filter(entry -> !entry.getKey().equals(key) || entry.hasLock())
                .forEach(doomed::add);
        for (Entry entry : doomed) {
            if (isInCompliance(entry)) {
                throw new Unportable("differs from its copy, whose version " + VersionIds.of(entry)
                        + " is locked in COMPLIANCE mode");
            }
        }
        for (Entry entry : doomed) {
            remove(writer, entry);
        }
    }

    private boolean isInCompliance(Entry entry) {
        return entry.getLock().getMode() == RetentionMode.RETENTION_MODE_COMPLIANCE
                && entry.getLock().getRetainUntilMs() > context.nowMs();
    }

    private void remove(VersionWriter writer, Entry entry) {
        hasChanged = true;
        Entry next = writer.remove(
                entry.getKey(), VersionIds.of(entry), entry.getLock().getLegalHold());
        if (entry.getKey().equals(key)) {
            current = next;
        }
    }

    private void append(VersionWriter writer, SourceVersion version) throws IOException {
        if (!version.isMarker()) {
            try {
                current = copy(writer, version);
                hasChanged = true;
                return;
            } catch (IOException e) {
                skipOrThrow(e);
            }
            if (!context.bucket().getVersioned()) {
                // The outdated content must not pass for the skipped one.
                outdated.forEach(entry -> remove(writer, entry));
                return;
            }
        }
        writer.mark(key, version, current);
        current = null;
        hasChanged = true;
    }

    /** Bytes that were damaged on their way are right at the second attempt. */
    private Entry copy(VersionWriter writer, SourceVersion version) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return writer.copy(key, version, () -> open(version), current, context.pace(), tally::countSent);
            } catch (WrongBytes e) {
                if (attempt > 1) {
                    throw e;
                }
            } catch (MoorageException e) {
                switch (e.code()) {
                    case ERROR_CODE_INVALID_ARGUMENT, ERROR_CODE_TOO_LARGE ->
                        throw new Unportable("is refused: " + e.getMessage());
                    default -> throw e;
                }
            }
        }
    }

    private VerifiedContent open(SourceVersion version) throws IOException {
        boolean acceptsOtherEtag = tally.skips(context.idOf("etag", version.key()));
        return new VerifiedContent(
                context.objects(),
                version,
                context.isThorough() && version.details().isEmpty(),
                acceptsOtherEtag,
                context.pace());
    }

    /** Reports a failure that the user skips, and throws any other. */
    private void skipOrThrow(IOException failure) throws IOException {
        if (isExpectedChange(failure) || Thread.currentThread().isInterrupted() || !tally.skips(idOf(failure))) {
            throw failure;
        }
        report(failure);
    }

    private boolean isExpectedChange(IOException failure) {
        return failure instanceof ChangedMeanwhile && !context.isFinishing();
    }

    private String idOf(IOException failure) {
        return context.idOf(
                isLasting(failure) ? "object" : PassTally.UNREADABLE,
                wanted.getFirst().key());
    }

    private static boolean isLasting(IOException failure) {
        return failure instanceof Unportable || failure instanceof WrongBytes;
    }

    private void report(IOException failure) throws InterruptedIOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the import was interrupted");
        }
        tally.add(idOf(failure), (isLasting(failure) ? "the object " : "") + Reasons.of(failure));
    }

    /** For a plan: reports what the headers of the versions show to be in the way. */
    void inspect() throws InterruptedIOException {
        try {
            for (SourceVersion version : wanted) {
                if (version.details().isPresent()) {
                    ObjectTraits.of(version.details().get().headers(), Map.of());
                } else if (!version.isMarker()) {
                    context.objects().head(version, false);
                }
            }
        } catch (Unportable e) {
            report(e);
        } catch (IOException e) {
            // The copy meets the failure again if it lasts.
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("the import was interrupted");
            }
        }
    }
}
