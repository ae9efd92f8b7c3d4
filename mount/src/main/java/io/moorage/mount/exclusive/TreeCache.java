package io.moorage.mount.exclusive;

import io.moorage.mount.budget.BufferPool;
import io.moorage.mount.files.Listings;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.ListCall;
import io.moorage.protocol.v1.LookupCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.StatCall;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The files and names that an exclusive mount knows, within its share of 24 MiB. Guarded by the mount's lock, except {@link #list}.
 *
 * <p>The lease excludes other writers, so only a file with a hard link outside the directory expires. Whatever an uncommitted record has touched stays here. So the cluster is right about all
 * that is missing, and an answer of the cluster never replaces what is cached. One race remains: while an answer is on its way, its file may
 * be loaded by another call, changed, committed and evicted. Hence an answer is dropped if a change that it may lack was evicted.
 */
@NullMarked
final class TreeCache {
    private static final int HEAP_BYTES = 24 << 20;

    /** A call needs a few nodes at once, and must not lose one while it loads the next. */
    private static final int YOUNGEST_NODES = 16;

    private static final long OUTSIDE_NAME_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A call needs something that takes a wait. It must let go of the lock, run {@link #load}, and begin again. */
    static final class Missing extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final transient Consumer<Waiter> load;

        Missing(Consumer<Waiter> load) {
            super(null, null, false, false);
            this.load = load;
        }

        /** Takes a buffer, or throws what waits for one. */
        static ByteBuffer bufferOf(BufferPool pool) {
            ByteBuffer buffer = pool.poll(0);
            if (buffer == null) {
                throw new Missing(waiter -> pool.give(pool.take(waiter)));
            }
            return buffer;
        }
    }

    /** The state of the mount when a call to the cluster began. */
    private record Moment(long committed, long keyEpoch) {}

    private final MountContext mount;
    private final LogSender sender;
    /** The least recently used one is first. */
    private final Map<Long, Node> nodes = new LinkedHashMap<>(16, 0.75f, true);

    /** When the files that have a name outside were loaded, by their ids; the oldest is first. */
    private final Map<Long, Long> withNameOutside = new LinkedHashMap<>();

    private final LongConsumer onResize = this::resize;
    private long heapBytes;

    /** The last record whose effect was evicted. */
    private long evictedThrough;

    /** Counts the moves of directories, each of which changes the keys below it. */
    private long keyEpoch;

    private long generation;

    TreeCache(MountContext mount, LogSender sender) {
        this.mount = mount;
        this.sender = sender;
    }

    private void resize(long bytes) {
        heapBytes += bytes;
    }

    @Nullable
    Node peek(long id) {
        return nodes.get(id);
    }

    /** Returns a file, also if it was deleted a moment ago. */
    Node node(long id) {
        Node node = nodes.get(id);
        if (node == null) {
            throw new Missing(waiter -> stat(waiter, id));
        }
        return node;
    }

    /** Fails with ESTALE, after which the kernel looks its path up again. */
    Node existing(long id) {
        Node node = node(id);
        if (node.isGone) {
            throw new Errno(Errno.ESTALE);
        }
        return node;
    }

    Node directory(long id) {
        Node node = node(id);
        if (node.isGone || !node.isDirectory()) {
            throw new Errno(node.isGone ? Errno.ENOENT : Errno.ENOTDIR);
        }
        return node;
    }

    /** Returns null if the name does not exist. */
    @Nullable
    Node child(Node directory, String name) {
        DirectoryNames.Name known = directory.names.get(name);
        if (known == null) {
            listIfWorthIt(directory);
            throw new Missing(waiter -> lookUp(waiter, directory.id, name));
        }
        return known.exists() ? node(known.id()) : null;
    }

    Node requireChild(Node directory, String name) {
        Node child = child(directory, name);
        if (child == null) {
            throw new Errno(Errno.ENOENT);
        }
        return child;
    }

    /** One page answers all further look-ups in most directories. */
    void listIfWorthIt(Node directory) {
        if (directory.names.isWorthListing()) {
            int limit = (int) Math.max(1, Math.min(Listings.PAGE_ENTRIES, capacity() / 8192));
            throw new Missing(waiter -> list(waiter, directory.id, "", limit));
        }
    }

    /** Returns the length of a directory's key. */
    int keyBytes(Node directory) {
        if (directory.keyEpoch != keyEpoch) {
            throw new Missing(waiter -> stat(waiter, directory.id));
        }
        return directory.keyBytes;
    }

    void noteMovedDirectory() {
        keyEpoch++;
    }

    /** Adds a file that the mount has created, or that the cluster has described. */
    Node add(MountedFile file, int keyBytes) {
        Node node = new Node(file, onResize);
        node.generation = ++generation;
        node.keyBytes = keyBytes;
        node.keyEpoch = keyEpoch;
        nodes.put(node.id, node);
        if (file.getHasNameOutside()) {
            withNameOutside.put(node.id, mount.clock().nanos());
        }
        heapBytes += node.heapBytes();
        return node;
    }

    void noteChangedBytes(Node file) {
        file.generation = ++generation;
        file.version = 0;
    }

    /** Makes the next call ask the cluster, which must have all changes of the file. */
    void forget(Node node) {
        nodes.remove(node.id);
        evicted(node);
    }

