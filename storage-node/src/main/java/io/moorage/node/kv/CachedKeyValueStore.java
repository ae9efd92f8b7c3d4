package io.moorage.node.kv;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A write-through cache of current entries ({@link Family#HEAD}) in front of a store. Every write first looks up the entry that
 * it replaces, and applications overwrite the same few keys, so most of these look-ups need no call into RocksDB.
 *
 * <p>Only {@link #get} reads the cache, and only the one writer may call it. Views and cursors read the store itself, because
 * they need a consistent snapshot.
 *
 * <p>Invalidation: all stores of a node share one {@link ValueCache}; each keys its values by a generation number. After a range
 * delete or a failed write the store takes a new generation, which makes all its cached values unreachable at once; they are
 * evicted later like any unused value.
 */
public final class CachedKeyValueStore implements KeyValueStore {
    private static final Family CACHED = Family.HEAD;

    private final KeyValueStore store;
    private final ValueCache cache;
    private long generation;

    /** Takes ownership of the store: {@link #close} closes it. */
    public CachedKeyValueStore(KeyValueStore store, ValueCache cache) {
        this.store = store;
        this.cache = cache;
        this.generation = cache.newGeneration();
    }

    @Override
    public byte[] get(Family family, byte[] key) {
        if (family != CACHED) {
            return store.get(family, key);
        }
        byte[] value = cache.get(generation, key);
        if (value == null) {
            value = store.get(family, key);
            if (value != null) {
                cache.put(generation, key, value);
            }
        }
        return value;
    }

    @Override
    public void write(List<RangeDelete> deletes, List<Mutation> mutations) {
        try {
            store.write(deletes, mutations);
        } catch (RuntimeException | Error e) {
            // Whether the batch was written is unknown.
            generation = cache.newGeneration();
            throw e;
        }
        if (deletes.stream().anyMatch(delete -> delete.family() == CACHED)) {
            generation = cache.newGeneration();
        }
        for (Mutation mutation : mutations) {
            if (mutation.family() != CACHED) {
                continue;
            }
            if (mutation.value() == null) {
                cache.remove(generation, mutation.key());
            } else {
                cache.put(generation, mutation.key(), mutation.value());
            }
        }
    }

    @Override
    public Cursor range(Family family, byte[] from, byte[] to) {
        return store.range(family, from, to);
    }

    @Override
    public Cursor scan(Family family, byte[] from, byte[] to) {
        return store.scan(family, from, to);
    }

    @Override
    public View view() {
        return store.view();
    }

    @Override
    public void reclaim(long freeBytes) throws IOException {
        store.reclaim(freeBytes);
    }

    @Override
    public void flush() {
        store.flush();
    }

    @Override
    public void checkpoint(Path directory) throws IOException {
        store.checkpoint(directory);
    }

    @Override
    public void close() {
        store.close();
    }

    /** Recently read or written values of all stores of a node, in bounded heap memory. Thread-safe. */
    public static final class ValueCache {
        /** Entries with many extents have longer values; one of them would evict a thousand others. */
        private static final int MAX_VALUE_BYTES = 2048;

        /** Heap that a cached value takes besides its bytes: two array headers, a {@link Key}, a node of the cache. */
        private static final int OVERHEAD_BYTES = 200;

        private final AtomicLong generations = new AtomicLong();
        private final Cache<Key, byte[]> values;

        private record Key(long generation, byte[] bytes) {
            @Override
            public boolean equals(Object other) {
                return other instanceof Key key && key.generation == generation && Arrays.equals(key.bytes, bytes);
            }

            @Override
            public int hashCode() {
                return Long.hashCode(generation) + 31 * Arrays.hashCode(bytes);
            }
        }

        /** @param maxBytes approximate bound on the heap that it takes */
        public ValueCache(long maxBytes) {
            values = Caffeine.newBuilder()
                    .maximumWeight(maxBytes)
                    .weigher((Key key, byte[] value) -> OVERHEAD_BYTES + key.bytes.length + value.length)
                    .executor(Runnable::run)
                    .build();
        }

        private long newGeneration() {
            return generations.incrementAndGet();
        }

        private byte[] get(long generation, byte[] key) {
            return values.getIfPresent(new Key(generation, key));
        }

        private void put(long generation, byte[] key, byte[] value) {
            if (value.length <= MAX_VALUE_BYTES) {
                values.put(new Key(generation, key), value);
            } else {
                remove(generation, key);
            }
        }

        private void remove(long generation, byte[] key) {
            values.invalidate(new Key(generation, key));
        }
    }
}
