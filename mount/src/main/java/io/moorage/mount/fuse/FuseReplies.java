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

    /** The kernel's node id of the mounted directory. All other node ids are file ids. */
    private static final long ROOT_NODE = 1;

    /** Programs choose the size of their buffers by it. */
    private static final int PREFERRED_IO_BYTES = 128 * 1024;

    private static final int BLOCK_BYTES = 4096;
    private static final long UNLIMITED_FILES = 1L << 32;

    private final long rootId;
    private final long cacheSeconds;
    private final boolean isImmutable;

    FuseReplies(MountContext mount) {
        rootId = mount.facts().rootId();
        cacheSeconds =
                mount.isImmutable() ? 3600 : mount.settings().isExclusive() ? ExclusiveFiles.KERNEL_CACHE_SECONDS : 1;
        isImmutable = mount.isImmutable();
    }

    static long nodeOf(long fileId, long rootId) {
        return fileId == rootId ? ROOT_NODE : fileId == ROOT_NODE ? rootId : fileId;
    }

    /** The translation swaps two numbers, and so is its own inverse. */
    long fileId(long node) {
        return nodeOf(node, rootId);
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
        return allocate(ENTRY_BYTES).putLong(16, cacheSeconds);
    }

    ByteBuffer putEntry(ByteBuffer to, MountedTree.Shown shown) {
        to.putLong(nodeOf(shown.stat().id(), rootId)).putLong(0);
        to.putLong(shown.nameCacheable() || isImmutable ? cacheSeconds : 0)
                .putLong(shown.cacheable() ? cacheSeconds : 0)
                .putLong(0);
        return putAttributes(to, shown.stat());
    }

    /** Returns a fuse_attr_out. */
    ByteBuffer attributes(MountedTree.Shown shown) {
        return putAttributes(
                        allocate(104)
                                .putLong(shown.cacheable() ? cacheSeconds : 0)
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
