package io.moorage.api.volumes;

import com.google.protobuf.ByteString;
import io.moorage.api.errors.Problem;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.ListingRights;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.FileOperations;
import io.moorage.client.volume.VolumeReplication;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.TreeChange;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The files of a volume for the sender of one request: each call checks the keys that it names before the volume is looked up. Every
 * method throws {@link io.moorage.api.errors.Problem} with status 403 if it is not allowed. Not thread-safe.
 */
final class AuthorizedStore implements FileOperations {
    private final Authorizer authorizer;
    private final String volume;
    private final Supplier<VolumeStore> store;
    private final Supplier<VolumeStore> unchecked;

    /**
     * @param store opens the volume
     * @param unchecked opens it without applying its rate limits, for a sender whose rights are not known yet
     */
    AuthorizedStore(
            Authorizer authorizer, String volume, Supplier<VolumeStore> store, Supplier<VolumeStore> unchecked) {
        this.unchecked = unchecked;
        this.authorizer = authorizer;
        this.volume = volume;
        this.store = store;
    }

    /** Checks one key. A key that ends with "/" is a directory, and stands for everything below it. */
    private VolumeStore allowed(Permission permission, String key) {
        authorizer.check(permission, AuthorizedVolumes.scopeOf(volume, key));
        return store.get();
    }

    /** Like {@link #allowed}, for a read that the tags or the ACL of the file may decide. */
    private VolumeStore readable(String key, CallOptions call) {
        if (key.endsWith("/")) {
            return allowedBelow(Permission.READ, key);
        }
        authorizer.check(
                Permission.READ, Scope.object(volume, key, () -> unchecked.get().stat(key, call)));
        return store.get();
    }

    /** The copy of a directory shows its names in another place. */
    private void checkSource(String from) {
        allowed(Permission.READ, from);
        if (from.endsWith("/")) {
            allowedBelow(Permission.LIST, from);
        }
    }

    static Problem changedMeanwhile(String volume, String key) {
        return new Problem(
                403, "forbidden", "the tags or the ACL of " + volume + ":" + key + " no longer allow reading it");
    }

    /** Runs a change of a directory. The store's refusal names the entry that is in the way, which needs the right to list. */
    private <T> T hidingNames(String directory, Supplier<T> change) {
        try {
            return change.get();
        } catch (MoorageException e) {
            boolean isLocked = e.code() == ErrorCode.ERROR_CODE_LOCKED;
            if ((isLocked || e.code() == ErrorCode.ERROR_CODE_NOT_EMPTY)
                    && !authorizer.allows(Permission.LIST, Scope.below(volume, directory))) {
                throw new MoorageException(
                        e.code(),
                        "directory '" + directory + (isLocked ? "' has a locked file" : "' is not empty")
                                + "; a user who may list it can see the names");
            }
            throw e;
        }
    }

    private VolumeStore allowedBelow(Permission permission, String prefix) {
        authorizer.check(permission, Scope.below(volume, prefix));
        return store.get();
    }

    @Override
    public VolumeRef volume() {
        return allowedBelow(Permission.LIST, "").volume();
    }

    @Override
    public VolumeReplication replication() {
        return allowedBelow(Permission.MANAGE, "").replication();
    }

    @Override
    public EntryChange put(PutOptions options, InputStream body, long length, CallOptions call) throws IOException {
        return allowed(Permission.WRITE, options.key()).put(options, body, length, call);
    }

    @Override
    public EntryChange append(
            String key, String contentType, Precondition precondition, InputStream body, long length, CallOptions call)
            throws IOException {
        EntryChange change = allowed(Permission.WRITE, key).append(key, contentType, precondition, body, length, call);
        return change.toBuilder()
                .setEntry(withoutDeniedMetadata(change.getEntry()))
                .build();
    }

    @Override
    public Optional<Entry> stat(String key, CallOptions call) {
        Optional<Entry> entry = readable(key, call).stat(key, call);
        if (entry.isPresent() && !authorizer.confirms(volume, key, entry.get())) {
            throw changedMeanwhile(volume, key);
        }
        return entry;
    }

