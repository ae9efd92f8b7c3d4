package io.moorage.mount.files;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import org.jspecify.annotations.NullMarked;

/** The names and attributes that all mounts of a daemon have seen lately, within 32 MiB. Thread-safe. */
@NullMarked
public final class MetadataCache {
    private static final int MAX_INODES = 50_000;
    private static final int MAX_NAME_BYTES = 12 << 20;
    private static final int BYTES_PER_NAME = 200;

    /** The mount is any object that stands for it. */
    record FileKey(Object mount, long id) {}

    record NameKey(Object mount, long directory, String name) {}

    record Named(long id, long askedAt) {}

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
