package io.moorage.node.kv;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A view for a long scan, whose owner can count, pace and end it. The blocks that its cursors read are not kept in the block cache.
 * Closing it leaves the underlying view open.
 *
 * @param afterRecord runs whenever a cursor leaves a record; may block, and may throw to end the scan
 */
@NullMarked
public record ObservedView(KeyValueReader view, Runnable afterRecord) implements KeyValueStore.View {
    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
        return view.get(family, key);
    }

    @Override
    public Cursor range(Family family, byte[] from, byte[] to) {
        Cursor cursor = view.scan(family, from, to);
        return new Cursor() {
            @Override
            public boolean valid() {
                return cursor.valid();
            }

            @Override
            public byte[] key() {
                return cursor.key();
            }

            @Override
            public byte[] value() {
                return cursor.value();
            }

            @Override
            public void next() {
                cursor.next();
                afterRecord.run();
            }

            @Override
            public void seek(byte[] key) {
                cursor.seek(key);
            }

            @Override
            public void close() {
                cursor.close();
            }
        };
    }

    @Override
    public void close() {}
}
