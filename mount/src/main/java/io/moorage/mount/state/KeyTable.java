package io.moorage.mount.state;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Maps file ids to keys in a mount of an earlier state, where the cluster knows files only by key, and the kernel only by id. It is a
 * chained hash table in a file, and grows by the files that are visited. Thread-safe.
 *
 * <p>The file starts with the position of each bucket's newest record. A record has the position of the next one, the id, and the key.
 * A key with a negative length is {@linkplain StateKey#seal sealed}.
 */
@NullMarked
public final class KeyTable implements Closeable {
    private static final int BUCKETS = 1 << 20;

    private static final int MAX_UNSTORED_BYTES = 4 << 20;
    private static final int BYTES_PER_KEY = 150;

    private final RandomAccessFile file;
    private final StateKey stateKey;

    /**
     * The latest keys for which the disk had no room. If one is evicted, the kernel gets ESTALE and looks its path up again. Caffeine might
     * evict a new key before an old one.
     */
    private final Cache<Long, String> unstored = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_UNSTORED_BYTES)
            .weigher((Long id, String key) -> BYTES_PER_KEY + 2 * key.length())
            .build();

    public KeyTable(Path path, StateKey stateKey) throws IOException {
        this.stateKey = stateKey;
        file = new RandomAccessFile(path.toFile(), "rw");
        file.setLength(Math.max(file.length(), (long) BUCKETS * Long.BYTES));
    }

    public synchronized Optional<String> get(long id) throws IOException {
        String key = unstored.getIfPresent(id);
        return key != null ? Optional.of(key) : findStored(id);
    }

    private Optional<String> findStored(long id) throws IOException {
        for (long position = read(bucket(id), Long.BYTES).getLong(); position != 0; ) {
            ByteBuffer head = read(position, 20);
            if (head.getLong(8) == id) {
                int length = head.getInt(16);
                byte[] text = read(position + 20, Math.abs(length)).array();
                return Optional.of(new String(length < 0 ? stateKey.unseal(text) : text, StandardCharsets.UTF_8));
            }
            position = head.getLong(0);
        }
        return Optional.empty();
    }

    public synchronized void put(long id, String key) throws IOException {
        if (findStored(id).isEmpty()) {
            try {
                store(id, key);
            } catch (IOException e) {
                unstored.put(id, key);
            }
        }
    }

    private void store(long id, String key) throws IOException {
        byte[] plain = key.getBytes(StandardCharsets.UTF_8);
        boolean seals = stateKey.isOn();
        byte[] text = seals ? stateKey.seal(plain) : plain;
        long next = read(bucket(id), Long.BYTES).getLong();
        long position = file.length();
        file.seek(position);
        file.write(ByteBuffer.allocate(20 + text.length)
                .putLong(next)
                .putLong(id)
                .putInt(seals ? -text.length : text.length)
                .put(text)
                .array());
        file.seek(bucket(id));
        file.write(ByteBuffer.allocate(Long.BYTES).putLong(position).array());
    }

    private static long bucket(long id) {
        return (long) Math.floorMod(Long.hashCode(id), BUCKETS) * Long.BYTES;
    }

    private ByteBuffer read(long position, int length) throws IOException {
        byte[] bytes = new byte[length];
        file.seek(position);
        file.readFully(bytes);
        return ByteBuffer.wrap(bytes);
    }

    @Override
    public synchronized void close() throws IOException {
        file.close();
    }
}