    @Override
    public Optional<EntryReader> open(String key, CallOptions call) {
        Optional<EntryReader> reader = readable(key, call).open(key, call);
        if (reader.isPresent() && !authorizer.confirms(volume, key, reader.get().entry())) {
            reader.get().close();
            throw changedMeanwhile(volume, key);
        }
        return reader;
    }

    @Override
    public EntryChange delete(String key, Precondition precondition, CallOptions call) {
        return allowed(Permission.DELETE, key).delete(key, precondition, call);
    }

    @Override
    public TreeChange deleteTree(String prefix, ByteString startAfter, int limit, CallOptions call) {
        return hidingNames(
                prefix, () -> allowedBelow(Permission.DELETE, prefix).deleteTree(prefix, startAfter, limit, call));
    }

    @Override
    public TreeChange rename(String from, String to, Precondition source, Precondition target, CallOptions call) {
        checkSource(from);
        allowed(Permission.DELETE, from);
        return allowed(Permission.WRITE, to).rename(from, to, source, target, call);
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
        checkSource(from);
        return allowed(Permission.WRITE, to).copy(from, to, source, target, contentType, metadata, call);
    }

    @Override
    public EntryChange makeDirectory(
            String key, List<MetadataItem> metadata, Precondition precondition, CallOptions call) {
        return allowed(Permission.WRITE, key).makeDirectory(key, metadata, precondition, call);
    }

    @Override
    public EntryChange removeDirectory(String key, Precondition precondition, CallOptions call) {
        return hidingNames(key, () -> allowed(Permission.DELETE, key).removeDirectory(key, precondition, call));
    }

    @Override
    public ListResponse list(String prefix, String delimiter, String startAfter, int limit, CallOptions call) {
        new ListingRights(authorizer, volume, delimiter, limit).checkWhole(prefix);
        return listChecked(prefix, delimiter, startAfter, limit, call);
    }

    /** Like {@link #list}, for a caller that has checked the right to see the names. */
    ListResponse listChecked(String prefix, String delimiter, String startAfter, int limit, CallOptions call) {
        ListResponse page = store.get().list(prefix, delimiter, startAfter, limit, call);
        return authorizer.allows(Permission.READ, Scope.below(volume, prefix))
                ? page
                : page.toBuilder()
                        .clearEntries()
                        .addAllEntries(page.getEntriesList().stream()
                                .map(this::asListed)
                                .toList())
                        .build();
    }

    /** A user whom only a policy or an ACL lets list learns no more about an unreadable file than S3 shows. */
    private Entry asListed(Entry entry) {
        Scope file = Scope.object(volume, entry.getKey(), () -> Optional.of(entry));
        return authorizer.hasGrant(Permission.READ, file) || authorizer.allows(Permission.READ, file)
                ? withoutDeniedMetadata(entry)
                : entry.toBuilder()
                        .clearMetadata()
                        .clearDigests()
                        .clearContentType()
                        .clearPosix()
                        .build();
    }

    /** Metadata, extended attributes and digests need the right to read the file, as with HEAD. A listing of S3 has the MD5 too. */
    private Entry withoutDeniedMetadata(Entry entry) {
        if (authorizer.allows(Permission.READ, Scope.object(volume, entry.getKey(), () -> Optional.of(entry)))) {
            return entry;
        }
        Entry.Builder shown = entry.toBuilder().clearMetadata().clearDigests();
        entry.getDigestsList().stream()
                .filter(digest -> digest.getAlgorithm().equals("md5"))
                .forEach(shown::addDigests);
        if (entry.hasPosix()) {
            shown.getPosixBuilder().clearAttributes();
        }
        return shown.build();
    }

    @Override
    public VolumeStore.UnreadableEntries unreadable(String startAfter) {
        VolumeStore.UnreadableEntries page = allowedBelow(Permission.LIST, "").unreadable(startAfter);
        if (!page.kept().isEmpty()) {
            authorizer.requireGrants();
            authorizer.check(Permission.LIST, Scope.below(volume, ""));
        }
        return page;
    }
}
