package io.moorage.operator.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.VaultTransit;
import io.moorage.operator.keys.WrappingKey.Cause;
import io.moorage.operator.keys.WrappingKey.UnusableKeyException;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.protocol.DataKey;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs against a real Vault, if there is one on the PATH. */
class VaultKeyTest {
    @TempDir
    Path directory;

    private final String address = "127.0.0.1:" + FreePorts.one();

    @Test
    void tellsRotatedDeletedAndUnreachableKeysApart() throws Exception {
        Process server = start(
                "server -dev -dev-tls -dev-no-store-token -dev-root-token-id=root -dev-tls-cert-dir=. -dev-listen-address="
                        + address,
                ProcessBuilder.Redirect.DISCARD);
        try (TestKubernetes kubernetes = new TestKubernetes()) {
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> vault("secrets enable transit"));
            vault("write -f transit/keys/k");
            Base64.Encoder base64 = Base64.getEncoder();
            kubernetes.create(new SecretBuilder()
                    .withNewMetadata()
                    .withName("vault")
                    .endMetadata()
                    .addToData("vaultToken", base64.encodeToString("root".getBytes(UTF_8)))
                    .addToData("ca.crt", base64.encodeToString(Files.readAllBytes(directory.resolve("vault-ca.pem"))))
                    .build());
            Reference secret = new Reference("vault");
            KeySources sources =
                    new KeySources(kubernetes.client(), kubernetes.namespace(), List.of("https://" + address));
            WrappingKey key = new VaultKey(
                    new VaultTransit("https://" + address, null, null, "k", secret, secret, null), sources);
            DataKey data = DataKey.random();
            ByteString first = key.wrap(data);
            assertThat(key.unwrap(first).key().secret()).isEqualTo(data.secret());
            assertThat(key.unwrap(first).isCurrent()).isTrue();
            assertFails(
                    new VaultKey(new VaultTransit("https://" + address, null, null, "k", null, secret, null), sources),
                    first,
                    Cause.UNKNOWN);

            assertThatThrownBy(() -> new VaultKey(
                                    new VaultTransit("https://other", null, null, "k", secret, secret, null), sources)
                            .wrap(data))
                    .hasMessageContaining("spec.vaultAddresses");

            vault("token create -id=periodic -period=1h");
            assertThat(vault("token lookup periodic")).doesNotContain("last_renewal");
            kubernetes
                    .client()
                    .secrets()
                    .inNamespace(kubernetes.namespace())
                    .withName("vault")
                    .edit(stored -> stored.edit()
                            .addToData("vaultToken", base64.encodeToString("periodic".getBytes(UTF_8)))
                            .build());
            key.unwrap(first);
            assertThat(vault("token lookup periodic")).contains("last_renewal");

            vault("write -f transit/keys/k/rotate");
            assertThat(key.unwrap(first).isCurrent()).isFalse();
            ByteString second = key.wrap(data);
            vault("write transit/keys/k/config min_decryption_version=2 deletion_allowed=true");
            assertFails(key, first, Cause.OTHER_KEY);
            vault("delete transit/keys/k");
            assertFails(key, second, Cause.GONE);
            vault("write -f transit/keys/k");
            assertFails(key, first, Cause.OTHER_KEY);
            assertFails(key, second, Cause.OTHER_KEY);
            vault("operator seal");
            assertFails(key, second, Cause.UNKNOWN);
        } finally {
            server.destroyForcibly().waitFor();
        }
    }

    private static void assertFails(WrappingKey key, ByteString wrapped, Cause cause) {
        assertThatThrownBy(() -> key.unwrap(wrapped))
                .isInstanceOfSatisfying(
                        UnusableKeyException.class,
                        e -> assertThat(e.is(cause)).as(e.getMessage()).isTrue());
    }

    private String vault(String arguments) throws InterruptedException, IOException {
        Process command = start(arguments, ProcessBuilder.Redirect.PIPE);
        String output = new String(command.getInputStream().readAllBytes(), UTF_8);
        assertThat(command.waitFor()).as(output).isZero();
        return output;
    }

    private Process start(String arguments, ProcessBuilder.Redirect output) {
        ProcessBuilder builder = new ProcessBuilder(("vault " + arguments).split(" "))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output);
        builder.environment()
                .putAll(Map.of(
                        "VAULT_ADDR", "https://" + address, "VAULT_TOKEN", "root", "VAULT_CACERT", "vault-ca.pem"));
        try {
            return builder.start();
        } catch (IOException e) {
            return abort("there is no vault on the PATH");
        }
    }
}
