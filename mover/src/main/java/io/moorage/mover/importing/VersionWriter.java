package io.moorage.mover.importing;

import com.google.protobuf.ByteString;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.backup.LongFileWriter;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.VersionSelector;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes, amends and removes single versions in the volume of an import. Thread-safe. */
@NullMarked
final class VersionWriter {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    /** Writes from this size on hold large buffers, so few run at once. The mover's other jobs need uploads too. */
    private static final int LONG_BYTES = 1 << 20;

    private final Semaphore longWrites = new Semaphore(4);
    private final Semaphore shortWrites = new Semaphore(12);

    private final VolumeStore store;
    private final CallOptions call;
    private final Supplier<ClusterKeys> keys;
    private final LongFileWriter files;

    VersionWriter(VolumeStore store, long fence, Supplier<ClusterKeys> keys) {
        this.store = store;
        this.call = CallOptions.DEFAULT.withDeadline(DEADLINE).withFence(fence);
        this.keys = keys;
        this.files = new LongFileWriter(store, call);
    }

    /**
     * Copies a version as the newest one of an entry's key.
     *
     * @param current the key's current entry. The write fails if that has changed, so an attempt that was given up cannot overtake a later one
     * @param onDone takes the number of bytes that were sent
     */
    Entry copy(
            String key, SourceVersion version, Reading reading, @Nullable Entry current, Pace pace, LongConsumer onDone)
            throws IOException {
        Semaphore turns = version.size() >= LONG_BYTES ? longWrites : shortWrites;
        int permits = version.size() > StoreLimits.MAX_INLINE_BYTES ? 1 : 0;
        try {
            turns.acquire(permits);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the import was interrupted");
        }
        try (VerifiedContent content = reading.open()) {
            Precondition original = original(version, current);
            ObjectTraits traits = content.traits();
            if (key.endsWith("/")) {
                content.rehearse();
                return store.versions()
                        .putDirectory(
                                new DirectoryOptions(
                                        key,
                                        traits.contentType(),
                                        traits.metadataItems(),
                                        attributes(content, "", true),
                                        original),
                                call)
                        .getEntry();
            }
            String keyName = keyName(traits);
            PutOptions options = new PutOptions(
                            key,
                            traits.contentType(),
                            traits.metadataItems(),
                            original,
                            () -> digests(content.passedCheck()),
                            () -> attributes(content, keyName, false),
                            traits.lock())
                    .withKeyName(keyName);
            return files.write(options, content, pace, onDone);
        } finally {
            turns.release(permits);
        }
    }

    /** Opens the content of a version when the write has its turn. */
    interface Reading {
        VerifiedContent open() throws IOException;
    }

    private static Precondition original(SourceVersion version, @Nullable Entry current) {
        Precondition.Builder original = Precondition.newBuilder()
                // The time 0 means that it is not known.
                .setOriginal(Original.newBuilder()
                        .setModifiedAtMs(version.isStandIn() ? 0 : Math.max(1, version.modifiedMs()))
                        .setVersionId(version.id()));
        return (current == null ? original.setMustNotExist(true) : original.addVersionAnyOf(current.getVersion()))
                .build();
    }

    /** The cluster's key of the same name, or else its first one, encrypts what the source has encrypted. */
    private String keyName(ObjectTraits traits) throws Unportable {
        if (traits.encryption().isEmpty()) {
            return "";
        }
        ClusterKeys known = keys.get();
        return known.find(traits.keyName()).isPresent()
                ? traits.keyName()
                : known.current()
                        .orElseThrow(() -> new Unportable(
                                "is encrypted, and the cluster has no key for SSE-S3; see `moorage status`"));
    }

    private static List<Digest> digests(EtagCheck check) {
        return check.wholeMd5().stream()
                .map(md5 -> Digest.newBuilder()
                        .setAlgorithm(ObjectRecords.MD5)
                        .setValue(ByteString.copyFrom(md5))
                        .build())
                .toList();
    }

    private static List<MetadataItem> attributes(VerifiedContent content, String keyName, boolean isDirectory) {
        List<MetadataItem> attributes = content.traits().attributes();
        EtagCheck check = content.passedCheck();
        // A directory has no digest from which its ETag could follow.
        ContentFacts facts = isDirectory && check.facts().etag().isEmpty()
                ? check.facts().withEtag(check.computedEtag())
                : check.facts();
        if (facts.isWorthStoring()) {
            attributes.add(MetadataItem.newBuilder()
                    .setName(ContentFacts.ATTRIBUTE)
                    .setValue(facts.encode())
                    .build());
        }
        if (!keyName.isEmpty()) {
            attributes.add(EntryEncryption.attribute(
                    content.traits().encryption().startsWith("aws:kms"), keyName, content.size()));
        }
        return attributes;
    }

    /** Writes a delete marker with the id and the time of a version. */
    void mark(String key, SourceVersion version, @Nullable Entry current) {
        if (key.endsWith("/")) {
            store.versions().deleteDirectoryMarker(key, original(version, current), call);
        } else {
            store.delete(key, original(version, current), call);
        }
    }

    /** Gives a version the tags, the class, the retention and the hold that it has at the source. */
    void amend(Entry entry, ObjectTraits traits, long nowMs) {
        VersionSelector selector = VersionIds.selector(VersionIds.of(entry));
        if (!traits.hasSameTagsAndClass(entry)) {
            List<String> names = List.of(ObjectRecords.TAGS, ColdPlaces.STORAGE_CLASS);
            store.versions()
                    .setAttributes(
                            entry.getKey(),
                            selector,
                            traits.attributes().stream()
                                    .filter(item -> names.contains(item.getName()))
                                    .toList(),
                            names,
                            Precondition.getDefaultInstance(),
                            call);
        }
        if (!traits.hasSameHold(entry)) {
            store.versions()
                    .setLegalHold(entry.getKey(), selector, traits.lock().getLegalHold(), call);
        }
        if (!traits.hasSameRetention(entry, nowMs)) {
            Retention.Builder retention = Retention.newBuilder();
            if (traits.lock().getRetainUntilMs() > nowMs) {
                retention
                        .setMode(traits.lock().getMode())
                        .setRetainUntilMs(traits.lock().getRetainUntilMs());
            }
            store.versions().setRetention(entry.getKey(), selector, retention.build(), true, call);
        }
    }

    /** Removes a version, also one under a hold or in GOVERNANCE mode. Returns the key's current entry afterwards. */
    @Nullable
    Entry remove(String key, String id, boolean isHeld) {
        if (isHeld) {
            store.versions().setLegalHold(key, VersionIds.selector(id), false, call);
        }
        EntryChange change = store.versions().deleteVersion(key, VersionIds.selector(id), true, call);
        return change.hasEntry() ? change.getEntry() : null;
    }

    /** Deletes the parts of long files that were never completed. */
    void discardParts() {
        files.discardAll();
    }
}
