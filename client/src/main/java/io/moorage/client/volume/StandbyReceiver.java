package io.moorage.client.volume;

import com.google.common.collect.Iterables;
import com.google.common.io.ByteSource;
import com.google.common.io.ByteStreams;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.ComposeOptions;
import io.moorage.client.VersionedStore.CopyOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.WriteLeases;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.BeginRound;
import io.moorage.protocol.v1.ByteRange;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.StandbyContent;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.protocol.v1.StandbyResponse;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeUsage;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Carries out one request of the other site. Within a round each key gets one value, so a write may arrive twice. Every write carries
 * the round's fencing token, so the store refuses it after the round or after a promotion.
 */
final class StandbyReceiver {
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();
    private static final Pattern UPLOAD = Pattern.compile("[0-9a-f]{1,64}");
    private static final int PAGE = 1000;

    /** A put with fields turns runs of zeros into holes. */
    private static final Entry SPARSE_PART = Entry.newBuilder()
            .setPosix(PosixFields.newBuilder().setMode(FileModes.REGULAR))
            .build();
    /** Store format 19 refuses a retention that has ended. One that ends within this time is left out. */
    private static final Duration MIN_RETENTION = Duration.ofMinutes(1);

    private final VolumeStore store;
    private final VolumeReplication replication;
    private final StandbyRequest request;
    private final InputStream body;
    private final CallOptions fenced;

    StandbyReceiver(VolumeStore store, StandbyRequest request, InputStream body) {
        this.store = store.hidden();
        this.replication = store.replication();
        this.request = request;
        this.body = body;
        this.fenced = VolumeReplication.STRONG.withFence(request.getFence());
    }

