package io.moorage.mount.files;

import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.ListCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The names of a shared mount's directories. Each page comes from the cluster. Thread-safe. */
@NullMarked
final class SharedListings implements Listings.Source {
    private final MountContext mount;
    private final Inodes inodes;
    private final Freshness freshness;
    private final ContendedNames contended;
    private final Function<Inode, Shown> show;

    SharedListings(
            MountContext mount,
            Inodes inodes,
            Freshness freshness,
            ContendedNames contended,
            Function<Inode, Shown> show) {
        this.mount = mount;
        this.inodes = inodes;
        this.freshness = freshness;
        this.contended = contended;
        this.show = show;
    }

    @Override
    public MountResponse page(Waiter waiter, long directory, String after) {
        ListCall.Builder call = ListCall.newBuilder()
                .setDirectory(inodes.ref(directory))
                .setAfter(after)
                .setLimit(Listings.PAGE_ENTRIES);
        MountResponse page =
                mount.client().call(waiter, MountRequest.newBuilder().setList(call));
        page.getFilesList().forEach(inodes::rememberKey);
        return page;
    }

    @Override
    public @Nullable Shown confirm(long directory, String name, Stat listed, String key, long askedAt) {
        if (contended.contains(name)
                || !freshness.isFresh(Freshness.ofFile(listed.id()), askedAt)
                || !freshness.isFresh(Freshness.ofName(directory, name), askedAt)
                || inodes.otherNameLastsMs(inodes.get(listed.id()), new KernelNames.Name(directory, name)) > 0) {
            return null;
        }
        Inode inode = inodes.observe(listed, askedAt);
        inodes.name(directory, name, inode, key, askedAt);
        return show.apply(inode);
    }
}
