package io.moorage.mount.state;

import com.google.common.hash.Hashing;
import io.moorage.mount.control.MountSettings;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a later mount whose directory it has found.
 *
 * @param source as in {@link MountSettings#source}; empty if a former release has made the directory
 * @param boot differs after each start of the machine
 * @param access a digest of address and key, too short to test guesses of the key
 */
@NullMarked
public record MountIdentity(String source, String path, String exclusiveHolder, String boot, String access) {
    public static final String FILE = "identity";

    public static MountIdentity of(MountSettings settings) {
        String boot;
        try {
            boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
        } catch (IOException e) {
            boot = "";
        }
        return new MountIdentity(
                settings.source(),
                settings.path().toString(),
                settings.exclusiveHolder(),
                boot,
                Hashing.sha256()
                        .hashString(
                                settings.access().url() + " "
                                        + settings.access().authorization(),
                                StandardCharsets.UTF_8)
                        .toString()
                        .substring(0, 4));
    }

    /** All fields are empty if the directory has no whole identity. */
    public static MountIdentity readFrom(Path directory) {
        Properties fields = new Properties();
        try (InputStream in = Files.newInputStream(directory.resolve(FILE))) {
            fields.load(in);
        } catch (IOException | IllegalArgumentException e) {
            fields.clear();
        }
        return new MountIdentity(
                fields.getProperty("source", ""),
                fields.getProperty("path", ""),
                fields.getProperty("exclusiveHolder", ""),
                fields.getProperty("boot", ""),
                fields.getProperty("access", ""));
    }

    public void writeTo(Path directory) throws IOException {
        Properties fields = new Properties();
        fields.putAll(Map.of(
                "source", source, "path", path, "exclusiveHolder", exclusiveHolder, "boot", boot, "access", access));
        Path partial = directory.resolve(FILE + ".new");
        try (FileOutputStream out = new FileOutputStream(partial.toFile())) {
            fields.store(out, null);
            out.getFD().sync();
        }
        Files.move(partial, directory.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    }
}