    StandbyResponse run() throws IOException {
        try {
            return carryOut();
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_QUOTA_EXCEEDED) {
                throw e;
            }
            if (!request.getUpload().isEmpty()) {
                // The parts of a file that does not fit must not take the room of the other files.
                replication.deleteAll(uploadDirectory(), fenced);
            }
            throw full(replication.read());
        }
    }

    /** The usual advice is to delete files, which a standby refuses. */
    private static MoorageException full(Volume volume) {
        VolumeUsage usage = volume.getUsage();
        List<String> limits = new ArrayList<>();
        if (volume.getSpec().getQuotaBytes() > 0) {
            limits.add(ByteSize.format(usage.getLogicalBytes() + usage.getKeptBytes()) + " of at most "
                    + ByteSize.format(volume.getSpec().getQuotaBytes()) + " (spec.size)");
        }
        if (volume.getSpec().getQuotaEntries() > 0) {
            limits.add((usage.getEntries() + usage.getKeptVersions()) + " of at most "
                    + volume.getSpec().getQuotaEntries() + " entries (spec.maxEntries)");
        }
        return new MoorageException(
                ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                "the standby holds " + String.join(" and ", limits) + "; raise its quota"
                        + (usage.getKeptVersions() > 0 ? ", or delete or expire its noncurrent versions" : ""));
    }

    private StandbyResponse carryOut() throws IOException {
        if (request.getFence() == 0 && !request.hasGreet() && !request.hasBegin()) {
            throw invalid("fence is missing; begin a round first");
        }
        StandbyResponse.Builder response = StandbyResponse.newBuilder();
        switch (request.getOperationCase()) {
            case GREET ->
                response.setState(RoleChanges.forPeer(
                                replication.update(own -> RoleChanges.observe(own, request.getGreet()))))
                        .setKnowsUnsent(true)
                        .setKeepsOriginals(true)
                        .setEncrypted(replication.read().getSpec().getForm().getKeyGeneration() > 0)
                        .setKnowsKeyNames(true)
                        .setKnowsPosixFields(true)
                        .setKnowsHardLinks(true);
            case BEGIN -> response.setState(begin(request.getBegin()));
            case ADVANCE ->
                replication.set(inRound(replication.read(), request.getAdvance())
                        .setIncoming(request.getAdvance())
                        .build());
            case COMMIT -> commit(request.getCommit());
            case PUT -> put(visible(request.getPut().getKey()), request.getPut());
            case DELETE -> delete(visible(request.getDelete()));
            case MEASURE_UPLOAD -> response.setUploadedBytes(size(parts()));
            case PUT_PART ->
                put(partKey(request.getPutPart()), request.getSparse() ? SPARSE_PART : Entry.getDefaultInstance());
            case PUT_ROOT -> store.mounts().putRoot(request.getPutRoot(), fenced);
            case COMPLETE_UPLOAD -> complete(request.getCompleteUpload());
            case OPERATION_NOT_SET ->
                throw invalid("the request has no operation that this version knows; upgrade this site");
        }
        return response.build();
    }

    private ReplicationState begin(BeginRound begin) {
        if (begin.getSender().getLineage() == 0
                || begin.getRound().getCheckpoint().getId() == 0) {
            throw invalid("sender.lineage and round.checkpoint.id must not be 0");
        }
        Volume volume = replication.read();
        return replication.set(
                RoleChanges.begin(volume.getReplication(), volume.getUsage().getEntries() == 0, begin));
    }

    private ReplicationState.Builder inRound(Volume volume, ReplicationRound round) {
        ReplicationState own = volume.getReplication();
        if (own.getRole() != SiteRole.SITE_ROLE_STANDBY
                || own.getFence() != request.getFence()
                || !RoleChanges.isSameRound(own.getIncoming(), round)) {
            throw RoleChanges.conflict("has changed its role or begun another round");
        }
        return own.toBuilder();
    }

    private void commit(ReplicationRound round) {
        Volume volume = replication.read();
        ReplicationState.Builder next = inRound(volume, round);
        if (volume.getUsage().getHiddenEntries() > 0) {
            replication.deleteAll(VolumeReplication.UPLOADS, fenced);
        }
        replication.set(WriteLeases.commit(
                        next, round.getCheckpoint().toBuilder().clearVersion().build())
                .clearIncoming()
                .setFence(RoleChanges.newId())
                .build());
    }

    private void put(String key, Entry entry) throws IOException {
        if (key.endsWith("/")) {
            store.versions()
                    .putDirectory(
                            new DirectoryOptions(
                                    key,
                                    entry.getContentType(),
                                    entry.getMetadataList(),
                                    entry.getAttributesList(),
                                    reproducing(entry),
                                    entry.getPosix()),
                            fenced);
        } else if (request.getContent().getBaseKey().isEmpty()) {
            putBody(key, entry);
        } else {
            copyFromBase(key, entry);
        }
    }

    private void putBody(String key, Entry entry) throws IOException {
        long length = request.getContent().getLength();
        if (length < 0) {
            throw invalid("content.length is " + Long.toUnsignedString(length) + "; send the file in parts");
        }
        boolean isHole = request.getContent().getHole();
        if (isHole && length > StoreLimits.MAX_COMPOSED_BYTES) {
            throw invalid("content.length is " + length + "; a hole has at most 5 TiB");
        }
        CheckedInputStream checked = new CheckedInputStream(ByteStreams.limit(body, length), new CRC32C());
        InputStream content = isHole ? zeros(length) : checked;
        Supplier<List<Digest>> verifiedDigests = () -> {
            if (!isHole) {
                verify((int) checked.getChecksum().getValue());
            }
            return entry.getDigestsList();
        };
        String keyName =
                request.hasPutPart() ? request.getKeyName() : EntryEncryption.keyName(entry.getAttributesList());
        store.put(
                new PutOptions(
                                key,
                                entry.getContentType(),
                                entry.getMetadataList(),
                                reproducing(entry),
                                verifiedDigests,
                                entry::getAttributesList,
                                lock(entry))
                        .withKeyName(keyName)
                        .withPosix(FileModes.portable(entry.getPosix())),
                content,
                length,
                fenced);
    }

    private static InputStream zeros(long length) throws IOException {
        byte[] block = new byte[StoreLimits.BLOCK_BYTES];
        return ByteSource.concat(Iterables.cycle(ByteSource.wrap(block)))
                .slice(0, length)
                .openStream();
    }

    private void verify(int crc32c) {
        try {
            if (new DataInputStream(body).readInt() != crc32c || body.read() >= 0) {
                throw invalid("the content does not match its checksum; send it again");
            }
        } catch (IOException e) {
            throw invalid("the content ends without its checksum; send it again");
        }
    }

    private void copyFromBase(String key, Entry entry) {
        StandbyContent content = request.getContent();
        store.versions()
                .copy(
                        new CopyOptions(
                                visible(content.getBaseKey()),
                                VersionedStore.newest(),
                                Optional.of(ByteRange.newBuilder()
                                        .setLength(content.getLength())
                                        .build()),
                                key,
                                Optional.of(
                                        new CopyOptions.UserMetadata(entry.getContentType(), entry.getMetadataList())),
                                Optional.of(entry.getAttributesList()),
                                entry.getDigestsList(),
                                lock(entry),
                                ALWAYS,
                                reproducing(entry),
                                FileModes.portable(entry.getPosix())),
                        fenced.withAsOfVersion(content.getBaseVersion()));
    }

    private void delete(String key) {
        Precondition marker = request.hasDeleteMarker() ? reproducing(request.getDeleteMarker()) : ALWAYS;
        if (key.endsWith("/")) {
            store.versions().deleteDirectoryMarker(key, marker, fenced);
        } else {
            store.delete(key, marker, fenced);
        }
    }

    private void complete(Entry entry) {
        List<Entry> stored = parts();
        if (size(stored) != entry.getSize()) {
            throw RoleChanges.conflict(
                    "has " + size(stored) + " of the " + entry.getSize() + " bytes of '" + entry.getKey() + "'");
        }
        String directory = uploadDirectory();
        List<Part> parts = stored.stream()
                .map(part -> Part.newBuilder()
                        .setName(part.getKey().substring(directory.length()))
                        .setVersion(part.getVersion())
                        .build())
                .toList();
        store.versions()
                .compose(
                        new ComposeOptions(
                                visible(entry.getKey()),
                                directory,
                                parts,
                                entry.getContentType(),
                                entry.getMetadataList(),
                                entry.getAttributesList(),
                                entry.getDigestsList(),
                                lock(entry),
                                reproducing(entry),
                                FileModes.portable(entry.getPosix())),
                        fenced);
    }

    /** Returns the parts of the upload that follow each other without a gap from offset 0. */
    private List<Entry> parts() {
        List<Entry> parts = new ArrayList<>();
        long offset = 0;
        ListResponse page = ListResponse.getDefaultInstance();
        do {
            page = store.list(uploadDirectory(), "", page.getNextStartAfter(), PAGE, fenced);
            for (Entry part : page.getEntriesList()) {
                if (part.getKey().equals(partKey(offset))) {
                    parts.add(part);
                    offset += part.getSize();
                }
            }
        } while (page.getTruncated() && parts.size() <= StoreLimits.MAX_PARTS);
        return parts;
    }

    private static long size(List<Entry> parts) {
        return parts.stream().mapToLong(Entry::getSize).sum();
    }

    private String partKey(long offset) {
        return uploadDirectory() + HexFormat.of().toHexDigits(offset);
    }

    private String uploadDirectory() {
        if (!UPLOAD.matcher(request.getUpload()).matches()) {
            throw invalid("upload must have 1 to 64 hexadecimal digits");
        }
        return VolumeReplication.UPLOADS + request.getUpload() + "/";
    }

    /** Keeps the version id and the times of an entry, and makes a file a hard link of those that are its links on the other site. */
    private static Precondition reproducing(Entry entry) {
        return Precondition.newBuilder()
                .setOriginal(Original.newBuilder()
                        .setVersionId(VersionIds.of(entry))
                        .setCreatedAtMs(entry.getCreatedAtMs())
                        .setModifiedAtMs(entry.getModifiedAtMs())
                        .setRestoredAtMs(entry.getRestoredAtMs()))
                .setLinkTag(FileModes.linkTag(entry.getPosix()))
                .build();
    }

    /** Returns the lock to store. Without versioning, a locked entry would block every later change of its key. */
    private ObjectLock lock(Entry entry) {
        ObjectLock.Builder lock = entry.getLock().toBuilder();
        if (lock.getRetainUntilMs() < System.currentTimeMillis() + MIN_RETENTION.toMillis()) {
            lock.clearMode().clearRetainUntilMs();
        }
        boolean isLocked = lock.getLegalHold() || lock.getRetainUntilMs() != 0;
        if (isLocked && replication.read().getSpec().getVersioning() != VersioningState.VERSIONING_STATE_ENABLED) {
            throw RoleChanges.conflict(
                    "cannot keep object locks; set spec.versioning and spec.objectLock there as on the primary");
        }
        return lock.build();
    }

    private static String visible(String key) {
        if (key.startsWith("\u0001")) {
            throw invalid("a key begins with U+0001; hidden keys are not replicated");
        }
        return key;
    }

    private static MoorageException invalid(String message) {
        return new MoorageException(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, message);
    }
}
