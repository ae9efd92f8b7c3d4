package io.moorage.node.extent;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Caches files that are open for reading. Beyond a bound it closes those that were not used for the longest time, but none that is
 * being read. Thread-safe.
 */
final class OpenFiles implements AutoCloseable {

    /** Keeps a file open. Close it after reading. */
    final class Handle implements AutoCloseable {
        private final FileChannel channel;
        private final Object fileKey;
        private int readers;

        private Handle(Path path) throws IOException {
            this.fileKey = fileKey(path);
            this.channel = FileChannel.open(path, StandardOpenOption.READ);
        }

        /** Whether the file was deleted or replaced since it was opened. Its bytes then last only until it is closed. */
        boolean hasLeft(Path path) throws IOException {
            try {
                return !Objects.equals(fileKey, fileKey(path));
            } catch (NoSuchFileException e) {
                return true;
            }
        }

        FileChannel channel() {
            return channel;
        }

        @Override
        public void close() {
            synchronized (OpenFiles.this) {
                readers--;
                evict();
            }
        }
    }

    private final int maxOpen;
    /** Least recently used first. */
    private final LinkedHashMap<Path, Handle> open = new LinkedHashMap<>(16, 0.75f, true);

    OpenFiles(int maxOpen) {
        this.maxOpen = maxOpen;
    }

    /** @throws java.nio.file.NoSuchFileException if the file was deleted */
    synchronized Handle open(Path path) throws IOException {
        Handle handle = open.get(path);
        if (handle == null) {
            handle = new Handle(path);
            open.put(path, handle);
        }
        handle.readers++;
        evict();
        return handle;
    }

    /** Closes a file that is about to be deleted. Running reads can finish. */
    synchronized void forget(Path path) {
        Handle handle = open.get(path);
        if (handle != null && handle.readers == 0) {
            open.remove(path);
            closeQuietly(handle);
        }
    }

    synchronized int size() {
        return open.size();
    }

    @Override
    public synchronized void close() {
        open.values().forEach(OpenFiles::closeQuietly);
        open.clear();
    }

    private static Object fileKey(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }

    private void evict() {
        Iterator<Map.Entry<Path, Handle>> eldest = open.entrySet().iterator();
        while (open.size() > maxOpen && eldest.hasNext()) {
            Handle handle = eldest.next().getValue();
            if (handle.readers == 0) {
                eldest.remove();
                closeQuietly(handle);
            }
        }
    }

    private static void closeQuietly(Handle handle) {
        try {
            handle.channel.close();
        } catch (IOException e) {
            // Nothing was written through this channel.
        }
    }
}
