package io.moorage.mount.files;

import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.ChangeIds.ChangeId;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.Waiter;
import io.moorage.mount.state.KeyTable;
import io.moorage.mount.state.MountCounters.Value;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.StatCall;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the {@link Inode} of a file id, and keeps it up to date with the answers of the cluster. Thread-safe. */
@NullMarked
final class Inodes implements Closeable {
    /** The feed does not report changes of its attributes. */
    private static final long VOLUME_ROOT_ID = 1;

    private record Pinned(Inode inode, int count) {}

    final OwnCommits ownCommits = new OwnCommits();

    private final MountContext mount;
    private final MetadataCache cache;
    private final Freshness freshness;
    /** Stands for the mount in the shared cache, whose entries may outlive it. */
    private final Object token = new Object();
    /** Files that are open, have unsent writes, or are being unlinked. They are never evicted. */
    private final Map<Long, Pinned> pinned = new ConcurrentHashMap<>();

    private final @Nullable KeyTable keys;

    /** Until then the kernel may know any file by a name that the former daemon has told it. */
    private final long inheritedNamesUntil;

    Inodes(MountContext mount, MetadataCache cache, Freshness freshness) throws IOException {
        this.mount = mount;
        this.cache = cache;
        this.freshness = freshness;
        long namedAt = mount.counters().get(Value.NAMED_AT);
        long now = mount.clock().nanos();
        this.inheritedNamesUntil =
                namedAt == 0 || mount.isImmutable() ? now : Math.min(namedAt, now) + KernelNames.LIFETIME_NANOS;
        this.keys = mount.isImmutable() ? new KeyTable(mount.directory().resolve("keys")) : null;
        if (keys != null) {
            keys.put(mount.facts().rootId(), mount.settings().directory());
        }
    }

    Inode get(long id) {
        Pinned found = pinned.get(id);
        return found != null ? found.inode() : cached(id);
    }

    private Inode cached(long id) {
        return cache.inodes.get(new MetadataCache.FileKey(token, id), key -> new Inode(id, mount.clock()));
    }

    Inode pin(long id) {
        return pinned.compute(
                        id,
                        (key, old) ->
                                old == null ? new Pinned(cached(id), 1) : new Pinned(old.inode(), old.count() + 1))
                .inode();
    }

    void unpin(Inode inode) {
        pinned.computeIfPresent(inode.id(), (id, old) -> {
            if (old.count() > 1) {
                return new Pinned(inode, old.count() - 1);
            }
            cache.inodes.put(new MetadataCache.FileKey(token, id), inode);
            return null;
        });
    }

