package io.moorage.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.jar.JarFile;
import org.bouncycastle.cert.X509CertificateHolder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnsignedJarsTest {
    private Path signed;
    private Path jar;

    @BeforeEach
    void copySignedJar(@TempDir Path directory) throws Exception {
        signed = Path.of(X509CertificateHolder.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        jar = Files.copy(signed, directory.resolve("a.jar"), StandardCopyOption.COPY_ATTRIBUTES);
    }

    @Test
    void onlyTheSignatureIsRemoved() throws IOException {
        UnsignedJars.main(new String[] {jar.toString()});

        try (JarFile before = new JarFile(signed.toFile());
                JarFile after = new JarFile(jar.toFile())) {
            assertThat(classes(after)).isNotEmpty().isEqualTo(classes(before));
            assertThat(after.size()).isEqualTo(before.size() - 2);
            assertThat(after.getManifest().getEntries()).isEmpty();
            assertThat(after.getManifest().getMainAttributes())
                    .isEqualTo(before.getManifest().getMainAttributes());
        }
        assertThat(jar.toFile().lastModified()).isEqualTo(signed.toFile().lastModified());
    }

    @Test
    void aChangedClassFailsTheBuild() throws IOException {
        try (FileSystem content = FileSystems.newFileSystem(jar)) {
            Files.writeString(content.getPath("org/bouncycastle/cert/X509CertificateHolder.class"), "changed");
        }
        byte[] changed = Files.readAllBytes(jar);

        assertThatThrownBy(() -> UnsignedJars.main(new String[] {jar.toString()}))
                .isInstanceOf(SecurityException.class);
        assertThat(jar).hasBinaryContent(changed);
        assertThat(jar.getParent().toFile().list()).containsExactly("a.jar");
    }

    private static List<String> classes(JarFile jar) {
        return jar.stream()
                .filter(entry -> entry.getName().endsWith(".class"))
                .map(entry -> entry.getName() + " " + entry.getCrc())
                .toList();
    }
}
