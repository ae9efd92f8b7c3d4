package io.moorage.cli.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files with credentials as people save them. */
class AccessKeyTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsWhatEditorsSave(Charset charset) throws IOException {
        String text =
                "\uFEFF[default] # Müller\r\nAWS_ACCESS_KEY_ID=id ; old\r\naws_secret_access_key = \"a/b=\" \r\n\r\n";
        assertThat(AccessKey.read(Files.writeString(directory.resolve("credentials"), text, charset)))
                .isEqualTo(new AccessKey("id", "a/b="));
    }

    @Test
    void importsASecretWithAHashWhole() throws IOException {
        String generated = "a/b+".repeat(10);
        Map<String, String> secrets = Map.of(
                "our key #2 of 3",
                "our key #2 of 3",
                "' our key ' # old",
                " our key ",
                generated + " # old",
                generated);
        for (Map.Entry<String, String> secret : secrets.entrySet()) {
            Path file = Files.writeString(
                    directory.resolve("credentials"),
                    "aws_access_key_id = id\naws_secret_access_key = " + secret.getKey());
            assertThat(AccessKey.readForImport(file).secret()).isEqualTo(secret.getValue());
        }
    }

    @Test
    void refusesTwoKeysInOneProfile() throws IOException {
        Path file = Files.writeString(
                directory.resolve("credentials"),
                "[default]\naws_access_key_id = a\n[default]\naws_access_key_id = b\n");
        assertThatThrownBy(() -> AccessKey.read(file)).hasMessageContaining("two values of aws_access_key_id");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[minio]\naws_access_key_id = id\naws_secret_access_key = a/b=\n",
                "[default]\nregion = x\n[profile old]\naws_access_key_id = id\naws_secret_access_key = a/b=\n",
                "[x]\naws_access_key_id = x\n[default]\naws_access_key_id = id\naws_secret_access_key = a/b=\n",
                "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=a/b=\n",
                "export AWS_ACCESS_KEY_ID='id'\n$Env:AWS_SECRET_ACCESS_KEY=\"a/b=\"",
                "{\"name\": \"app\", \"accessKeyId\": \"id\", \"secretAccessKey\": \"a/b=\"}",
                "{\"AccessKey\": {\"AccessKeyId\": \"id\", \"SecretAccessKey\": \"a/b=\"}}"
            })
    void readsTheDefaultOrTheOnlyKey(String text) throws IOException {
        assertThat(AccessKey.read(Files.writeString(directory.resolve("credentials"), text)))
                .isEqualTo(new AccessKey("id", "a/b="));
    }

    @Test
    void doesNotChooseAmongNamedProfiles() throws IOException {
        Path file = Files.writeString(
                directory.resolve("credentials"), "[a]\naws_access_key_id = a\n[b]\naws_secret_access_key = b\n");
        assertThatThrownBy(() -> AccessKey.read(file)).hasMessageContaining("keys in [a] and [b]");
    }
}
