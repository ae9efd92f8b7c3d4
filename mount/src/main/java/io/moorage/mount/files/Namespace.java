package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.RemoteErrors;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.CreateCall;
import io.moorage.protocol.v1.ExchangeCall;
import io.moorage.protocol.v1.LinkCall;
import io.moorage.protocol.v1.LookupCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.MoveCall;
import io.moorage.protocol.v1.ReleaseCall;
import io.moorage.protocol.v1.RemoveCall;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Looks up, creates, links, removes and renames files. Each change is one call, and durable when it returns. Thread-safe.
 *
 * <p>That a name does not exist is never taken from a cache, so that a file can be opened as soon as another mount has created it. That it
 * exists is cached only by mounts that cannot write. The kernel fails an exclusive create, a mkdir or a rename with EEXIST by itself if its
 * lookup finds the name, and a lookup does not tell what it is for.
 */
@NullMarked
final class Namespace {
    private static final long FIRST_PAUSE_MS = 4;

    /** A file that this mount has replaced just after a lookup. The cluster keeps it until a time, for the open that may follow. */
    private record Held(Inode inode, long until) {}

    private final MountContext mount;
    private final Inodes inodes;
    private final Freshness freshness;
    private final HandleTable openFiles;
    private final ContendedNames contended;
    private final Executor background;
    private final Queue<Held> held = new ConcurrentLinkedQueue<>();
    /** When this mount last renamed a directory, which changed the keys of files that the kernel knows. */
    private volatile long treeMovedAt;

    Namespace(
            MountContext mount,
            Inodes inodes,
            Freshness freshness,
            HandleTable openFiles,
            ContendedNames contended,
            Executor background) {
        this.contended = contended;
        this.mount = mount;
        this.inodes = inodes;
        this.freshness = freshness;
        this.openFiles = openFiles;
        this.background = background;
    }

    Inode lookup(Waiter waiter, long directory, String name) {
        boolean isContended = isContended(name);
        Inode cached = isContended ? null : findCached(directory, name);
        if (cached != null) {
            return cached;
        }

        while (true) {
            long askedAt = mount.clock().nanos();
            MetadataCache.Copy found = ask(waiter, directory, name, isContended);
            MountedFile file = found.file();
            inodes.rememberKey(file);
            Inode inode = inodes.observe(Stat.of(file), askedAt);
            if (file.getOtherNames() == 0 && awaitOtherName(waiter, inode, directory, name)) {
                continue;
            }
            if (!isContended && isContended(name)) {
                // A lookup that began before an ESTALE must not let the kernel cache the name after it.
                isContended = true;
                continue;
            }
            if (isContended && inode.stat().type() != Stat.DIRECTORY) {
                inodes.keepCopy(found);
                inodes.nameOnce(directory, name, inode, askedAt);
            } else {
                inodes.name(directory, name, inode, file.getKey(), askedAt);
            }
            return inode;
        }
    }

    private boolean isContended(String name) {
        return !mount.isImmutable() && contended.contains(name);
    }

    private @Nullable Inode findCached(long directory, String name) {
        MetadataCache.Named named = inodes.named(directory, name);
        if (named == null
                || !mount.isReadOnly()
                || !freshness.isFresh(Freshness.ofName(directory, name), named.askedAt())) {
            return null;
        }
        Inode inode = inodes.get(named.id());
        return inodes.isFresh(inode) && inodes.nameAgain(inode, new KernelNames.Name(directory, name)) ? inode : null;
    }

    /** The answer for a contended name may stand in for that of an open, so it must not come from a replaced leader. */
    private MetadataCache.Copy ask(Waiter waiter, long directory, String name, boolean isContended) {
        MountRequest.Builder request = lookupOf(directory, name).setNeedsLatest(isContended);
        request.getLookupBuilder().setMaxBytes(isContended ? HandleReads.SMALL_FILE_BYTES : 0);
        AtomicReference<ByteString> bytes = new AtomicReference<>(ByteString.EMPTY);
        try {
            MountResponse answer = mount.client().call(waiter, request, null, (response, body) -> {
                ByteBuffer buffer =
                        ByteBuffer.allocate((int) Math.min(response.getLength(), HandleReads.SMALL_FILE_BYTES));
                while (buffer.hasRemaining()) {
                    body.readSome(buffer);
                }
                bytes.set(ByteString.copyFrom(buffer.flip()));
            });
            return new MetadataCache.Copy(answer.getFile(), Objects.requireNonNull(bytes.get()));
        } catch (Errno e) {
            if (e.number() == Errno.ENOENT) {
                // Spares a rename to this name the search for an open file.
                inodes.nameAbsent(directory, name);
            }
            throw e;
        }
    }

