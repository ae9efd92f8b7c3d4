package io.moorage.cli.process;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;

/**
 * The step of the build that removes the signatures of the jars in its arguments. A {@link ClassArchive} takes no
 * signed classes, and each server would check them again at each start.
 */
@NullMarked
public final class UnsignedJars {
    private static final Pattern SIGNATURE = Pattern.compile("META-INF/[^/]+\\.(SF|RSA|DSA|EC)");

    private UnsignedJars() {}

    public static void main(String[] arguments) throws IOException {
        for (String name : arguments) {
            Path jar = Path.of(name);
            Path unsigned = Path.of(name + ".new");
            try {
                copy(jar, unsigned);
                // A class archive is valid only while its jars keep their times.
                Files.setLastModifiedTime(unsigned, Files.getLastModifiedTime(jar));
                Files.move(unsigned, jar, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(unsigned);
            }
        }
    }

    /** Throws a SecurityException if an entry differs from what was signed. */
    private static void copy(Path source, Path target) throws IOException {
        try (JarFile jar = new JarFile(source.toFile(), true);
                ZipOutputStream out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(target)))) {
            for (JarEntry entry : jar.stream().toList()) {
                if (SIGNATURE.matcher(entry.getName()).matches()) {
                    continue;
                }
                ZipEntry copy = new ZipEntry(entry.getName());
                copy.setTimeLocal(entry.getTimeLocal());
                out.putNextEntry(copy);
                if (entry.getName().equals(JarFile.MANIFEST_NAME)) {
                    Manifest withoutDigests = new Manifest(Objects.requireNonNull(jar.getManifest()));
                    withoutDigests.getEntries().clear();
                    withoutDigests.write(out);
                } else {
                    try (InputStream content = jar.getInputStream(entry)) {
                        content.transferTo(out);
                    }
                }
            }
        }
    }
}
