package io.moorage.mount.state;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file in a mount's directory that describes lost changes. After a kill, the next mount reports it. */
@NullMarked
public final class LossNote {
    private static final Logger LOG = LoggerFactory.getLogger(LossNote.class);
    private static final String FILE = "loss";

    private LossNote() {}

    public static void write(Path directory, String message) {
        try {
            Files.writeString(
                    directory.resolve(FILE),
                    message,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.SYNC);
        } catch (IOException e) {
            LOG.warn("Cannot leave a note of the loss in {}", directory, e);
        }
    }

    public static void delete(Path directory) {
        try {
            Files.deleteIfExists(directory.resolve(FILE));
        } catch (IOException e) {
            LOG.warn("Cannot delete the note of a loss in {}", directory, e);
        }
    }

    public static Optional<String> read(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        String message = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        return Optional.of(message.isEmpty() ? "the cluster has not taken all its writes" : message);
    }
}
