package io.moorage.mount.files;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.MountedFile;
import org.jspecify.annotations.NullMarked;

/** The names and attributes that all mounts of a daemon have seen lately, and the copies of contended files, within 40 MiB. Thread-safe. */
@NullMarked
public final class MetadataCache {
    private static final int MAX_INODES = 50_000;
    private static final int MAX_NAME_BYTES = 12 << 20;
    private static final int BYTES_PER_NAME = 200;
    private static final int MAX_COPY_BYTES = 8 << 20;
    private static final int BYTES_PER_COPY = 600;
    private static final int MAX_CONTENDED_NAMES = 1024;
    private static final int MAX_LEASES = 4096;

    /** The mount is any object that stands for it. */
    record FileKey(Object mount, long id) {}

    record NameKey(Object mount, long directory, String name) {}

    /** @param leaseId of the {@link Lease} that came with the answer; 0 if none did */
    record Named(long id, long askedAt, long leaseId) {}

    /** A NameLease of a directory, and its end. */
    record Lease(long id, long until) {}

    /** A file as the lookup of a contended name has found it. The bytes are all of them, or none. */
    record Copy(MountedFile file, ByteString bytes) {}

    /** Evicts the least recently used. Caffeine might refuse a new copy, which is the one that is needed. */
    final com.google.common.cache.Cache<FileKey, Copy> copies = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_COPY_BYTES)
            .weigher((FileKey key, Copy copy) -> BYTES_PER_COPY
                    + 2 * copy.file().getSerializedSize()
                    + copy.bytes().size())
            .build();

    final com.google.common.cache.Cache<NameKey, Long> contended = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(MAX_CONTENDED_NAMES)
            .build();

    final Cache<FileKey, Lease> leases = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumSize(MAX_LEASES)
            .build();

    final Cache<FileKey, Inode> inodes = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumSize(MAX_INODES)
            .build();

    final Cache<NameKey, Named> names = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(MAX_NAME_BYTES)
            .weigher((NameKey key, Named value) ->
                    BYTES_PER_NAME + 2 * key.name().length())
            .build();
}
