package io.moorage.node.encryption;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.ForwardingStore;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.protocol.DataKey;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BooleanSupplier;
import net.jpountz.lz4.LZ4Factory;

/**
 * Compresses and encrypts the values of a store, each bound to its family and key. Keys stay as they are, so a {@link PagedStore} above
 * moves those with names into values. Before sealing, a value is followed by its length if it is compressed, and by a flag that says so.
 */
public final class SealedStore extends ForwardingStore {
    /** Greater than the keys of all records. In META it holds the id of the store's key, unencrypted. */
    static final byte[] KEY_ID = HexFormat.of().parseHex("ff".repeat(33));

    private static final int MIN_COMPRESSED_BYTES = 128;
    private static final int TRAILER_BYTES = Integer.BYTES + 1;
    private static final int COPY_BATCH_BYTES = 1 << 20;
    private static final LZ4Factory LZ4 = LZ4Factory.fastestInstance();

    private final DataKey dataKey;

    private SealedStore(KeyValueStore below, DataKey dataKey) {
        super(below);
        this.dataKey = dataKey;
    }

    /** Returns the id of the key that a store needs, or {@link DataKey#PLAIN}. */
    public static long keyId(KeyValueReader stored) {
        byte[] id = stored.get(Family.META, KEY_ID);
        return id == null ? DataKey.PLAIN : ByteBuffer.wrap(id).getLong();
    }

    /** Wraps a store that is empty or encrypted with this key, so that callers read and write plain records. */
    public static KeyValueStore open(KeyValueStore stored, DataKey key) {
        if (keyId(stored) == DataKey.PLAIN) {
            byte[] id = ByteBuffer.allocate(Long.BYTES).putLong(key.id()).array();
            stored.write(List.of(), List.of(new Mutation(Family.META, KEY_ID, id)));
        }
        return new PagedStore(new SealedStore(stored, key));
    }

    /** Copies all records into an empty store, and flushes that. Either store may be encrypted. */
    public static void copy(KeyValueStore source, KeyValueStore target, BooleanSupplier hasRoom) throws IOException {
        for (Family family : Family.values()) {
            try (View view = source.view();
                    Cursor cursor = view.scan(family, new byte[0], KEY_ID)) {
                while (cursor.valid()) {
                    if (Thread.currentThread().isInterrupted()) {
                        throw new InterruptedIOException("the node is stopping");
                    }
                    if (!hasRoom.getAsBoolean()) {
                        throw new IOException("the disk has no room for a second copy of the state; enlarge it");
                    }
                    List<Mutation> batch = new ArrayList<>();
                    for (int bytes = 0; bytes < COPY_BATCH_BYTES && cursor.valid(); cursor.next()) {
                        Mutation record = new Mutation(family, cursor.key(), cursor.value());
                        bytes += record.key().length + record.value().length;
                        batch.add(record);
                    }
                    target.write(List.of(), batch);
                }
            }
        }
        target.flush();
    }

    @Override
    public void write(List<RangeDelete> deletes, List<Mutation> mutations) {
        below.write(deletes, mutations.stream().map(this::seal).toList());
    }

    @Override
    protected byte[] get(KeyValueReader source, Family family, byte[] key) {
        byte[] sealed = source.get(family, key);
        return sealed == null ? null : unseal(dataKey, family, key, sealed);
    }

    @Override
    protected Cursor cursor(KeyValueReader source, Family family, byte[] from, byte[] to, boolean isScan) {
        Cursor sealed = isScan ? source.scan(family, from, to) : source.range(family, from, to);
        return new Cursor() {
            @Override
            public boolean valid() {
                return sealed.valid();
            }

            @Override
            public byte[] key() {
                return sealed.key();
            }

            @Override
            public byte[] value() {
                return unseal(dataKey, family, sealed.key(), sealed.value());
            }

            @Override
            public void next() {
                sealed.next();
            }

            @Override
            public void seek(byte[] key) {
                sealed.seek(key);
            }

            @Override
            public void close() {
                sealed.close();
            }
        };
    }

    private Mutation seal(Mutation plain) {
        byte[] value = plain.value();
        if (value == null) {
            return plain;
        }
        byte[] compressed = value.length < MIN_COMPRESSED_BYTES
                ? value
                : LZ4.fastCompressor().compress(value);
        byte[] packed = compressed.length + TRAILER_BYTES > value.length
                ? Arrays.copyOf(value, value.length + 1)
                : ByteBuffer.allocate(compressed.length + TRAILER_BYTES)
                        .put(compressed)
                        .putInt(value.length)
                        .put((byte) 1)
                        .array();
        return new Mutation(plain.family(), plain.key(), dataKey.seal(packed, context(plain.family(), plain.key())));
    }

    static byte[] unseal(DataKey dataKey, Family family, byte[] key, byte[] sealed) {
        byte[] packed;
        try {
            packed = dataKey.open(sealed, context(family, key));
        } catch (GeneralSecurityException e) {
            throw new StoreIoException("an encrypted record in " + family + " is damaged", e);
        }
        if (packed[packed.length - 1] == 0) {
            return Arrays.copyOf(packed, packed.length - 1);
        }
        int end = packed.length - TRAILER_BYTES;
        return LZ4.safeDecompressor()
                .decompress(packed, 0, end, ByteBuffer.wrap(packed).getInt(end));
    }

    private static byte[] context(Family family, byte[] key) {
        return ByteBuffer.allocate(1 + key.length)
                .put((byte) family.ordinal())
                .put(key)
                .array();
    }
}
