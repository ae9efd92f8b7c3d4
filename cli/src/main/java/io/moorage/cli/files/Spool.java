package io.moorage.cli.files;

import io.moorage.sdk.model.Wire;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A list of records of any length: the first are in memory, and the rest in a temporary file. Add all, then read. Not thread-safe. */
@NullMarked
final class Spool<T> implements Closeable {
    private static final int MAX_IN_MEMORY = 20_000;

    private final Class<T> type;
    private final List<T> first = new ArrayList<>();
    private @Nullable FileChannel rest;
    private long size;

    Spool(Class<T> type) {
        this.type = type;
    }

    void add(T item) throws IOException {
        if (size++ < MAX_IN_MEMORY) {
            first.add(item);
            return;
        }
        if (rest == null) {
            // On Unix this option removes the name at once, so that a killed command leaves nothing.
            rest = FileChannel.open(
                    Files.createTempFile("moorage-", ".plan"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        }
        Channels.newOutputStream(rest)
                .write((Wire.JSON.writeValueAsString(item) + "\n").getBytes(StandardCharsets.UTF_8));
    }

    long size() {
        return size;
    }

    void forEach(Consumer<T> action) throws IOException {
        first.forEach(action);
        if (rest != null) {
            BufferedReader lines = new BufferedReader(Channels.newReader(rest.position(0), StandardCharsets.UTF_8));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                action.accept(Wire.JSON.readValue(line, type));
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (rest != null) {
            rest.close();
        }
    }
}
