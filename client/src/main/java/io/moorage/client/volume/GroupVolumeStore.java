package io.moorage.client.volume;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.io.CountingInputStream;
import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.ComposeOptions;
import io.moorage.client.VersionedStore.CopyOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.VolumeRef;
import io.moorage.client.pins.OpenRead;
import io.moorage.client.pins.PinManager;
import io.moorage.client.pins.ReaderPins;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.client.transfer.ContentReader;
import io.moorage.client.transfer.ContentWriter;
import io.moorage.client.transfer.ContentWriter.Cutting;
import io.moorage.client.transfer.ContentWriter.FilePart;
import io.moorage.client.transfer.ExtentJoiner;
import io.moorage.client.transfer.StoredReader;
import io.moorage.client.volume.VolumeStore.UnreadableEntries;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Compose;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CopyAsOf;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.DeleteVersion;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListRequest;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ListVersionsRequest;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RemoveDirectory;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.SetAttributes;
import io.moorage.protocol.v1.SetLock;
import io.moorage.protocol.v1.StatRequest;
import io.moorage.protocol.v1.StatResponse;
import io.moorage.protocol.v1.TreeChange;
import io.moorage.protocol.v1.VersionSelector;
import java.io.IOException;
import java.io.InputStream;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@link VolumeStore} and {@link VersionedStore} by commands and reads of the volume's home group.
 *
 * @param showsHidden keys may begin with U+0001
 */