    private MountRequest.Builder lookupOf(long directory, String name) {
        return MountRequest.newBuilder()
                .setLookup(LookupCall.newBuilder()
                        .setDirectory(inodes.ref(directory))
                        .setName(name));
    }

    /** Asks the cluster which file has a name. Returns 0 if none has it, or if its directory is gone. */
    long presentFileId(Waiter waiter, KernelNames.Name entry) {
        try {
            return mount.client()
                    .call(waiter, lookupOf(entry.directory(), entry.name()))
                    .getFile()
                    .getPosix()
                    .getFileId();
        } catch (Errno e) {
            if (e.number() != Errno.ENOENT && e.number() != Errno.ESTALE) {
                throw e;
            }
            return 0;
        }
    }

    /**
     * For the open of a file with several names, whose key does not tell by which one the kernel has found it. Returns whether the one name
     * that the kernel may have cached still leads to the file. If not, it first waits until the kernel has let go of that name.
     */
    boolean keepsCachedName(Waiter waiter, Inode inode) {
        KernelNames.Name cached = inode.names.cachedName();
        if (cached == null) {
            return false;
        }
        if (presentFileId(waiter, cached) == inode.id()) {
            return true;
        }
        awaitOtherName(waiter, inode, 0, "");
        return false;
    }

    /**
     * If a file was renamed, waits up to a second until the kernel has let go of its old name. A rename by this mount ends the wait when
     * its answer arrives. Returns whether it has waited.
     */
    private boolean awaitOtherName(Waiter waiter, Inode inode, long directory, String name) {
        KernelNames.Name entry = new KernelNames.Name(directory, name);
        long leftMs = inodes.otherNameLastsMs(inode, entry);
        if (leftMs == 0) {
            return false;
        }
        // The old name must not be confirmed from the cache meanwhile.
        freshness.allChanged();
        waiter.waitsFor("the kernel to forget the former name of the file");
        for (long pauseMs = FIRST_PAUSE_MS; leftMs > 0 && inodes.otherNameLastsMs(inode, entry) > 0; pauseMs *= 2) {
            waiter.sleep(Math.min(pauseMs, leftMs));
            leftMs -= pauseMs;
        }
        return true;
    }

    Inode create(Caller caller, CreateCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response;
        try {
            response = change(caller, MountRequest.newBuilder().setCreate(call));
        } catch (Errno e) {
            if (e.number() == Errno.EEXIST) {
                // An open without O_EXCL gets ESTALE for that, and its second attempt opens the other file.
                contended.add(call.getName());
            }
            throw e;
        }
        return added(call.getDirectoryId(), call.getName(), response.getFile(), askedAt);
    }

    Inode createUnnamed(Caller caller, CreateCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response = RemoteErrors.unlessUnknown(
                Errno.EOPNOTSUPP, () -> change(caller, MountRequest.newBuilder().setCreateUnnamed(call)));
        return inodes.observe(Stat.of(response.getFile()), askedAt);
    }

    Inode link(Caller caller, LinkCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response = RemoteErrors.unlessUnknown(
                Errno.EPERM, () -> change(caller, MountRequest.newBuilder().setLink(call)));
        Inode inode = added(call.getDirectoryId(), call.getName(), response.getFile(), askedAt);
        inode.usage.keepsAName();
        return inode;
    }

    void exchange(Caller caller, ExchangeCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response = change(caller, MountRequest.newBuilder().setExchange(call));
        KernelNames.Name first = new KernelNames.Name(call.getFirstDirectoryId(), call.getFirstName());
        KernelNames.Name second = new KernelNames.Name(call.getSecondDirectoryId(), call.getSecondName());
        inodes.observeChange(response.getFiles(0), askedAt);
        moved(caller, response.getFile(), first, second, askedAt);
        moved(caller, response.getFiles(0), second, first, askedAt);
    }

    void remove(Caller caller, long directory, String name, boolean isDirectory) {
        RemoveCall.Builder call =
                RemoveCall.newBuilder().setDirectoryId(directory).setName(name).setDirectory(isDirectory);
        replacing(
                caller,
                directory,
                name,
                /* isRename= */ false,
                keep -> change(caller, MountRequest.newBuilder().setRemove(call.setKeepFileId(keep))));
    }

    void move(Caller caller, MoveCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response = replacing(
                caller,
                call.getToDirectoryId(),
                call.getToName(),
                /* isRename= */ true,
                keep -> change(caller, MountRequest.newBuilder().setMove(call.setKeepFileId(keep))));
        response.getFilesList().forEach(replaced -> inodes.observeChange(replaced, askedAt));
        moved(
                caller,
                response.getFile(),
                new KernelNames.Name(call.getFromDirectoryId(), call.getFromName()),
                new KernelNames.Name(call.getToDirectoryId(), call.getToName()),
                askedAt);
    }

