package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * All resources, in memory and in a {@link ResourceLog}, with the last changes, from which watches resume. It takes the
 * place of etcd. Thread-safe.
 *
 * <ul>
 *   <li>Objects are immutable once stored: callers copy before they change.
 *   <li>A read-modify-write holds the store's monitor from the read to the write. Reads alone need no lock.
 *   <li>Listeners run inside the monitor, in the order of versions; they must not block.
 *   <li>{@link #force} syncs the log outside of the monitor, so that concurrent writers share an fsync. A write is
 *       answered after it.
 * </ul>
 */
public final class ResourceStore implements AutoCloseable {
    /** Changes that are kept for watches; a watch that is further behind gets 410 Gone and lists again. */
    static final int MAX_RECENT_CHANGES = 2_000;

    /** Bounds the heap of those changes too. Each holds whole resources, of about 20 KiB for a Volume. */
    static final long MAX_RECENT_BYTES = 8L * 1024 * 1024;

    /** Heap of a JSON node without its text, and of its entry in its parent. */
    private static final int NODE_BYTES = 128;

    private static final long REWRITE_ABOVE_BYTES = 8L * 1024 * 1024;
    private static final int REWRITE_FACTOR = 4;
    /** Written every few seconds, and worthless after a crash of the machine: their changes are not synced. */
    private static final Set<String> UNSYNCED = Set.of("leases.coordination.k8s.io", "events");

    /**
     * Identifies a resource.
     *
     * @param resource type such as "volumes.moorage.io"
     * @param namespace "" for cluster-scoped resources
     */
    public record Key(String resource, String namespace, String name) implements Comparable<Key> {
        private static final Comparator<Key> ORDER = Comparator.comparing(Key::resource)
                .thenComparing(Key::namespace)
                .thenComparing(Key::name);

        @Override
        public int compareTo(Key other) {
            return ORDER.compare(this, other);
        }
    }

    /**
     * @param version resource version after the change
     * @param before null if the resource was created
     * @param after null if the resource was deleted
     */
    public record Change(long version, Key key, ObjectNode before, ObjectNode after) {}

    private final ConcurrentNavigableMap<Key, ObjectNode> objects = new ConcurrentSkipListMap<>();
    private final Deque<Change> recent = new ArrayDeque<>();
    private final Set<Consumer<Change>> listeners = ConcurrentHashMap.newKeySet();
    private final ResourceLog log;
    private volatile long version;
    /** Version of the newest change that is no longer in {@link #recent}. */
    private long forgottenVersion;

    private long recentBytes;
    private long rewrittenBytes;
    private long numberToForce;

    /** Whether the files still have the wrapping key of a deleted Secret. */
    private boolean hasErasedKey;

    /** Returns the readable resources of a log and its copy without changing either, and describes each damage to a listener. */
    public static List<ObjectNode> peek(Path file, Path copy, Consumer<String> onDamage) throws IOException {
        LogContent first = LogContent.read(file);
        LogContent second = LogContent.read(copy);
        first.damage().ifPresent(place -> onDamage.accept(file + " is damaged " + place));
        second.damage().ifPresent(place -> onDamage.accept(copy + " is damaged " + place));
        return List.copyOf(first.mergedWith(second).values());
    }

    private ResourceStore(Path file, Path copy) throws IOException {
        log = new ResourceLog(file, copy);
        version = log.read(objects);
        forgottenVersion = version;
        rewrite();
    }

    /**
     * Opens the log and its copy. One that is missing or behind is written anew from the other.
     *
     * @throws IOException if a file cannot be read, or is damaged and must be moved away
     */
    public static ResourceStore open(Path file, Path copy) throws IOException {
        return new ResourceStore(file, copy);
    }

    /** Reads both files, and writes them anew from memory if one has been damaged. */
    public synchronized void scrub() {
        Optional<Path> damaged = log.findDamaged();
        damaged.ifPresent(file -> LoggerFactory.getLogger(ResourceStore.class)
                .warn("{} is damaged or missing, and is written anew; check the disk", file));
        if (damaged.isPresent() || hasErasedKey) {
            rewrite();
        }
    }

    public Optional<ObjectNode> get(Key key) {
        return Optional.ofNullable(objects.get(key));
    }

    /** @param namespace "" for all namespaces */
    public List<ObjectNode> list(String resource, String namespace) {
        Key from = new Key(resource, namespace, "");
        Key to = namespace.isEmpty() ? new Key(resource + "\0", "", "") : new Key(resource, namespace + "\0", "");
        return new ArrayList<>(objects.subMap(from, true, to, false).values());
    }

    /** Returns a live view of all resources. */
    public Map<Key, ObjectNode> all() {
        return objects;
    }

    /** Resource version of the last change. */
    public long version() {
        return version;
    }

    /** Stores an object and sets its resource version. The caller must not change the object afterwards. */
    public synchronized ObjectNode put(Key key, ObjectNode object) {
        long next = version + 1;
        object.withObject("/metadata").put("resourceVersion", Long.toString(next));
        append(key, next, object);
        publish(new Change(next, key, objects.put(key, object), object));
        return object;
    }

    /** @return the removed object, with the resource version of its removal; empty if there was none */
    public synchronized Optional<ObjectNode> remove(Key key) {
        ObjectNode present = objects.get(key);
        if (present == null) {
            return Optional.empty();
        }
        long next = version + 1;
        ObjectNode last = present.deepCopy();
        last.withObject("/metadata").put("resourceVersion", Long.toString(next));
        append(key, next, null);
        objects.remove(key);
        publish(new Change(next, key, last, null));
        if (key.resource().equals("secrets") && present.path("data").has("masterKey")) {
            // Deleting its wrapping key erases a volume, so no earlier line may keep the key.
            hasErasedKey = true;
            rewrite();
        }
        return Optional.of(last);
    }

    private void append(Key key, long next, ObjectNode object) {
        long number = log.append(LogContent.change(key, next, object));
        if (!UNSYNCED.contains(key.resource())) {
            numberToForce = number;
        }
        version = next;
    }

    private void publish(Change change) {
        recent.addLast(change);
        recentBytes += heapBytes(change.before()) + heapBytes(change.after());
        while (recent.size() > MAX_RECENT_CHANGES || recentBytes > MAX_RECENT_BYTES) {
            Change oldest = recent.removeFirst();
            recentBytes -= heapBytes(oldest.before()) + heapBytes(oldest.after());
            forgottenVersion = oldest.version();
        }
        listeners.forEach(listener -> listener.accept(change));
        if (log.size() > REWRITE_ABOVE_BYTES && log.size() > REWRITE_FACTOR * rewrittenBytes) {
            rewrite();
        }
    }

    /** Estimates the heap that a tree takes; 0 for null. */
    private static long heapBytes(JsonNode tree) {
        if (tree == null) {
            return 0;
        }
        long bytes = NODE_BYTES + (tree.isTextual() ? tree.textValue().length() : 0);
        for (JsonNode child : tree) {
            bytes += heapBytes(child);
        }
        return bytes;
    }

    /** Compacts the log to one line for each resource. */
    private synchronized void rewrite() {
        log.rewrite(LogContent.snapshot(version, objects));
        hasErasedKey = false;
        rewrittenBytes = log.size();
    }

    /** Blocks until all changes so far are on disk. Must not be called inside the monitor. */
    public void force() {
        long number;
        synchronized (this) {
            number = numberToForce;
        }
        log.force(number);
    }

    /**
     * Calls the listener for every change after a version: at once for those that have happened, then for each new one.
     *
     * @return false if changes since that version are no longer kept; the listener is not registered then
     */
    public synchronized boolean listen(long sinceVersion, Consumer<Change> listener) {
        if (sinceVersion < forgottenVersion) {
            return false;
        }
        recent.stream().filter(change -> change.version() > sinceVersion).forEach(listener);
        listeners.add(listener);
        return true;
    }

    public void removeListener(Consumer<Change> listener) {
        listeners.remove(listener);
    }

    @Override
    public synchronized void close() throws IOException {
        log.close();
    }
}
