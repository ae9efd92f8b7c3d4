package io.moorage.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.cli.Failure;
import io.moorage.cli.rest.AccessKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServeSettingsTest {
    @TempDir
    Path directory;

    private ServeSettings parse(String variables) {
        Map<String, String> environment = new HashMap<>();
        for (String variable : variables.split(" ", -1)) {
            environment.put(
                    variable.substring(0, variable.indexOf('=')), variable.substring(variable.indexOf('=') + 1));
        }
        return ServeSettings.parse(directory, Map.of(), environment);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "MOORAGE_PORT=80000 | MOORAGE_PORT is '80000'; it must be a port",
                "MOORAGE_PORT=9000 | give each its own port",
                "MOORAGE_ADDRESS=:9000 | it must be an IP address without a port",
                "MOORAGE_ACCESS_KEY=app | MOORAGE_SECRET_KEY is not",
                "MINIO_ROOT_USER=app MINIO_ROOT_PASSWORD=short | MINIO_ROOT_PASSWORD must have 8 to 128",
                "MOORAGE_SECRET_KEY=12345678 MOORAGE_SECRET_KEY_FILE=/x | are both set",
                "MOORAGE_ACCESS_KEY=app MOORAGE_SECRET_KEY_FILE=/missing | that file cannot be read",
                "MOORAGE_BUCKETS=Photos | 'Photos' cannot name a bucket",
                "MOORAGE_BUCKETS=system | 'system' cannot name a bucket",
                "MOORAGE_BUCKETS=photos:download | any of :public, :versioning and :lock",
                "MOORAGE_BUCKETS=photos,photos:lock | twice",
                "MOORAGE_ALLOW_HTTP=maybe | it must be true or false",
                "MOORAGE_ALLOW_HTTP=true MOORAGE_TLS_NAMES=moorage | remove one",
                "MOORAGE_ADDRESS=0.0.0.0 MOORAGE_TLS=false | set MOORAGE_ALLOW_HTTP=true",
                "MOORAGE_TLS_NAMES=https://moorage | without scheme and port",
                "MOORAGE_TLS_DIRECTORY=/missing | tls.crt"
            })
    void refusesWithTheRemedy(String variables, String message) {
        assertThatThrownBy(() -> parse(variables)).isInstanceOf(Failure.class).hasMessageContaining(message);
    }

    @Test
    void otherMachinesGetPlainHttpOnlyOnRequest() {
        assertThat(parse("MOORAGE_ADDRESS=localhost").url(1)).isEqualTo("http://127.0.0.1:1");
        assertThat(parse("MOORAGE_ADDRESS=0.0.0.0").url(1)).isEqualTo("https://127.0.0.1:1");
        assertThat(parse("MOORAGE_ADDRESS=fd00::1").url(1)).isEqualTo("https://[fd00::1]:1");
        assertThat(parse("MOORAGE_ADDRESS=0.0.0.0 MOORAGE_ALLOW_HTTP=true").tls())
                .isFalse();
    }

    @Test
    void ignoresTheVariablesThatKubernetesSetsForAService() {
        assertThat(parse("MOORAGE_PORT=tcp://10.0.0.1:9000").port()).isEqualTo(8000);
    }

    @Test
    void readsASecretAsWindowsSavesIt() throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), "\uFEFFlong secret\r\n", StandardCharsets.UTF_16LE);
        assertThat(parse("MINIO_ROOT_USER=app MOORAGE_SECRET_KEY_FILE=" + file).key())
                .contains(new AccessKey("app", "long secret"));
    }

    @Test
    void refusesADirectoryOfMinioAndLeavesItAlone() throws IOException {
        Files.createDirectory(directory.resolve(".minio.sys"));
        assertThatThrownBy(() -> ServeDirectory.lock(parse("A=b"))).hasMessageContaining("holds the data of MinIO");
        assertThat(directory.toFile().list()).containsExactly(".minio.sys");
    }
}
