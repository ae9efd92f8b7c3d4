package io.moorage.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Runs a class in a process that has only the given variables, and resolves only localhost, store.test and bucket.store.test. The cloud
 * SDKs' look-ups of a metadata server are off, so it reaches nothing but mocks.
 */
@NullMarked
public final class IsolatedProcess {
    private IsolatedProcess() {}

    /**
     * Returns the output of the process, and fails the test unless it ends with status 0.
     *
     * @param directory its home; also on its class path, for META-INF/services
     */
    public static String run(Path directory, Class<?> main, Map<String, String> variables, String... arguments)
            throws IOException, InterruptedException {
        Path hosts =
                Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost store.test bucket.store.test\n");
        Path log = directory.resolve("log");
        List<String> command = TestJvm.command(
                "-Djdk.net.hosts.file=" + hosts,
                "-Duser.home=" + directory,
                "-cp",
                System.getProperty("java.class.path") + File.pathSeparator + directory,
                main.getName());
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().clear();
        builder.environment().putAll(variables);
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        builder.environment().put("NO_GCE_CHECK", "true");
        Process process = builder.start();
        try {
            if (!process.waitFor(2, TimeUnit.MINUTES) || process.exitValue() != 0) {
                throw new AssertionError(main.getSimpleName() + " failed or did not end:\n" + Files.readString(log));
            }
            return Files.readString(log);
        } finally {
            process.destroyForcibly();
        }
    }

    /** Returns a value for JAVA_TOOL_OPTIONS with which a process trusts only this authority. */
    public static String trusting(Path directory, TestCertificates authority)
            throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry(
                "ca",
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(
                                new ByteArrayInputStream(authority.pem().getBytes(UTF_8))));
        Path file = directory.resolve("trusted.p12");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, "secret".toCharArray());
        }
        return "-Djavax.net.ssl.trustStorePassword=secret -Djavax.net.ssl.trustStore=" + file;
    }
}
