package io.moorage.mount.files;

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
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Looks up, creates, links, removes and renames files. Each change is one call, and durable when it returns. Thread-safe.
 *
 * <p>That a name does not exist is never taken from a cache, so that a file can be opened as soon as another mount has created it. That it
 * exists is cached only by mounts that cannot write. The kernel fails an exclusive create, a mkdir or a rename with EEXIST by itself if its
 * lookup finds the name, and a lookup does not tell what it is for.
 */
@NullMarked
final class Namespace {
    private final MountContext mount;
    private final Inodes inodes;
    private final Freshness freshness;
    private final HandleTable openFiles;
    private final Executor background;
    /** When this mount last renamed a directory, which changed the keys of files that the kernel knows. */
    private volatile long treeMovedAt;

    Namespace(MountContext mount, Inodes inodes, Freshness freshness, HandleTable openFiles, Executor background) {
        this.mount = mount;
        this.inodes = inodes;
        this.freshness = freshness;
        this.openFiles = openFiles;
        this.background = background;
    }

    Inode lookup(Waiter waiter, long directory, String name) {
        MetadataCache.Named named = inodes.named(directory, name);
        if (named != null
                && mount.isReadOnly()
                && freshness.isFresh(Freshness.ofName(directory, name), named.askedAt())) {
            Inode inode = inodes.get(named.id());
            if (inodes.isFresh(inode) && inodes.nameAgain(inode, new Inode.Name(directory, name))) {
                return inode;
            }
        }
        long askedAt = mount.clock().nanos();
        MountedFile file;
        try {
            file = ask(waiter, directory, name);
        } catch (Errno e) {
            if (e.number() == Errno.ENOENT) {
                // Spares a rename to this name the search for an open file.
                inodes.nameAbsent(directory, name);
            }
            throw e;
        }
        inodes.rememberKey(file);
        Inode inode = inodes.observe(Stat.of(file), askedAt);
        if (file.getOtherNames() == 0 && awaitOtherName(waiter, inode, directory, name)) {
            return lookup(waiter, directory, name);
        }
        inodes.name(directory, name, inode, file.getKey().hashCode(), askedAt);
        return inode;
    }

    /**
     * For the open of a file with several names, whose key does not tell by which one the kernel has found it. Returns whether the one name
     * that the kernel may have cached still leads to the file. If not, it first waits until the kernel has let go of that name.
     */
    boolean keepsCachedName(Waiter waiter, Inode inode) {
        Inode.Name cached = inode.cachedName();
        if (cached == null) {
            return false;
        }
        try {
            if (ask(waiter, cached.directory(), cached.name()).getPosix().getFileId() == inode.id()) {
                return true;
            }
        } catch (Errno e) {
            if (e.number() != Errno.ENOENT && e.number() != Errno.ESTALE) {
                throw e;
            }
        }
        awaitOtherName(waiter, inode, 0, "");
        return false;
    }

    private MountedFile ask(Waiter waiter, long directory, String name) {
        LookupCall.Builder call =
                LookupCall.newBuilder().setDirectory(inodes.ref(directory)).setName(name);
        return mount.client()
                .call(waiter, MountRequest.newBuilder().setLookup(call))
                .getFile();
    }

    /** If another mount has renamed a file, waits up to a second until the kernel has let go of its old name. Returns whether it has waited. */
    private boolean awaitOtherName(Waiter waiter, Inode inode, long directory, String name) {
        long waitMs = inodes.otherNameLastsMs(inode, new Inode.Name(directory, name));
        if (waitMs > 0) {
            // The old name must not be confirmed from the cache meanwhile.
            freshness.allChanged();
            waiter.waitsFor("the kernel to forget the former name of the file");
            waiter.sleep(waitMs);
        }
        return waitMs > 0;
    }

    Inode create(Caller caller, CreateCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response = change(caller, MountRequest.newBuilder().setCreate(call));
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
        inode.keepsAName();
        return inode;
    }

