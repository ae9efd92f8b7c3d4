package io.moorage.mount.files;

import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.ListCall;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The names of a shared mount's directories. Each page comes from the cluster. Thread-safe. */
@NullMarked
final class SharedListings implements Listings.Source {
    private final MountContext mount;
    private final Inodes inodes;

    SharedListings(MountContext mount, Inodes inodes) {
        this.mount = mount;
        this.inodes = inodes;
    }

    @Override
    public MountResponse page(Waiter waiter, long directory, String after) {
        ListCall.Builder call = ListCall.newBuilder()
                .setDirectory(inodes.ref(directory))
                .setAfter(after)
                .setLimit(Listings.PAGE_ENTRIES);
        long askedAt = mount.clock().nanos();
        MountResponse page =
                mount.client().call(waiter, inodes.names.newRequest().setList(call));
        long leaseId = inodes.names.takeLease(directory, page, askedAt);
        for (MountedFile file : page.getFilesList()) {
            inodes.rememberKey(file);
            if (leaseId != 0 || mount.isImmutable()) {
                long id = inodes.observe(Stat.of(file), askedAt).id();
                inodes.names.add(
                        inodes.names.key(directory, file.getName()), new MetadataCache.Named(id, askedAt, leaseId));
            }
        }
        return page;
    }

    /** The kernel may cache only the names of an earlier state. */
    @Override
    public @Nullable Shown confirm(long directory, String name, Stat listed, long askedAt) {
        return mount.isImmutable() ? new Shown(listed, true) : null;
    }
}
