package io.moorage.cli.commands;

import io.moorage.cli.terminal.Failure;
import io.moorage.mount.MountHolder;
import io.moorage.mount.control.MountException;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The file of {@code moorage mount --metrics-file}. It exists only while a daemon reports, so no collector reads old values. Thread-safe. */
@NullMarked
final class MetricsFile {
    private final Path file;
    private final Path next;
    private final Consumer<String> warnings;
    private boolean isFailing;
    private boolean isDeleted;

    /** @throws Failure if the file cannot be written, or is in the mount, which its holder must not use */
    MetricsFile(Path path, Path mountPoint, Consumer<String> warnings) {
        this.warnings = warnings;
        Path absolute = path.toAbsolutePath().normalize();
        if (absolute.startsWith(mountPoint) || Files.isDirectory(absolute)) {
            throw Failure.usage("--metrics-file is " + path + "; name a file outside of the mount");
        }
        file = absolute;
        next = file.resolveSibling("." + file.getFileName() + ".new");
        try {
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS) && !hasMetrics(file)) {
                throw Failure.usage("--metrics-file is " + path + ", which holds something else; name a new file");
            }
            Files.delete(Files.writeString(next, ""));
        } catch (IOException e) {
            throw Failure.usage("--metrics-file is " + path + "; its directory must exist, and be writable");
        }
    }

    private static boolean hasMetrics(Path file) throws IOException {
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return false;
        }
        try (InputStream in = Files.newInputStream(file)) {
            String start = new String(in.readNBytes(100), StandardCharsets.UTF_8);
            return start.isEmpty() || start.startsWith("# HELP moorage_mount_");
        }
    }

    synchronized void update(MountHolder holder) {
        if (isDeleted) {
            return;
        }
        try {
            Files.move(Files.writeString(next, holder.metrics()), file, StandardCopyOption.ATOMIC_MOVE);
            isFailing = false;
        } catch (IOException | MountException e) {
            if (!isFailing) {
                warnings.accept("cannot update " + file + ": " + Reasons.of(e));
            }
            isFailing = true;
            remove();
        }
    }

    synchronized void delete() {
        isDeleted = true;
        remove();
    }

    private void remove() {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            warnings.accept("cannot delete " + file + ": " + Reasons.of(e));
        }
    }
}
