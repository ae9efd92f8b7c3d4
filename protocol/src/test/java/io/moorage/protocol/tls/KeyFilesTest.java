package io.moorage.protocol.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.primitives.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Needs {@code openssl}, whose files these are. */
class KeyFilesTest {
    @TempDir
    Path directory;

    private byte[] openssl(String arguments) throws IOException, InterruptedException {
        Process process = new ProcessBuilder("sh", "-c", "openssl " + arguments)
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        byte[] output = process.getInputStream().readAllBytes();
        int exitCode = process.waitFor();
        assumeTrue(exitCode != 127, "openssl is not installed");
        assertThat(exitCode).as(arguments).isZero();
        return output;
    }

    @ParameterizedTest
    @CsvSource({
        "genrsa 2048, true",
        "ecparam -genkey -name prime256v1, true",
        "ecparam -genkey -name secp521r1, true",
        "genpkey -algorithm ed25519, false",
        "genpkey -algorithm rsa-pss, false"
    })
    void readsEachFormOfAKey(String generator, boolean hasOlderForm) throws Exception {
        assumeTrue(
                new String(openssl("version"), StandardCharsets.UTF_8).startsWith("OpenSSL"),
                "this openssl is LibreSSL, as on macOS, which lacks some of these options");
        byte[] generated = openssl(generator);
        Files.write(directory.resolve("key"), generated);
        byte[] pem = openssl("req -x509 -key key -subj /CN=test -days 1");
        Files.write(directory.resolve("crt"), pem);
        byte[] both = Bytes.concat(generated, pem);
        X509Certificate certificate = KeyFiles.certificates(both)[0];
        assertThat(KeyFiles.certificates(openssl("x509 -in crt -outform DER"))).containsExactly(certificate);
        assertThat(KeyFiles.certificates(openssl("x509 -in crt -text"))).containsExactly(certificate);

        List<byte[]> forms = new ArrayList<>(List.of(
                both,
                openssl("pkey -in key -text"),
                openssl("pkey -in key -outform DER"),
                openssl("pkcs8 -topk8 -nocrypt -in key -outform DER")));
        if (hasOlderForm) {
            forms.add(openssl("pkey -in key -traditional"));
        }
        for (byte[] form : forms) {
            assertThat(KeyFiles.keyOf(certificate, form).getAlgorithm())
                    .isEqualTo(certificate.getPublicKey().getAlgorithm());
        }
        byte[] locked = openssl("pkey -in key -aes128 -passout pass:secret");
        assertThatThrownBy(() -> KeyFiles.keyOf(certificate, locked)).hasMessageContaining("has a password");
        byte[] other = openssl("ecparam -genkey -name prime256v1");
        assertThatThrownBy(() -> KeyFiles.keyOf(certificate, other)).isInstanceOf(GeneralSecurityException.class);
    }
}