    void exchange(Caller caller, ExchangeCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response = change(caller, MountRequest.newBuilder().setExchange(call));
        Inode.Name first = new Inode.Name(call.getFirstDirectoryId(), call.getFirstName());
        Inode.Name second = new Inode.Name(call.getSecondDirectoryId(), call.getSecondName());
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
                keep -> change(caller, MountRequest.newBuilder().setRemove(call.setKeepFileId(keep))));
    }

    void move(Caller caller, MoveCall.Builder call) {
        long askedAt = mount.clock().nanos();
        MountResponse response = replacing(
                caller,
                call.getToDirectoryId(),
                call.getToName(),
                keep -> change(caller, MountRequest.newBuilder().setMove(call.setKeepFileId(keep))));
        response.getFilesList().forEach(replaced -> inodes.observeChange(replaced, askedAt));
        moved(
                caller,
                response.getFile(),
                new Inode.Name(call.getFromDirectoryId(), call.getFromName()),
                new Inode.Name(call.getToDirectoryId(), call.getToName()),
                askedAt);
    }

    /** Follows the kernel, which moves its cached directory entry. */
    private void moved(Caller caller, MountedFile file, Inode.Name from, Inode.Name to, long askedAt) {
        freshness.changed(Freshness.ofName(from.directory(), from.name()));
        if (Stat.of(file).type() == Stat.DIRECTORY) {
            treeMovedAt = mount.clock().nanos();
            freshness.allChanged();
        }
        Inode inode = inodes.get(file.getPosix().getFileId());
        if (file.getOtherNames() == 0) {
            awaitOtherName(caller, inode, from.directory(), from.name());
        } else {
            inode.renamed(from, to, file.getKey().hashCode());
        }
        added(to.directory(), to.name(), file, askedAt);
    }

    /** Makes a change that takes a name from its file. The change gets the file's id if that is open here, and else 0. */
    private MountResponse replacing(Caller caller, long directory, String name, LongFunction<MountResponse> change) {
        MetadataCache.Named named = inodes.named(directory, name);
        // The kernel has just looked the name up, so the cache nearly always has it.
        long id = named != null ? named.id() : findOpen(caller, directory, name);
        Inode victim = id == 0 ? null : inodes.pin(id);
        try {
            MountResponse response = change.apply(victim != null && victim.beginRemoval() ? id : 0);
            if (victim != null && hasAName(response, id)) {
                victim.keepsAName();
                victim.unnamed(new Inode.Name(directory, name));
            }
            return response;
        } finally {
            freshness.changed(Freshness.ofName(directory, name));
            if (victim != null) {
                freshness.changed(Freshness.ofFile(id));
                victim.endRemoval();
                releaseIfUnused(victim);
                inodes.unpin(victim);
            }
        }
    }

    private static boolean hasAName(MountResponse response, long id) {
        return Stream.concat(Stream.of(response.getFile()), response.getFilesList().stream())
                .anyMatch(file -> file.getPosix().getFileId() == id && !file.getUnlinked());
    }

    private long findOpen(Caller caller, long directory, String name) {
        try {
            return openFiles.all().isEmpty()
                    ? 0
                    : lookup(caller, directory, name).id();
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
        inodes.name(directory, name, inode, file.getKey().hashCode(), askedAt);
        return inode;
    }

    private MountResponse change(Caller caller, MountRequest.Builder request) {
        return inodes.change(caller, request, null);
    }

    /** For an open: returns the test that fails if another mount has renamed the file, so that its name may belong to another one. */
    Predicate<String> expectedKey(Inode inode) {
        return mount.isImmutable() ? key -> true : inode.expectedKey(treeMovedAt);
    }

    /** Lets the cluster free an unlinked file after its last close. If that fails, the end of the session frees it. */
    void releaseIfUnused(Inode inode) {
        long session = mount.lease().current();
        if (inode.takeRelease() && session != 0) {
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
