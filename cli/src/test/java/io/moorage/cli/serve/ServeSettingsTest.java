package io.moorage.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServeSettingsTest {
    @TempDir
    Path directory;

    private ServeSettings parse(String variables) {
        return parse(Map.of(), variables);
    }

    /** @param options pairs of a key and a value */
    private ServeSettings parseAsMinio(String variables, String... options) {
        Map<String, String> all = new HashMap<>(Map.of(MinioCommandLine.MARK, "true"));
        for (int i = 0; i < options.length; i += 2) {
            all.put(options[i], options[i + 1]);
        }
        return parse(all, variables);
    }

    private ServeSettings parse(Map<String, String> options, String variables) {
        Map<String, String> environment = new HashMap<>();
        for (String variable : variables.split(" ", -1)) {
            environment.put(
                    variable.substring(0, variable.indexOf('=')), variable.substring(variable.indexOf('=') + 1));
        }
        return ServeSettings.parse(directory, options, environment);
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
                "MINIO_ROOT_USER=new MINIO_ACCESS_KEY=old MINIO_SECRET_KEY=12345678 | belong to different keys",
                "MOORAGE_SECRET_KEY=12345678 MOORAGE_SECRET_KEY_FILE=/x | are both set",
                "MOORAGE_ACCESS_KEY=app MOORAGE_SECRET_KEY_FILE=/missing | that file cannot be read",
                "MOORAGE_BUCKETS=Photos | 'Photos' cannot name a bucket",
                "MOORAGE_BUCKETS=system | 'system' cannot name a bucket",
                "MOORAGE_BUCKETS=photos:download | any of :public, :versioning and :lock",
                "MOORAGE_BUCKETS=photos,photos:lock | twice",
                "MINIO_DEFAULT_BUCKETS=photos:lock | MINIO_DEFAULT_BUCKETS is 'photos:lock'; write",
                "MINIO_DOMAIN=http://s3 | MINIO_DOMAIN is 'http://s3'",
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
    void resourcesFollowTheRulesOfAllYaml() throws IOException {
        Path file = directory.resolve("resources.yaml");
        SettingSource.Setting setting = new SettingSource.Setting("--resources", file.toString());
        Files.writeString(file, "---\nmetadata: {name: a}\n---\n---\nmetadata: {name: b}\n");
        assertThat(ResourceFile.read(setting)).hasSize(2);
        Files.writeString(file, "metadata: {name: &name a}\nstringData: {key: *name}\n");
        assertThatThrownBy(() -> ResourceFile.read(setting)).hasMessageContaining("alias *name in line 2");
        Files.writeString(file, "stringData:\n  key: @hidden\n");
        assertThatThrownBy(() -> ResourceFile.read(setting))
                .hasMessageContaining("line 2")
                .hasMessageNotContaining("hidden");
    }

    @Test
    void refusesADirectoryOfMinioAndLeavesItAlone() throws IOException {
        Files.createDirectory(directory.resolve(".minio.sys"));
        assertThatThrownBy(() -> ServeDirectory.lock(parse("A=b"))).hasMessageContaining("holds the data of MinIO");
        assertThat(directory.toFile().list()).containsExactly(".minio.sys");
    }

    @Test
    void refusesAPathThatTheDatabaseCannotOpen() {
        assumeTrue("UTF-8".equals(System.getProperty("sun.jnu.encoding")));
        assertThatThrownBy(
                        () -> ClusterDirectory.checkUsable(directory.resolve("photos " + Character.toString(0x1F4F7))))
                .hasMessageContaining("symbolic link");
    }

    @Test
    void placeholdersOfVersionControlAreNoData() throws IOException {
        for (String name : List.of(".gitkeep", ".gitignore", ".keep", "README.md")) {
            Files.createFile(directory.resolve(name));
        }
        ClusterDirectory.checkUsable(directory);

        Files.createFile(directory.resolve("photo.jpg"));
        assertThatThrownBy(() -> ClusterDirectory.checkUsable(directory)).hasMessageContaining("photo.jpg");
    }

    @Test
    void miniosCommandLineAsksForPlainHttpOnItsAddresses() {
        ServeSettings usual = parseAsMinio("A=b");
        assertThat(List.of(usual.url(usual.s3Port()), usual.url(usual.port())))
                .containsExactly("http://127.0.0.1:9000", "http://127.0.0.1:9001");
        assertThat(usual.isExposed()).isTrue();
        assertThat(usual.key()).isEmpty();
        assertThat(usual.environment()).containsEntry("MOORAGE_S3_CORS_ORIGINS", "*");

        ServeSettings split = parseAsMinio("MINIO_ADDRESS=:7000", MinioCommandLine.CONSOLE_ADDRESS, "\"[::1]:7001\"");
        assertThat(split.s3Address().isAnyLocalAddress()).isTrue();
        assertThat(split.url(split.port())).isEqualTo("http://[::1]:7001");
        assertThat(split.warnings()).isEmpty();

        assertThat(parseAsMinio("A=b", MinioCommandLine.ADDRESS, "localhost:7000")
                        .isExposed())
                .isFalse();
        assertThat(parseAsMinio("MINIO_API_PORT_NUMBER=7000 MINIO_CONSOLE_PORT_NUMBER=7001"))
                .extracting(ServeSettings::s3Port, ServeSettings::port)
                .containsExactly(7000, 7001);
        assertThat(List.of("MINIO_SCHEME=https", "MOORAGE_TLS=true", "MOORAGE_ALLOW_HTTP=false"))
                .allMatch(variable -> parseAsMinio(variable).tls());
        assertThatThrownBy(() -> parseAsMinio("A=b", MinioCommandLine.ADDRESS, "localhost"))
                .hasMessageContaining("HOST:PORT");
        assertThatThrownBy(() -> MinioCommandLine.directory(List.of("/data{1...4}"), Map.of()))
                .hasMessageContaining("several drives");
        assertThat(MinioCommandLine.directory(List.of(), Map.of("MINIO_DATA_DIR", "/a b")))
                .contains(Path.of("/a b"));
    }

    @Test
    void miniosVariablesAreObeyedOrWarnedOf() {
        ServeSettings settings =
                parse("MINIO_ACCESS_KEY=app MINIO_SECRET_KEY=tcp://pässword MINIO_ROOT_USER_FILE=access_key"
                        + " MINIO_DEFAULT_BUCKETS=aaa;bbb:download,ccc:public,aaa MINIO_DOMAIN=s3.example.org MINIO_REGION_NAME=eu"
                        + " MINIO_API_CORS_ALLOW_ORIGIN=http://a:1/,http://b MINIO_BROWSER=on MINIO_SERVICE_HOST=10.0.0.1"
                        + " MINIO_ADDRESS=:7000 MINIO_KMS_SECRET_KEY=hidden MINIO_OTHER=1");

        assertThat(settings.key()).contains(new AccessKey("app", "tcp://pässword"));
        assertThat(settings.buckets()).map(BucketSetting::options).containsExactly("", ":download", ":download:upload");
        assertThat(settings.buckets().get(2).policy())
                .contains("[\"s3:AbortMultipartUpload\",\"s3:DeleteObject\",\"s3:GetObject\",");
        assertThat(settings.s3Domains()).contains("s3.example.org");
        assertThat(settings.environment())
                .containsEntry("MOORAGE_S3_REGION", "eu")
                .containsEntry("MOORAGE_S3_CORS_ORIGINS", "http://a:1,http://b");
        assertThat(settings.warnings())
                .map(warning -> warning.split(" ", 2)[0])
                .containsExactly("MINIO_ADDRESS", "MINIO_KMS_SECRET_KEY", "MINIO_OTHER");
        assertThat(String.join("\n", settings.warnings()))
                .contains("MOORAGE_S3_PORT")
                .doesNotContain("hidden");
        assertThat(parse("MOORAGE_BUCKETS=aaa MINIO_DEFAULT_BUCKETS=bbb").warnings())
                .hasSize(1);
    }

    @Test
    void messagesNameWhatMiniosUserHasWritten() throws IOException {
        assertThat(parseAsMinio(
                                "A=b",
                                MinioCommandLine.CERTS_DIR,
                                directory.resolve("none").toString())
                        .warnings())
                .singleElement()
                .asString()
                .contains("--certs-dir", "plain HTTP");
        assertThatThrownBy(() -> parse("MINIO_REGION=X MINIO_REGION_NAME=y"))
                .hasMessageStartingWith("MINIO_REGION 'X'");
        assertThatThrownBy(() -> parse("MOORAGE_S3_REGION=X MINIO_REGION=y"))
                .hasMessageStartingWith("MOORAGE_S3_REGION 'X'");
        assertThatThrownBy(() -> parse("MINIO_API_CORS_ALLOW_ORIGIN=http://a/b"))
                .hasMessageStartingWith("MINIO_API_CORS_ALLOW_ORIGIN 'http://a/b'");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            ServeSettings settings =
                    parseAsMinio("A=b", MinioCommandLine.CONSOLE_ADDRESS, "127.0.0.1:" + taken.getLocalPort());
            assertThatThrownBy(() -> ServeDirectory.lock(settings)).hasMessageContaining("another --console-address,");
        }
    }

    @Test
    void relativeFilesAreDockersSecrets() throws IOException {
        Files.writeString(directory.resolve("access_key"), "app\n");
        Files.writeString(directory.resolve("secret_key"), "long secret\n");
        System.setProperty("moorage.secrets", directory.toString());
        try {
            AccessKey key = new AccessKey("app", "long secret");
            assertThat(parse("MINIO_ROOT_USER=app MINIO_ROOT_PASSWORD_FILE=secret_key")
                            .key())
                    .contains(key);
            assertThat(parseAsMinio("A=b").key()).contains(key);
            assertThat(parse("A=b").key()).isEmpty();
        } finally {
            System.clearProperty("moorage.secrets");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"my secret #1", "\"in quotes\"", "'a b c d' ;x", "no\u00a0break", "pässwörd", "a=b\\c$d%e[f]"})
    void theFileOfCredentialsKeepsEverySecret(String secret) throws IOException {
        AccessKey key = ServeSettings.parse(
                        directory, Map.of(), Map.of("MINIO_ROOT_USER", "app", "MINIO_ROOT_PASSWORD", secret))
                .key()
                .orElseThrow();
        key.write(directory.resolve("credentials"));

        assertThat(AccessKey.read(directory.resolve("credentials")).secret()).isEqualTo(secret);
    }
}
