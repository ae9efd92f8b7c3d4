package io.moorage.node.kv;

import java.io.IOException;
import java.nio.file.Path;

/** Base of stores that keep their records in another form in the store below them. Closing it closes that store. */
public abstract class ForwardingStore implements KeyValueStore {
    protected final KeyValueStore below;

    protected ForwardingStore(KeyValueStore below) {
        this.below = below;
    }

    /** @param source the store below, or a view of it */
    protected abstract byte[] get(KeyValueReader source, Family family, byte[] key);

    /** @param isScan whether {@link #scan} was called */
    protected abstract Cursor cursor(KeyValueReader source, Family family, byte[] from, byte[] to, boolean isScan);

    @Override
    public byte[] get(Family family, byte[] key) {
        return get(below, family, key);
    }

    @Override
    public Cursor range(Family family, byte[] from, byte[] to) {
        return cursor(below, family, from, to, false);
    }

    @Override
    public View view() {
        View view = below.view();
        return new View() {
            @Override
            public byte[] get(Family family, byte[] key) {
                return ForwardingStore.this.get(view, family, key);
            }

            @Override
            public Cursor range(Family family, byte[] from, byte[] to) {
                return cursor(view, family, from, to, false);
            }

            @Override
            public Cursor scan(Family family, byte[] from, byte[] to) {
                return cursor(view, family, from, to, true);
            }

            @Override
            public void close() {
                view.close();
            }
        };
    }

    @Override
    public void reclaim(long freeBytes) throws IOException {
        below.reclaim(freeBytes);
    }

    @Override
    public void flush() {
        below.flush();
    }

    @Override
    public void checkpoint(Path directory) throws IOException {
        below.checkpoint(directory);
    }

    @Override
    public void close() {
        below.close();
    }
}
