package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.linux.Errno;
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
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Looks up, creates, links, removes and renames files. Each change is one call, and durable when it returns. Thread-safe.
 *
 * <p>A lookup does not tell what it is for, and a call does not tell by which names it has found its file. So each lookup gets the file that
 * has the name now: from the cluster, or from {@link CachedNames}. That a name does not exist is never taken from a cache.
 */
@NullMarked
final class Namespace {
    private final MountContext mount;
    private final Inodes inodes;
    private final CachedNames names;
    private final HandleTable openFiles;
    private final Executor background;

    Namespace(MountContext mount, Inodes inodes, HandleTable openFiles, Executor background) {
        this.mount = mount;
        this.inodes = inodes;
        this.names = inodes.names;
        this.openFiles = openFiles;
        this.background = background;
    }

    Inode lookup(Waiter waiter, long directory, String name) {
        MetadataCache.NameKey key = names.key(directory, name);
        long id = names.isContended(key) ? 0 : names.present(key);
        Inode inode = id == 0 ? null : inodes.get(id);
        if (inode == null || !inodes.isFresh(inode)) {
            inode = ask(waiter, key);
        }
        inode.lastName = key;
        return inode;
    }

    private Inode ask(Waiter waiter, MetadataCache.NameKey name) {
        while (true) {
            long askedAt = mount.clock().nanos();
            boolean isContended = names.isContended(name);
            MountRequest.Builder request = lookupOf(name.directory(), name.name());
            request.getLookupBuilder().setMaxBytes(isContended ? HandleReads.SMALL_FILE_BYTES : 0);
            AtomicReference<ByteString> bytes = new AtomicReference<>(ByteString.EMPTY);
            MountResponse answer;
            try {
                answer = mount.client()
                        .call(
                                waiter,
                                request,
                                null,
                                (response, body) -> bytes.set(HandleReads.smallBody(response, body)));
            } catch (Errno e) {
                if (e.number() == Errno.ENOENT) {
                    // Spares a rename to this name the search for an open file.
                    names.addAbsent(name);
                }
                throw e;
            }
            inodes.rememberKey(answer.getFile());
            Inode inode = inodes.observe(Stat.of(answer.getFile()), askedAt);
            // An open of a file that this mount has just replaced would use up the kernel's only second attempt.
            if (inode.usage.awaitRemovals(waiter) > askedAt) {
                continue;
            }
            if (isContended && inode.stat().type() != Stat.DIRECTORY) {
                inodes.keepCopy(new MetadataCache.Copy(answer.getFile(), Objects.requireNonNull(bytes.get())));
            }
            long leaseId = names.takeLease(name.directory(), answer, askedAt);
            names.add(name, new MetadataCache.Named(inode.id(), askedAt, leaseId));
            return inode;
        }
    }

    private MountRequest.Builder lookupOf(long directory, String name) {
        return names.newRequest()
                .setLookup(LookupCall.newBuilder()
                        .setDirectory(inodes.ref(directory))
                        .setName(name));
    }

