package io.moorage.mount.fuse;

import io.moorage.mount.exclusive.ExclusiveFiles;
import io.moorage.mount.files.Listings;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.files.MountedTree;
import io.moorage.mount.files.Stat;
import io.moorage.protocol.v1.MountInfo;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Encodes the structures of fuse.h that replies consist of, and translates between node ids and file ids. */
@NullMarked
final class FuseReplies {
    static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    static final int ENTRY_BYTES = 128;

    /** Programs choose the size of their buffers by it. */
    private static final int PREFERRED_IO_BYTES = 128 * 1024;

    private static final int BLOCK_BYTES = 4096;
    private static final long UNLIMITED_FILES = 1L << 32;

    private final MountContext mount;
    private final long nameSeconds;
    private final long attributeSeconds;

    /** The kernel asks for each name of a shared mount each time. A daemon could not tell when it has forgotten one. */
    FuseReplies(MountContext mount) {
        this.mount = mount;
        nameSeconds = mount.isImmutable() ? 3600 : mount.isShared() ? 0 : ExclusiveFiles.KERNEL_CACHE_SECONDS;
        attributeSeconds = mount.isShared() ? 1 : nameSeconds;
    }

    long fileId(long node) {
        return mount.nodeOf(node);
    }

    static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns a fuse_entry_out. */
    ByteBuffer entry(MountedTree.Shown shown) {
        return putEntry(allocate(ENTRY_BYTES), shown).flip();
    }

    /** Returns a fuse_entry_out by which the kernel remembers that a name does not exist. */
    ByteBuffer absence() {
        return allocate(ENTRY_BYTES).putLong(16, nameSeconds);
    }

    ByteBuffer putEntry(ByteBuffer to, MountedTree.Shown shown) {
        to.putLong(mount.nodeOf(shown.stat().id())).putLong(0);
        to.putLong(nameSeconds)
                .putLong(shown.cacheable() ? attributeSeconds : 0)
                .putLong(0);
        return putAttributes(to, shown.stat());
    }

    /** Returns a fuse_attr_out. */
    ByteBuffer attributes(MountedTree.Shown shown) {
        return putAttributes(
                        allocate(104)
                                .putLong(shown.cacheable() ? attributeSeconds : 0)
                                .putLong(0),
                        shown.stat())
                .flip();
    }

    /** The access time is the modification time. A directory has one link, which tells find(1) not to count subdirectories by it. */
    private static ByteBuffer putAttributes(ByteBuffer to, Stat stat) {
        to.putLong(stat.id()).putLong(stat.size()).putLong((stat.allocatedBytes() + 511) / 512);
        to.putLong(stat.modifiedSeconds()).putLong(stat.modifiedSeconds()).putLong(stat.changedSeconds());
        to.putInt(stat.modifiedNanos()).putInt(stat.modifiedNanos()).putInt(stat.changedNanos());
        to.putInt(stat.mode())
                .putInt(stat.unlinked() ? 0 : 1 + stat.otherNames())
                .putInt(stat.uid())
                .putInt(stat.gid());
        return to.putInt(0).putInt(PREFERRED_IO_BYTES).putInt(0);
    }

    /** Returns a fuse_statfs_out. */
    static ByteBuffer space(MountInfo info) {
        long free = Math.max(0, info.getCapacityBytes() - info.getUsedBytes()) / BLOCK_BYTES;
        long files = info.getCapacityEntries() == 0 ? UNLIMITED_FILES : info.getCapacityEntries();
        ByteBuffer out = allocate(80);
        out.putLong(info.getCapacityBytes() / BLOCK_BYTES).putLong(free).putLong(free);
        out.putLong(files).putLong(Math.max(0, files - info.getUsedEntries()));
        return out.putInt(BLOCK_BYTES).putInt(255).putInt(BLOCK_BYTES).clear();
    }

    /** Collects the records of a reply to READDIRPLUS: each a fuse_entry_out and a fuse_dirent. */
    final class Directory implements Listings.Sink {
        private static final int DIRENT_BYTES = 24;

        private final ByteBuffer out;

        Directory(int maxBytes) {
            this.out = allocate(Math.min(maxBytes, 64 * 1024));
        }

        @Override
        public boolean hasRoomFor(byte[] name) {
            return out.remaining() >= ENTRY_BYTES + DIRENT_BYTES + aligned(name.length);
        }

        @Override
        public void add(byte[] name, Stat listed, MountedTree.@Nullable Shown present, long nextOffset) {
            add(name, listed.id(), listed.type(), present, nextOffset);
        }

        /** Without attributes the node id is 0, and the kernel looks the name up when it needs to. */
        void add(byte[] name, long fileId, int type, MountedTree.@Nullable Shown present, long nextOffset) {
            int start = out.position();
            if (present != null) {
                putEntry(out, present);
            }
            out.position(start + ENTRY_BYTES);
            out.putLong(fileId)
                    .putLong(nextOffset)
                    .putInt(name.length)
                    .putInt(type >> 12)
                    .put(name);
            out.position(aligned(out.position()));
        }

        ByteBuffer bytes() {
            return out.flip();
        }
    }

    private static int aligned(int length) {
        return (length + 7) & ~7;
    }
}