    /** Forgets the files whose names outside the directory other writers may have deleted by now. */
    void expireOutsideNames() {
        long now = mount.clock().nanos();
        List<Long> expired = withNameOutside.entrySet().stream()
                .takeWhile(loaded -> now - loaded.getValue() > OUTSIDE_NAME_NANOS)
                .map(Map.Entry::getKey)
                .toList();
        for (long id : expired) {
            Node node = nodes.get(id);
            if (node != null && node.changedBy <= sender.log().committed()) {
                forget(node);
            }
        }
    }

    /** For a daemon that has answered no call yet. */
    void clear() {
        nodes.clear();
        withNameOutside.clear();
        heapBytes = 0;
    }

    /** Commits the changes of a file, and asks the cluster how many extents it has. The caller must not hold the lock. */
    void countExtents(Waiter waiter, Node file) {
        long counted;
        synchronized (sender) {
            counted = file.generation;
            sender.drain(waiter, file.changedBy);
        }
        int extents = describe(waiter, file.id).getExtents();
        synchronized (sender) {
            if (file.generation == counted) {
                file.maxExtents = extents;
                file.countedGeneration = counted;
            }
        }
    }

    /** Whether the cache still has the effects of all records after this one. */
    boolean hasChangesAfter(long sequence) {
        return evictedThrough <= sequence;
    }

    /** As {@link #forget}, for the names of a directory. */
    void forgetNames(Node directory) {
        long committed = sender.log().committed();
        directory.names.forgetCommitted(committed);
        evictedThrough = Math.max(evictedThrough, Math.min(committed, directory.changedBy));
    }

    private void evicted(Node node) {
        withNameOutside.remove(node.id);
        heapBytes -= node.heapBytes();
        evictedThrough = Math.max(evictedThrough, node.changedBy);
    }

    private long capacity() {
        return mount.budget().exclusiveShareOf(HEAP_BYTES);
    }

    /** Evicts a quarter of a full cache. Returns false if uncommitted changes keep it full. */
    boolean makeRoom() {
        long capacity = capacity();
        if (heapBytes <= capacity) {
            return true;
        }
        Iterator<Node> oldest = nodes.values().iterator();
        for (int left = nodes.size(); left > 0 && heapBytes > capacity - capacity / 4; left--) {
            Node node = oldest.next();
            if (left > YOUNGEST_NODES && node.changedBy <= sender.log().committed()) {
                oldest.remove();
                evicted(node);
            } else if (node.names.heapBytes() > Math.max(capacity / 8, 16 * 1024)) {
                forgetNames(node);
            }
        }
        return heapBytes <= capacity;
    }

    private MountedFile describe(Waiter waiter, long id) {
        StatCall.Builder call = StatCall.newBuilder().setFile(refOf(id));
        return mount.client()
                .call(waiter, MountRequest.newBuilder().setStat(call))
                .getFile();
    }

    private void stat(Waiter waiter, long id) {
        Moment asked = now();
        MountedFile file = describe(waiter, id);
        synchronized (sender) {
            if (isValid(asked)) {
                learn(file, asked);
            }
        }
    }

    private void lookUp(Waiter waiter, long directoryId, String name) {
        Moment asked = now();
        LookupCall.Builder call =
                LookupCall.newBuilder().setDirectory(refOf(directoryId)).setName(name);
        MountedFile file = null;
        try {
            file = mount.client()
                    .call(waiter, MountRequest.newBuilder().setNeedsLatest(true).setLookup(call))
                    .getFile();
        } catch (Errno e) {
            if (e.number() != Errno.ENOENT) {
                throw e;
            }
        }
        synchronized (sender) {
            Node directory = nodes.get(directoryId);
            if (directory != null && isValid(asked)) {
                directory.names.learn(name, file == null ? DirectoryNames.Name.ABSENT : learn(file, asked));
            }
        }
    }

    /** Returns a page as the cluster has it, and learns from it. The caller must not hold the lock. */
    MountResponse list(Waiter waiter, long directoryId, String after, int limit) {
        Moment asked = now();
        ListCall.Builder call = ListCall.newBuilder()
                .setDirectory(refOf(directoryId))
                .setAfter(after)
                .setLimit(limit);
        MountResponse page = mount.client()
                .call(waiter, MountRequest.newBuilder().setNeedsLatest(true).setList(call));
        synchronized (sender) {
            makeRoom();
            Node directory = nodes.get(directoryId);
            if (directory != null && isValid(asked)) {
                page.getFilesList().forEach(file -> directory.names.learn(file.getName(), learn(file, asked)));
                directory.names.listed(after, page);
            }
        }
        return page;
    }

    static FileRef refOf(long id) {
        return FileRef.newBuilder().setId(id).build();
    }

    private Moment now() {
        synchronized (sender) {
            return new Moment(sender.log().committed(), keyEpoch);
        }
    }

    private boolean isValid(Moment asked) {
        return hasChangesAfter(asked.committed);
    }

    private DirectoryNames.Name learn(MountedFile file, Moment asked) {
        Node known = nodes.get(file.getPosix().getFileId());
        Node node = known == null ? add(file, 0) : known;
        if (known == null || known.keyEpoch < asked.keyEpoch) {
            node.keyBytes = file.getKeyBytes().size();
            node.keyEpoch = asked.keyEpoch;
        }
        return new DirectoryNames.Name(node.id, node.type(), 0);
    }
}
