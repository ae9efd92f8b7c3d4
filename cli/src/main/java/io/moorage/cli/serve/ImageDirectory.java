package io.moorage.cli.serve;

import io.moorage.protocol.Reasons;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** The directory of the data in a container, for commands that name none: the server itself, its health check, and {@code docker exec}. */
@NullMarked
public final class ImageDirectory {
    private static final Path USUAL = Path.of("/data");
    private static final Path BITNAMIS = Path.of("/bitnami/minio/data");

    /** Has the directory that this container's server was started with. */
    private static final Path RECORD = Path.of("/tmp/moorage-directory");

    private ImageDirectory() {}

    /** A volume at Bitnami's place wins over /data, which is always a volume, but then one that nobody keeps. */
    public static Path find() {
        try {
            if (Files.exists(RECORD)) {
                return Path.of(Files.readString(RECORD));
            }
            Path present = Stream.iterate(BITNAMIS, path -> path.resolve("..").normalize())
                    .filter(Files::exists)
                    .findFirst()
                    .orElseThrow();
            return Files.getAttribute(present, "unix:dev").equals(Files.getAttribute(Path.of("/"), "unix:dev"))
                    ? USUAL
                    : BITNAMIS;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void record(Path directory) {
        if (directory.equals(find())) {
            return;
        }
        try {
            Files.writeString(RECORD, directory.toString());
        } catch (IOException e) {
            if (System.getenv("MOORAGE_DATA") == null) {
                LoggerFactory.getLogger(ImageDirectory.class)
                        .warn(
                                "commands and the health check in this container need MOORAGE_DATA={}, because {}",
                                directory,
                                Reasons.of(e));
            }
        }
    }
}
