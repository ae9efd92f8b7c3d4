package io.moorage.cli.files;

import com.google.common.collect.Iterators;
import io.moorage.cli.files.Scratch.Block;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.sdk.internal.wire.Wire;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A list of records of any length: the first are in memory, and the rest in a {@link Scratch}. Add all, then read. Not thread-safe. */
@NullMarked
final class Spool<T> {
    /** The memory and the scratch space that all spools of a command share, however many arguments the command has. */
    static final class Storage implements Closeable {
        private static final int MAX_IN_MEMORY = 20_000;
        private static final int MAX_UNWRITTEN_BYTES = 256 << 10;

        private final Map<Spool<?>, ByteArrayOutputStream> unwritten = new LinkedHashMap<>();
        private int unwrittenBytes;
        private int inMemory;
        private final Scratch scratch;

        /** The directories for temporary files are tried in their order. */
        Storage(List<Path> directories) {
            this.scratch = new Scratch(directories, ProcessSize.bytesOfHeap(MemoryLimit.PLAN));
        }

        private void append(Spool<?> spool, byte[] line) throws IOException {
            unwritten.computeIfAbsent(spool, key -> new ByteArrayOutputStream()).writeBytes(line);
            unwrittenBytes += line.length;
            if (unwrittenBytes > MAX_UNWRITTEN_BYTES) {
                flush();
            }
        }

        /** Writes one block for each spool that has unwritten records. */
        void flush() throws IOException {
            for (Map.Entry<Spool<?>, ByteArrayOutputStream> each : unwritten.entrySet()) {
                each.getKey().blocks.add(scratch.add(each.getValue().toByteArray()));
            }
            unwritten.clear();
            unwrittenBytes = 0;
        }

        @Override
        public void close() throws IOException {
            scratch.close();
        }
    }

    private final Storage storage;
    private final Class<T> type;
    private final List<T> first = new ArrayList<>();
    private final List<Block> blocks = new ArrayList<>();
    private long size;

    Spool(Storage storage, Class<T> type) {
        this.storage = storage;
        this.type = type;
    }

    void add(T item) throws IOException {
        size++;
        if (storage.inMemory < Storage.MAX_IN_MEMORY) {
            storage.inMemory++;
            first.add(item);
        } else {
            storage.append(this, (Wire.JSON.writeValueAsString(item) + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    long size() {
        return size;
    }

    void forEach(Consumer<T> action) throws IOException {
        iterator().forEachRemaining(action);
    }

    private Iterator<T> iterator() throws IOException {
        storage.flush();
        return Iterators.concat(first.iterator(), Iterators.concat(Iterators.transform(blocks.iterator(), this::read)));
    }

    private Iterator<T> read(Block block) {
        try {
            return Wire.JSON.readerFor(type).readValues(block.read());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Merges sorted parts. All but the last are spooled, and then take one block of memory each. */
    static <T> Iterator<T> merge(Storage storage, Class<T> type, Iterator<Iterator<T>> parts, Comparator<T> order) {
        List<Iterator<T>> sorted = new ArrayList<>();
        try {
            while (parts.hasNext()) {
                Iterator<T> part = parts.next();
                if (parts.hasNext()) {
                    Spool<T> spool = new Spool<>(storage, type);
                    while (part.hasNext()) {
                        spool.add(part.next());
                    }
                    part = spool.iterator();
                }
                sorted.add(part);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return sorted.size() == 1 ? sorted.get(0) : Iterators.mergeSorted(sorted, order);
    }
}