    /** Returns how the cluster names a file. */
    FileRef ref(long id) {
        try {
            return keys == null
                    ? FileRef.newBuilder().setId(id).build()
                    : FileRef.newBuilder()
                            .setKey(keys.get(id).orElseThrow(() -> new Errno(Errno.ESTALE)))
                            .build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Must be called before the kernel learns the id of a file. */
    void rememberKey(MountedFile file) {
        try {
            if (keys != null) {
                keys.put(file.getPosix().getFileId(), file.getKey());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Inode observe(Stat stat, long askedAt) {
        Inode inode = get(stat.id());
        inode.observe(stat, askedAt, mount.clock().nanos());
        return inode;
    }

    /** Sends the change of a system call, and takes in the answer. */
    MountResponse change(Caller caller, MountRequest.Builder request, MountClient.@Nullable Payload payload) {
        return change(caller, mount.lease().open(caller), request, payload);
    }

    MountResponse change(
            Caller caller, long session, MountRequest.Builder request, MountClient.@Nullable Payload payload) {
        ChangeId id = caller.changeId(() -> mount.lease().takeId(caller, session));
        long askedAt = mount.clock().nanos();
        MountResponse response = mount.lease().change(caller, session, id, request, payload);
        observeChange(response, askedAt);
        return response;
    }

    /** As {@link #change}, for a change that a later daemon may repeat without harm. It leaves the key of the call unused. */
    void changeRepeatably(Waiter waiter, long session, MountRequest.Builder request) {
        long askedAt = mount.clock().nanos();
        observeChange(mount.lease().change(waiter, session, request), askedAt);
    }

    /** Takes in the answer to a change by this mount. */
    void observeChange(MountResponse response, long askedAt) {
        response.getParentsList().forEach(parent -> observeChange(parent, askedAt));
        if (response.hasFile()) {
            observeChange(response.getFile(), askedAt);
        }
        ownCommits.add(response);
    }

    void observeChange(MountedFile file, long askedAt) {
        Stat stat = Stat.of(file);
        long countsAsAsked = freshness.changedHere(Freshness.ofFile(stat.id()), askedAt);
        Inode inode = observe(stat, askedAt);
        if (file.getPreviousVersion() != 0) {
            inode.committed(file.getPreviousVersion(), file.getVersion());
        }
        if (inode.stat().equals(stat)) {
            inode.observe(stat, countsAsAsked, countsAsAsked);
        }
    }

    boolean isFresh(Inode inode) {
        return freshness.isFresh(Freshness.ofFile(inode.id()), inode.askedAt(), inode.id() != VOLUME_ROOT_ID);
    }

    /** Returns a file with attributes that are fresh. */
    Inode current(Waiter waiter, long id) {
        Inode inode = get(id);
        if (!isFresh(inode)) {
            ask(waiter, inode);
        }
        return inode;
    }

    /** Asks the cluster, whatever is cached. */
    MountedFile ask(Waiter waiter, Inode inode) {
        long askedAt = mount.clock().nanos();
        MountedFile file = mount.client()
                .call(
                        waiter,
                        MountRequest.newBuilder().setStat(StatCall.newBuilder().setFile(ref(inode.id()))))
                .getFile();
        inode.observe(Stat.of(file), askedAt, mount.clock().nanos());
        return file;
    }

    /** Makes daemon and kernel ask again for a file. */
    void expire(long id) {
        long now = mount.clock().nanos();
        freshness.changed(Freshness.ofFile(id));
        Pinned open = pinned.get(id);
        Inode inode = open != null ? open.inode() : cache.inodes.getIfPresent(new MetadataCache.FileKey(token, id));
        if (inode == null) {
            mount.expireAttributes().accept(id);
        } else {
            inode.outdate(now);
            inode.expireInKernel(mount.expireAttributes());
        }
    }

    /** Returns the file that last had a name, however long ago. Its id is 0 if the name did not exist. */
    MetadataCache.@Nullable Named named(long directory, String name) {
        return cache.names.getIfPresent(new MetadataCache.NameKey(token, directory, name));
    }

    /** Caches a directory entry that the daemon sends to the kernel. */
    void name(long directory, String name, Inode inode, String key, long askedAt) {
        noteNaming();
        inode.names.named(
                new KernelNames.Name(directory, name), key, inode.stat().otherNames() > 0);
        remember(directory, name, inode, askedAt);
    }

    /** As {@link #name}, for a contended name, which the kernel may not cache. */
    void nameOnce(long directory, String name, Inode inode, long askedAt) {
        inode.names.lookedUp(new KernelNames.Name(directory, name));
        remember(directory, name, inode, askedAt);
    }

    /** A late answer must not displace a newer one: a rename would not keep the open file that it replaces. */
    private void remember(long directory, String name, Inode inode, long askedAt) {
        cache.names
                .asMap()
                .merge(
                        new MetadataCache.NameKey(token, directory, name),
                        new MetadataCache.Named(inode.id(), askedAt),
                        (known, seen) -> known.askedAt() > seen.askedAt() ? known : seen);
    }

    void keepCopy(MetadataCache.Copy copy) {
        cache.copies.put(new MetadataCache.FileKey(token, copy.file().getPosix().getFileId()), copy);
    }

    void dropCopy(long id) {
        cache.copies.invalidate(new MetadataCache.FileKey(token, id));
    }

    MetadataCache.@Nullable Copy copyOf(long id) {
        return cache.copies.getIfPresent(new MetadataCache.FileKey(token, id));
    }

    /** See {@link KernelNames#namedAgain}. */
    boolean nameAgain(Inode inode, KernelNames.Name name) {
        noteNaming();
        return inode.names.namedAgain(name);
    }

    private void noteNaming() {
        mount.counters().set(Value.NAMED_AT, mount.clock().nanos());
    }

    /** Returns how long the kernel may still know a file by another name, in milliseconds. */
    long otherNameLastsMs(Inode inode, KernelNames.Name name) {
        long inherited = inheritedNamesUntil - mount.clock().nanos();
        return inherited > 0 && !inode.names.isKnown()
                ? TimeUnit.NANOSECONDS.toMillis(inherited) + 1
                : inode.names.otherNameLastsMs(name);
    }

    void nameAbsent(long directory, String name) {
        cache.names.put(new MetadataCache.NameKey(token, directory, name), new MetadataCache.Named(0, 0));
    }

    @Override
    public void close() throws IOException {
        if (keys != null) {
            keys.close();
        }
    }
}