record GroupVolumeStore(
        VolumeRef volume,
        GroupCalls calls,
        ExtentCalls extents,
        GroupDirectory directory,
        NodeChannels channels,
        ContentWriter writer,
        ExtentJoiner joiner,
        PinManager pins,
        RecentFiles recentFiles,
        boolean showsHidden)
        implements VolumeStore, VersionedStore {
    /** The record of a large file has thousands of extents. All its readers share one copy. */
    private static final Interner<Entry> LONG_ENTRIES = Interners.newWeakInterner();

    private static final int MAX_UNSHARED_EXTENTS = 32;

    @Override
    public VersionedStore versions() {
        return this;
    }

    @Override
    public VolumeHistory history() {
        return new VolumeHistory(this, calls);
    }

    @Override
    public FileBatches batches() {
        return new FileBatches(this, calls);
    }

    @Override
    public VolumeMounts mounts() {
        return new VolumeMounts(this, CallOptions.DEFAULT);
    }

    @Override
    public VolumeReplication replication() {
        return new VolumeReplication(this, calls);
    }

    @Override
    public VolumeStore hidden() {
        return new GroupVolumeStore(
                volume, calls, extents, directory, channels, writer, joiner, pins, recentFiles, true);
    }

    @Override
    public EntryChange put(PutOptions options, InputStream body, long length, CallOptions call) throws IOException {
        CallOptions effective = effective(call);
        FilePart part = new FilePart(
                options.contentType(), options.position(), options.keyName(), cutting(options.posix(), length));
        UploadQuota.Write write = admitted -> writer.write(
                volume,
                part,
                admitted,
                length,
                effective,
                content -> change(Command.newBuilder().setPut(command(options, content)), effective));
        return new UploadQuota(this, options.key(), /* isAppend= */ false, effective).guard(body, length, write);
    }

    private static Cutting cutting(PosixFields fields, long length) {
        if (FileModes.isLinkTarget(fields, length)) {
            return Cutting.LINK_TARGET;
        }
        return isGiven(fields) ? Cutting.SPARSE : Cutting.BY_LENGTH;
    }

    /** Whether the default encryption of the volume applies to new bytes. */
    boolean encryptsByDefault(CallOptions call) {
        return !writer.defaultKeyName(volume, effective(call.withAsOfVersion(0)))
                .isEmpty();
    }

    static Put.Builder command(PutOptions options, Content content) {
        Put.Builder put = Put.newBuilder()
                .setKey(options.key())
                .setContent(content)
                .setContentType(options.contentType())
                .addAllMetadata(sorted(options.metadata()))
                .addAllDigests(options.digests().get())
                .addAllAttributes(sorted(options.attributes().get()))
                .setPrecondition(options.precondition());
        if (!options.lock().equals(ObjectLock.getDefaultInstance())) {
            put.setLock(options.lock());
        }
        return isGiven(options.posix()) ? put.setPosix(options.posix()) : put;
    }

    private static boolean isGiven(PosixFields fields) {
        return fields.getMode() != 0;
    }

    @Override
    public EntryChange append(
            String key, String contentType, Precondition precondition, InputStream body, long length, CallOptions call)
            throws IOException {
        CallOptions effective = effective(call);
        Precondition guarded = guardEncryption(key, precondition, effective);
        String keyName = EntryEncryption.keyName(List.of(guarded.getHasAttribute()));
        Append.Builder append =
                Append.newBuilder().setKey(key).setContentType(contentType).setPrecondition(guarded);
        boolean isEncrypted = encryptsByDefault(call);
        CountingInputStream counted = new CountingInputStream(body);
        UploadQuota.Write write = admitted -> writer.write(
                volume,
                new FilePart(contentType, FilePart.APPENDED, keyName),
                admitted,
                length,
                effective,
                content -> change(Command.newBuilder().setAppend(append.setContent(content)), effective));
        EntryChange change = new UploadQuota(this, key, /* isAppend= */ true, effective).guard(counted, length, write);
        joiner.appended(
                volume,
                change.getEntry().getSize(),
                counted.getCount(),
                !keyName.isEmpty() || isEncrypted,
                () -> open(key, CallOptions.DEFAULT),
                join -> submit(Command.newBuilder().setJoinExtents(join), CallOptions.DEFAULT));
        return change;
    }

    /** Makes an append fail unless its bytes are encrypted as those of the entry are. Sealed entries take no appends. */
    private Precondition guardEncryption(String key, Precondition precondition, CallOptions call) {
        if (precondition.hasHasAttribute()) {
            return precondition;
        }
        // Clusters without keys are spared this read.
        List<MetadataItem> attributes = channels.clusterKeys().current().isEmpty()
                ? List.of()
                : stat(key, call.withConsistency(Consistency.CONSISTENCY_QUORUM))
                        .map(Entry::getAttributesList)
                        .orElse(List.of());
        return EntryEncryption.keyName(attributes).isEmpty()
                ? precondition.toBuilder()
                        .setLacksAttribute(EntryEncryption.ATTRIBUTE)
                        .build()
                : precondition.toBuilder()
                        .setHasAttribute(EntryEncryption.find(attributes).orElseThrow())
                        .build();
    }

    @Override
    public Optional<Entry> stat(String key, CallOptions call) {
        return find(key, VersionedStore.newest(), call).entry();
    }

    @Override
    public Found find(String key, VersionSelector version, CallOptions call) {
        StatResponse response = read(key, version, true, call);
        return new Found(
                response.hasEntry() ? Optional.of(response.getEntry()) : Optional.empty(),
                response.hasDeleteMarker() ? Optional.of(response.getDeleteMarker()) : Optional.empty());
    }

    @Override
    public Optional<EntryReader> open(String key, CallOptions call) {
        return open(key, VersionedStore.newest(), call);
    }

    @Override
    public Optional<EntryReader> open(String key, VersionSelector version, CallOptions call) {
        StatResponse response = read(key, version, false, call);
        ReaderPins.Held pin = needsPinAtOnce(response) ? tryPin(response.getEntry(), call) : null;
        try {
            if (pin != null && call.asOfVersion() == 0 && pin.version() > response.getAppliedVersion()) {
                // The entry may have been replaced before the pin was made.
                boolean isNewest = version.equals(VersionedStore.newest());
                response = read(key, version, false, isNewest ? call.withAsOfVersion(pin.version()) : call);
            }
            if (!response.hasEntry()) {
                return Optional.empty();
            }
            EntryReader reader = reader(key, response, pin, call);
            pin = null;
            return Optional.of(reader);
        } finally {
            if (pin != null) {
                pin.release();
            }
        }
    }

    /** @param pin null if there is none yet; otherwise the reader releases it */
    private EntryReader reader(String key, StatResponse response, ReaderPins.Held pin, CallOptions call) {
        Entry entry = response.getEntry().getExtentsCount() > MAX_UNSHARED_EXTENTS
                ? LONG_ENTRIES.intern(response.getEntry())
                : response.getEntry();
        StoredReader stored = new StoredReader(volume, entry.getVersion(), call.user(), directory, channels);
        if (pin == null && inlineBytes(response).size() == entry.getExtentsCount()) {
            return new ContentReader(entry, inlineBytes(response), stored);
        }
        OpenRead read = pins.protect(
                volume,
                entry,
                call.asOfVersion(),
                pin,
                (version, asOf, metadataOnly) -> read(key, version, metadataOnly, call.withAsOfVersion(asOf))
                        .getEntry());
        return new ContentReader(entry, inlineBytes(response), stored, read::locate, read::close);
    }

    private static List<ByteString> inlineBytes(StatResponse response) {
        return response.hasContent() ? List.of(response.getContent()) : response.getInlineBytesList();
    }

    /**
     * Whether an entry has bytes that only a pin can keep: cold ones, and inline ones that did not come along. Any change of the entry
     * frees the latter at once.
     */
    private static boolean needsPinAtOnce(StatResponse response) {
        Entry entry = response.getEntry();
        return entry.getColdBytes() > 0
                || entry.getExtentsList().stream().filter(Extent::getInline).count()
                        > inlineBytes(response).size();
    }

    /** Pins a state that has an entry. Returns null if that fails, or if only a snapshot or a backup keeps the state anyway. */
    private ReaderPins.Held tryPin(Entry entry, CallOptions call) {
        try {
            return call.asOfVersion() == 0 || hasHistoryWindow(call)
                    ? pins.share(volume, entry, call.asOfVersion())
                    : null;
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_COMPACTED) {
                throw e;
            }
            // Entries must stay readable when nothing can be written. A long read tries again.
            return null;
        }
    }

    private boolean hasHistoryWindow(CallOptions call) {
        ListVolumesRequest.Builder request = ListVolumesRequest.newBuilder().setId(volume.id());
        return calls.listVolumes(volume.group(), request, effective(call.withAsOfVersion(0))).getVolumesList().stream()
                .anyMatch(each -> each.hasHistoryHorizon());
    }

    private StatResponse read(String key, VersionSelector version, boolean metadataOnly, CallOptions call) {
        StatRequest.Builder request = StatRequest.newBuilder()
                .setVolumeId(volume.id())
                .setKey(key)
                .setVersion(version)
                .setHidden(showsHidden)
                .setMetadataOnly(metadataOnly);
        return calls.stat(volume.group(), request, effective(call));
    }

    @Override
    public EntryChange delete(String key, Precondition precondition, CallOptions call) {
        Delete.Builder delete = Delete.newBuilder().setKey(key).setPrecondition(precondition);
        return change(Command.newBuilder().setDelete(delete), call);
    }

    @Override
    public TreeChange deleteTree(String prefix, ByteString startAfter, int limit, CallOptions call) {
        DeleteTree.Builder delete = DeleteTree.newBuilder()
                .setPrefix(prefix)
                .setStartAfter(startAfter)
                .setLimit(limit);
        return submit(Command.newBuilder().setDeleteTree(delete), call).getTree();
    }

    @Override
    public TreeChange rename(String from, String to, Precondition source, Precondition target, CallOptions call) {
        new LostSourceGuard(this).checkRename(from, to, target, call);
        Rename.Builder rename =
                Rename.newBuilder().setFrom(from).setTo(to).setSource(source).setTarget(target);
        return submit(Command.newBuilder().setRename(rename), call).getTree();
    }

    @Override
    public TreeChange copy(
            String from,
            String to,
            Precondition source,
            Precondition target,
            String contentType,
            List<MetadataItem> metadata,
            CallOptions call) {
        Copy.Builder copy =
                Copy.newBuilder().setFrom(from).setTo(to).setSource(source).setTarget(target);
        if (metadata != null) {
            copy.setReplaceMetadata(true).setContentType(contentType).addAllMetadata(sorted(metadata));
        }
        Optional<TreeChange> encrypted = !from.endsWith("/") && encryptsByDefault(call)
                ? EncryptingCopy.ifPlain(this, copy.build(), call)
                : Optional.empty();
        return encrypted.orElseGet(() -> copy(copy, call));
    }

    @Override
    public EntryChange makeDirectory(
            String key, List<MetadataItem> metadata, Precondition precondition, CallOptions call) {
        return putDirectory(new DirectoryOptions(key, "", metadata, List.of(), precondition), call);
    }

    @Override
    public EntryChange removeDirectory(String key, Precondition precondition, CallOptions call) {
        RemoveDirectory.Builder remove =
                RemoveDirectory.newBuilder().setKey(key).setPrecondition(precondition);
        return change(Command.newBuilder().setRemoveDirectory(remove), call);
    }

    @Override
    public UnreadableEntries unreadable(String startAfter) {
        return new UnreadableSearch(volume, calls, extents, directory.presentSnapshot(), channels::clusterKeys)
                .after(startAfter);
    }

    @Override
    public ListResponse list(String prefix, String delimiter, String startAfter, int limit, CallOptions call) {
        ListRequest.Builder request = ListRequest.newBuilder()
                .setVolumeId(volume.id())
                .setPrefix(prefix)
                .setDelimiter(delimiter)
                .setStartAfter(startAfter)
                .setLimit(limit)
                .setHidden(showsHidden);
        return calls.list(volume.group(), request, effective(call));
    }

    @Override
    public ListVersionsResponse listVersions(VersionListing listing, CallOptions call) {
        ListVersionsRequest.Builder request = ListVersionsRequest.newBuilder()
                .setVolumeId(volume.id())
                .setPrefix(listing.prefix())
                .setDelimiter(listing.delimiter())
                .setKeyMarker(listing.keyMarker())
                .setVersionMarker(listing.versionMarker())
                .setVersionIdMarker(listing.versionIdMarker())
                .setLimit(listing.limit());
        return calls.listVersions(volume.group(), request, effective(call));
    }

    @Override
    public EntryChange deleteVersion(String key, VersionSelector version, boolean bypassGovernance, CallOptions call) {
        DeleteVersion.Builder delete =
                DeleteVersion.newBuilder().setKey(key).setVersion(version).setBypassGovernance(bypassGovernance);
        return change(Command.newBuilder().setDeleteVersion(delete), call);
    }

    @Override
    public EntryChange deleteDirectoryMarker(String key, Precondition precondition, CallOptions call) {
        Delete.Builder delete =
                Delete.newBuilder().setKey(key).setPrecondition(precondition).setDirectoryMarker(true);
        return change(Command.newBuilder().setDelete(delete), call);
    }

    @Override
    public EntryChange putDirectory(DirectoryOptions options, CallOptions call) {
        return change(command(options), call);
    }

    static Command.Builder command(DirectoryOptions options) {
        MakeDirectory.Builder make = MakeDirectory.newBuilder()
                .setKey(options.key())
                .setContentType(options.contentType())
                .addAllMetadata(sorted(options.metadata()))
                .addAllAttributes(sorted(options.attributes()))
                .setPrecondition(options.precondition());
        return Command.newBuilder().setMakeDirectory(isGiven(options.posix()) ? make.setPosix(options.posix()) : make);
    }

    @Override
    public EntryChange setAttributes(
            String key,
            VersionSelector version,
            List<MetadataItem> set,
            List<String> remove,
            Precondition precondition,
            CallOptions call) {
        SetAttributes.Builder attributes = SetAttributes.newBuilder()
                .setKey(key)
                .setVersion(version)
                .addAllSet(sorted(set))
                .addAllRemove(remove)
                .setPrecondition(precondition);
        return change(Command.newBuilder().setSetAttributes(attributes), call);
    }

    @Override
    public EntryChange setRetention(
            String key, VersionSelector version, Retention retention, boolean bypassGovernance, CallOptions call) {
        SetLock.Builder lock = SetLock.newBuilder()
                .setKey(key)
                .setVersion(version)
                .setRetention(retention)
                .setBypassGovernance(bypassGovernance);
        return change(Command.newBuilder().setSetLock(lock), call);
    }

    @Override
    public EntryChange setLegalHold(String key, VersionSelector version, boolean hold, CallOptions call) {
        SetLock.Builder lock =
                SetLock.newBuilder().setKey(key).setVersion(version).setLegalHold(hold);
        return change(Command.newBuilder().setSetLock(lock), call);
    }

    @Override
    public EntryChange compose(ComposeOptions options, CallOptions call) {
        new LostSourceGuard(this).checkCompose(options, call);
        Compose.Builder compose = Compose.newBuilder()
                .setKey(options.key())
                .setDirectory(options.directory())
                .addAllParts(options.parts())
                .setContentType(options.contentType())
                .addAllMetadata(sorted(options.metadata()))
                .addAllAttributes(sorted(options.attributes()))
                .addAllDigests(options.digests())
                .setPrecondition(options.precondition());
        if (!options.lock().equals(ObjectLock.getDefaultInstance())) {
            compose.setLock(options.lock());
        }
        if (isGiven(options.posix())) {
            compose.setPosix(options.posix());
        }
        return change(Command.newBuilder().setCompose(compose), call);
    }

    @Override
    public Entry copy(CopyOptions options, CallOptions call) {
        Copy.Builder copy = Copy.newBuilder()
                .setFrom(options.from())
                .setTo(options.to())
                .setSource(options.source())
                .setTarget(options.target())
                .setSourceVersion(options.version())
                .addAllDigests(options.digests());
        options.range().ifPresent(copy::setRange);
        options.metadata()
                .ifPresent(metadata -> copy.setReplaceMetadata(true)
                        .setContentType(metadata.contentType())
                        .addAllMetadata(sorted(metadata.items())));
        options.attributes()
                .ifPresent(attributes -> copy.setReplaceAttributes(true).addAllAttributes(sorted(attributes)));
        if (!options.lock().equals(ObjectLock.getDefaultInstance())) {
            copy.setLock(options.lock());
        }
        if (isGiven(options.posix())) {
            copy.setPosix(options.posix());
        }
        return copy(copy, call).getEntry();
    }

    private TreeChange copy(Copy.Builder copy, CallOptions call) {
        new LostSourceGuard(this).checkCopy(copy, call);
        Command.Builder command = call.asOfVersion() == 0
                ? Command.newBuilder().setCopy(copy)
                : Command.newBuilder()
                        .setCopyAsOf(CopyAsOf.newBuilder().setCopy(copy).setVersion(call.asOfVersion()));
        Result result = submit(command, call);
        // The first attempt of a repeated request may have been a put, which encrypted the file.
        return result.hasChange() ? EncryptingCopy.asCopy(result.getChange()) : result.getTree();
    }

    private EntryChange change(Command.Builder command, CallOptions call) {
        return submit(command, call).getChange();
    }

    private Result submit(Command.Builder command, CallOptions call) {
        return calls.submit(volume, command.setHidden(showsHidden), call);
    }

    private CallOptions effective(CallOptions call) {
        return call.withDefaultConsistency(volume.consistency());
    }

    /** Sorts metadata by name, the order in which commands must have it. */
    private static List<MetadataItem> sorted(List<MetadataItem> items) {
        return items.stream()
                .sorted(Comparator.comparing(MetadataItem::getName))
                .toList();
    }
}