    /** Asks the cluster which file has a name. Returns 0 if none has it, or if its directory is gone. */
    long presentFileId(Waiter waiter, long directory, String name) {
        try {
            return mount.client()
                    .call(waiter, lookupOf(directory, name))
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

    Inode create(Caller caller, CreateCall.Builder call) {
        long leaseId = caller.isResent() ? 0 : names.lastLeaseId(call.getDirectoryId());
        MountResponse response;
        try {
            response = change(caller, MountRequest.newBuilder().setCreate(call));
        } catch (Errno e) {
            if (e.number() == Errno.EEXIST) {
                // An open without O_EXCL gets ESTALE for that, and its second attempt opens the other file.
                names.contend(names.key(call.getDirectoryId(), call.getName()));
            }
            throw e;
        }
        return added(call.getDirectoryId(), call.getName(), response.getFile(), leaseId);
    }

    Inode createUnnamed(Caller caller, CreateCall.Builder call) {
        MountResponse response = change(caller, MountRequest.newBuilder().setCreateUnnamed(call));
        return inodes.changed(response.getFile());
    }

    Inode link(Caller caller, LinkCall.Builder call) {
        MountResponse response = change(caller, MountRequest.newBuilder().setLink(call));
        Inode inode = added(call.getDirectoryId(), call.getName(), response.getFile());
        inode.usage.keepsAName();
        return inode;
    }

    void exchange(Caller caller, ExchangeCall.Builder call) {
        MountResponse response = change(
                caller,
                MountRequest.newBuilder().setExchange(call),
                List.of(
                        names.key(call.getFirstDirectoryId(), call.getFirstName()),
                        names.key(call.getSecondDirectoryId(), call.getSecondName())));
        added(call.getSecondDirectoryId(), call.getSecondName(), response.getFile());
        added(call.getFirstDirectoryId(), call.getFirstName(), response.getFiles(0));
    }

    void remove(Caller caller, long directory, String name, boolean isDirectory) {
        RemoveCall.Builder call =
                RemoveCall.newBuilder().setDirectoryId(directory).setName(name).setDirectory(isDirectory);
        replacing(
                caller,
                directory,
                name,
                keep -> change(
                        caller,
                        MountRequest.newBuilder().setRemove(call.setKeepFileId(keep)),
                        List.of(names.key(directory, name))));
    }

    void move(Caller caller, MoveCall.Builder call) {
        List<MetadataCache.NameKey> both = List.of(
                names.key(call.getFromDirectoryId(), call.getFromName()),
                names.key(call.getToDirectoryId(), call.getToName()));
        MountResponse response = replacing(
                caller,
                call.getToDirectoryId(),
                call.getToName(),
                keep -> change(caller, MountRequest.newBuilder().setMove(call.setKeepFileId(keep)), both));
        added(call.getToDirectoryId(), call.getToName(), response.getFile());
    }

    /** Makes a change that takes a name from its file. The change gets the file's id if that is open here, and else 0. */
    private MountResponse replacing(Caller caller, long directory, String name, LongFunction<MountResponse> change) {
        boolean needsNoLookup = names.last(names.key(directory, name)) == null
                && openFiles.all().isEmpty();
        long id = needsNoLookup ? 0 : fileIdOf(caller, directory, name);
        Inode victim = id == 0 ? null : inodes.pin(id);
        try {
            MountResponse response = change.apply(victim != null && victim.usage.beginRemoval() ? id : 0);
            if (victim != null && hasAName(response, id)) {
                victim.usage.keepsAName();
            }
            return response;
        } finally {
            if (victim != null) {
                inodes.expire(id);
                victim.usage.endRemoval(mount.clock().nanos());
                releaseIfUnused(victim);
                inodes.unpin(victim);
            }
        }
    }

    private static boolean hasAName(MountResponse response, long id) {
        return Stream.concat(Stream.of(response.getFile()), response.getFilesList().stream())
                .anyMatch(file -> file.getPosix().getFileId() == id && !file.getUnlinked());
    }

    /** Returns the file that the kernel has just found by a name; 0 if there is none. The cache nearly always has it. */
    long fileIdOf(Caller caller, long directory, String name) {
        MetadataCache.Named named = names.last(names.key(directory, name));
        try {
            return named != null ? named.id() : lookup(caller, directory, name).id();
        } catch (Errno e) {
            if (e.number() != Errno.ENOENT) {
                throw e;
            }
            return 0;
        }
    }

    private Inode added(long directory, String name, MountedFile file) {
        return added(directory, name, file, 0);
    }

    private Inode added(long directory, String name, MountedFile file, long leaseId) {
        Inode inode = inodes.changed(file);
        MetadataCache.NameKey key = names.key(directory, name);
        inode.lastName = key;
        names.add(key, new MetadataCache.Named(inode.id(), mount.clock().nanos(), leaseId));
        return inode;
    }

    private MountResponse change(Caller caller, MountRequest.Builder request) {
        return inodes.change(caller, request, null);
    }

    private MountResponse change(Caller caller, MountRequest.Builder request, List<MetadataCache.NameKey> taken) {
        return names.change(taken, request, () -> change(caller, request));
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