    /** Follows the kernel, which moves its cached directory entry. */
    private void moved(Caller caller, MountedFile file, KernelNames.Name from, KernelNames.Name to, long askedAt) {
        freshness.changed(Freshness.ofName(from.directory(), from.name()));
        if (Stat.of(file).type() == Stat.DIRECTORY) {
            treeMovedAt = mount.clock().nanos();
            freshness.allChanged();
        }
        Inode inode = inodes.get(file.getPosix().getFileId());
        if (file.getOtherNames() == 0) {
            awaitOtherName(caller, inode, from.directory(), from.name());
        } else {
            inode.names.renamed(from, to, file.getKey());
        }
        added(to.directory(), to.name(), file, askedAt);
    }

    /** Makes a change that takes a name from its file. The change gets the file's id if that is open here, and else 0. */
    private MountResponse replacing(
            Caller caller, long directory, String name, boolean isRename, LongFunction<MountResponse> change) {
        boolean needsNoLookup =
                inodes.named(directory, name) == null && openFiles.all().isEmpty();
        long id = needsNoLookup ? 0 : fileIdOf(caller, directory, name);
        Inode victim = id == 0 ? null : inodes.pin(id);
        if (victim != null && isRename) {
            holdIfLookedUp(victim);
        }
        try {
            MountResponse response = change.apply(victim != null && victim.usage.beginRemoval() ? id : 0);
            if (victim != null && hasAName(response, id)) {
                victim.usage.keepsAName();
                victim.names.unnamed(new KernelNames.Name(directory, name));
            }
            return response;
        } finally {
            freshness.changed(Freshness.ofName(directory, name));
            if (victim != null) {
                freshness.changed(Freshness.ofFile(id));
                victim.usage.endRemoval();
                releaseIfUnused(victim);
                inodes.unpin(victim);
            }
        }
    }

    private void holdIfLookedUp(Inode victim) {
        long now = mount.clock().nanos();
        if (victim.names.isLookedUpSince(now - SizeProbes.RETRY_NANOS)) {
            victim.usage.countHolds(1);
            held.add(new Held(inodes.pin(victim.id()), now + SizeProbes.RETRY_NANOS));
        }
    }

    /** Lets the cluster free the files whose hold has ended. One thread calls it. */
    void tick() {
        for (Held next = held.peek();
                next != null && next.until() <= mount.clock().nanos();
                next = held.peek()) {
            held.remove();
            next.inode().usage.countHolds(-1);
            releaseIfUnused(next.inode());
            inodes.unpin(next.inode());
        }
    }

    private static boolean hasAName(MountResponse response, long id) {
        return Stream.concat(Stream.of(response.getFile()), response.getFilesList().stream())
                .anyMatch(file -> file.getPosix().getFileId() == id && !file.getUnlinked());
    }

    /** Returns the file that the kernel has just found by a name; 0 if there is none. The cache nearly always has it. */
    long fileIdOf(Caller caller, long directory, String name) {
        MetadataCache.Named named = inodes.named(directory, name);
        try {
            return named != null ? named.id() : lookup(caller, directory, name).id();
        } catch (Errno e) {
            if (e.number() != Errno.ENOENT) {
                throw e;
            }
            return 0;
        }
    }

    private Inode added(long directory, String name, MountedFile file, long askedAt) {
        Inode inode = inodes.observe(Stat.of(file), askedAt);
        freshness.changed(Freshness.ofName(directory, name));
        inodes.name(directory, name, inode, file.getKey(), mount.clock().nanos());
        return inode;
    }

    private MountResponse change(Caller caller, MountRequest.Builder request) {
        return inodes.change(caller, request, null);
    }

    /** For an open: returns the test that fails if another mount has renamed the file, so that its name may belong to another one. */
    Predicate<String> expectedKey(Inode inode) {
        return mount.isImmutable() ? key -> true : inode.names.expectedKey(treeMovedAt);
    }

    /** Lets the cluster free an unlinked file after its last close. If that fails, the end of the session frees it. */
    void releaseIfUnused(Inode inode) {
        long session = mount.lease().current();
        if (inode.usage.takeRelease() && session != 0) {
            MountRequest.Builder request = MountRequest.newBuilder()
                    .setRelease(ReleaseCall.newBuilder().setFileId(inode.id()));
            background.execute(() -> {
                try {
                    mount.lease().change(mount.background(), session, request);
                } catch (Errno e) {
                    // The client has reported the reason.
                }
            });
        }
    }
}
