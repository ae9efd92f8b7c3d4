package io.moorage.it.sweep;

import java.time.Duration;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/**
 * Bytes that a user has stored. They are random, so they take as much room on a disk as their size says.
 *
 * @param content names the bytes; items with the same content may share their storage
 * @param id of the noncurrent version or the upload, or the name of the snapshot
 */
@NullMarked
record Item(String volume, String key, String content, int size, State state, String id) {
    enum State {
        CURRENT,
        VERSION,
        SNAPSHOT,
        UPLOAD
    }

    static Item file(String volume, String key, int size) {
        return new Item(volume, key, volume + "/" + key, size, State.CURRENT, "");
    }

    Item keptAs(State kept, String keptId) {
        return new Item(volume, key, content, size, kept, keptId);
    }

    Item withContent(String other) {
        return new Item(volume, key, other, size, state, id);
    }

    Item at(String otherVolume, String otherKey) {
        return new Item(otherVolume, otherKey, content, size, state, id);
    }

    byte[] bytes() {
        byte[] bytes = new byte[size];
        new Random(content.hashCode()).nextBytes(bytes);
        return bytes;
    }

    /** An upload must be completed first. */
    byte[] read(Site site) {
        return state == State.SNAPSHOT
                ? site.api()
                        .retryingFor(Duration.ofSeconds(2))
                        .files(volume)
                        .inSnapshot(id)
                        .read(key)
                : site.s3()
                        .getObjectAsBytes(
                                get -> get.bucket(volume).key(key).versionId(state == State.VERSION ? id : null))
                        .asByteArray();
    }

    @Override
    public String toString() {
        return volume + ":" + key + (state == State.CURRENT ? "" : " (" + state + ")");
    }
}
